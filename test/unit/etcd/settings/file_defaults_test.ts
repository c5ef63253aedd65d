/** The settings of a member are compared as etcd applies them, which differs between a config file and flags. */
import assert from "node:assert/strict";
import type { Change, NodeFacts, Observation, Settings } from "quorate";
import { readDetails } from "../../../../plugins/etcd/check/read_settings.ts";
import { readRunning } from "../../../../plugins/etcd/check/running.ts";
import { retentionNotices } from "../../../../plugins/etcd/check/unread_file.ts";
import { etcd } from "../../../../plugins/etcd/mod.ts";
import { rejectedBy } from "../../../../plugins/etcd/versions/settings.ts";
import type { ConfiguredSetting } from "../../../../src/model/settings/settings.ts";
import { joinsUnlikePeers } from "../../../../src/rules/membership/s12_joiner_settings.ts";
import { cluster, host, input, target } from "../../core_samples.ts";
import { answered } from "../../node/host.ts";
import { options } from "../options.ts";

const RETENTION = "ETCD_AUTO_COMPACTION_RETENTION";
const MODE = "ETCD_AUTO_COMPACTION_MODE";
const ALLOWED_CN = "ETCD_CLIENT_CERT_ALLOWED_CN";
const FILE = "/etc/etcd.yml";
const desired = target("n1 n2 n3 n4");
const add: Change = { case: "add", node: host("n4") };

const stopped = (values: Settings, installed = "3.5.33") => ({
  installed,
  settings: {
    "--config-file": FILE,
    configRead: FILE,
    ...Object.fromEntries(Object.entries(values).map(([key, value]) => [`config:${key}`, value])),
  },
});

function withFile(values: Settings, version = "3.5.33"): Partial<NodeFacts> {
  const facts = stopped(values, version);
  const asks = { told: answered("process"), config: answered("") };
  return { ...facts, running: readRunning(asks, facts.settings, options, version) ?? assert.fail() };
}

const serviceWith = (env: Settings) =>
  etcd.bind({
    name: "kv",
    nodes: desired.nodes,
    options: { ...options, configureMembers: true, env } as never,
  });

function seenWith(member: Partial<NodeFacts>, n4: Partial<NodeFacts> = {}): Observation {
  const seen = cluster(desired, "n1 n2 n3", { nodes: { n1: member, n2: member, n3: member, n4 } });
  const withoutViews = Object.entries(seen.nodes).map(([name, { view: _, ...facts }]) => [name, facts]);
  const members = seen.members.map((entry) => ({ ...entry, version: member.installed ?? "3.5.33" }));
  return { ...seen, members, nodes: Object.fromEntries(withoutViews) };
}

function driftOf(member: Partial<NodeFacts>, env: Settings, state: ConfiguredSetting["state"]): Settings {
  const record = Object.fromEntries(Object.entries(env).map(([name, value]) => [name, { value, state }]));
  const seen = { ...seenWith(member), configured: { n1: record, n2: record, n3: record } };
  const [facts = assert.fail(), entry = assert.fail()] = [seen.nodes.n1, seen.members[0]];
  return serviceWith(env).drift(facts, host("n1"), entry, seen).settings;
}

Deno.test("before 3.6, a retention without a mode in a config file is no compaction, and is reported", () => {
  const retentionOf = (facts: Partial<NodeFacts>) => facts.running?.[RETENTION]?.value;
  const withoutMode = withFile({ [RETENTION]: "1" });
  assert.equal(retentionOf(withoutMode), "0");
  assert.equal(retentionOf(withFile({ [RETENTION]: "1", [MODE]: "periodic" })), "1");
  assert.equal(retentionOf(withFile({ [RETENTION]: "1" }, "3.6.17")), "1");
  assert.match(
    retentionNotices(withoutMode.running, options)[0]?.text ?? "",
    /auto-compaction-mode: periodic/,
  );
});

Deno.test("a retention goes into a config file together with a mode, and only if it is ordered", () => {
  const env = { [RETENTION]: "1" };
  const both = { ...env, [MODE]: "periodic" };
  assert.deepEqual(driftOf(withFile({}), env, "ordered"), both);
  assert.deepEqual(driftOf(withFile({}), both, "ordered"), both);
  assert.deepEqual(driftOf(withFile(env), env, "ordered"), both);
  assert.deepEqual(driftOf(withFile({ [MODE]: "revision" }), env, "ordered"), env);
  assert.deepEqual(driftOf(withFile(env), env, "found"), {});
  assert.deepEqual(driftOf(withFile(both), env, "inEffect"), {});
});

Deno.test("a joiner's config file gets a mode with its peers' retention, and no retention that they ignore", () => {
  const written = (peers: Settings) => {
    const all = serviceWith({}).writes?.(add, host("n4"), seenWith(withFile(peers), stopped({}))) ?? {};
    return [all[RETENTION], all[MODE]];
  };
  const flags = { settings: {}, running: { [RETENTION]: { value: "2", source: "etcd.service" } } };
  const besideFlags = serviceWith({}).writes?.(add, host("n4"), seenWith(flags, stopped({})));
  assert.deepEqual([besideFlags?.[RETENTION], besideFlags?.[MODE]], ["2", "periodic"]);
  assert.deepEqual(written({ [RETENTION]: "1", [MODE]: "revision" }), ["1", "revision"]);
  assert.deepEqual(written({ [RETENTION]: "1" }), [undefined, undefined]);
});

Deno.test("a config file of 3.4 has the gateway off unless it says otherwise", () => {
  const env = { ETCD_ENABLE_GRPC_GATEWAY: "true" };
  assert.deepEqual(driftOf(withFile({}, "3.4.23"), env, "ordered"), env);
  assert.deepEqual(driftOf(withFile({}), env, "ordered"), {});
});

Deno.test("a key that the version of a member ignores is not in effect", () => {
  const namesOf = (version: string) =>
    withFile({ [ALLOWED_CN]: "app" }, version).running?.[ALLOWED_CN]?.value;
  assert.deepEqual([namesOf("3.5.13"), namesOf("3.5.14")], ["", "app"]);
});

Deno.test("a new member gets the names that its peers allow their clients, and is refused if it has no config file", () => {
  const service = serviceWith({});
  const peers = withFile({ [ALLOWED_CN]: "app" });
  const refusalOf = (n4: Partial<NodeFacts>) =>
    joinsUnlikePeers(input(desired, seenWith(peers, n4), { judge: service }), add)?.evidence;
  const { address } = host("n4");
  const own = stopped({
    ETCD_LISTEN_PEER_URLS: `http://${address}:2380`,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://${address}:2380`,
  });
  assert.equal(refusalOf(own), undefined);
  assert.equal(service.writes?.(add, host("n4"), seenWith(peers, own))[ALLOWED_CN], "app");
  assert.match(
    refusalOf({ installed: "3.5.33", settings: { [ALLOWED_CN]: "app" } }) ?? "",
    /ALLOWED_CN is not set in a config file .* on n4.* admits clients that the others reject/,
  );
});

Deno.test("a new member is refused if it would verify tokens with another method or key", () => {
  const token = "jwt,priv-key=/key,sign-method=RS256";
  const service = serviceWith({ ETCD_AUTH_TOKEN: token });
  const detailsWith = (line: string) => readDetails({ verifiers: answered(line) }, options);
  const peers = {
    settings: { ETCD_AUTH_TOKEN: token },
    details: { ...detailsWith(`aaaa ${token}`), passwords: true },
  };
  const mismatchWith = (line: string) =>
    service.joiner?.(host("n4"), seenWith(peers, { settings: {}, details: detailsWith(line) })).mismatch
      ?.evidence;
  assert.match(
    mismatchWith(`bbbb ${token}`) ?? "",
    /RS256 with the key bbbb, and they use RS256 with the key aaaa/,
  );
  assert.equal(mismatchWith(`aaaa ${token}`), undefined);
  assert.equal(mismatchWith(""), undefined);
});

Deno.test("outputs of the log on which etcd exits are refused, because the test start replaces them", () => {
  const rotation = { ETCD_ENABLE_LOG_ROTATION: "true" };
  for (
    const [minor, outputs, more, isRejected] of [
      [4, "/log", {}, true],
      [4, "/log", { ETCD_LOGGER: "zap" }, false],
      [4, "stdout", {}, false],
      [5, "/log,stderr", {}, false],
      [5, "/log,default", {}, true],
      [5, "stderr,systemd/journal", {}, true],
      [5, "/log,stderr", rotation, false],
      [5, "stderr", rotation, true],
      [5, "/log,/other", rotation, true],
    ] as const
  ) {
    const problems = rejectedBy([3, minor, 20], { ETCD_LOG_OUTPUTS: outputs, ...more });
    assert.equal(problems.length > 0, isRejected, `3.${minor} ${outputs} ${JSON.stringify(more)}`);
  }
});
