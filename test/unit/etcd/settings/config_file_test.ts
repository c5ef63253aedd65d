import assert from "node:assert/strict";
import { unreadFileNotices } from "../../../../plugins/etcd/check/unread_file.ts";
import type { EtcdOptions } from "../../../../plugins/etcd/options.ts";
import { joinEdits } from "../../../../plugins/etcd/settings/config_file/join.ts";
import {
  flagValue,
  jsonValue,
  pathOf,
  variableOf,
} from "../../../../plugins/etcd/settings/config_file/keys.ts";
import { memberDrift } from "../../../../plugins/etcd/settings/member_drift.ts";
import { lostSettings, unwritableConfigFile } from "../../../../plugins/etcd/settings/member_settings.ts";
import { UNREAD } from "../../../../plugins/etcd/settings/sources.ts";
import { orderedBy } from "../../../../plugins/etcd/settings/table_names.ts";
import type { HostNode, NodeFacts } from "../../../../src/model/facts/node.ts";
import type { Member, Observation } from "../../../../src/model/facts/observation.ts";
import type { ConfiguredSetting, Settings } from "../../../../src/model/settings/settings.ts";
import { unreached } from "../../../../src/node/parse.ts";
import { options } from "../options.ts";
import { member, seeing } from "../sample_member.ts";

Deno.test("a variable has the key that etcd's config file uses, if the version has one", () => {
  for (
    const [variable, path] of [
      ["ETCD_MAX_WALS", "max-wals"],
      ["ETCD_CLIENT_CERT_AUTH", "client-transport-security.client-cert-auth"],
      ["ETCD_PEER_CERT_ALLOWED_CN", "peer-transport-security.allowed-cn"],
      ["ETCD_SOCKET_REUSE_PORT", "socket-options.reuse-port"],
      ["ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES", "experimental-snapshot-catch-up-entries"],
    ] as const
  ) assert.deepEqual([pathOf(variable, [3, 6, 0]), variableOf(path)], [path, variable]);
  assert.equal(pathOf("ETCD_PEER_CERT_ALLOWED_CN", [3, 5, 13]), undefined);
  assert.equal(pathOf("ETCD_PEER_CRL_FILE"), undefined);
  for (const ignored of ["peer-cert-file", "peer-crl-file", "data_dir", "other.name"]) {
    assert.equal(variableOf(ignored), undefined, ignored);
  }
});

Deno.test("a value gets the type that etcd's file parser needs, and is read as a flag takes it", () => {
  for (
    const [variable, text, json] of [
      ["ETCD_GRPC_KEEPALIVE_INTERVAL", "1h30m0.5s", "5400500000000"],
      ["ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME", "5000", "5000"],
      ["ETCD_CORRUPT_CHECK_TIME", "soon", '"soon"'],
      ["ETCD_HEARTBEAT_INTERVAL", "0100", "64"],
      ["ETCD_PRE_VOTE", "0", "false"],
      ["ETCD_EXPERIMENTAL_ENABLE_V2V3", "/v2", '"/v2"'],
      ["ETCD_AUTO_COMPACTION_RETENTION", "1", '"1"'],
      ["ETCD_TLS_MIN_VERSION", "TLS1.3", '"TLS1.3"'],
      ["ETCD_CIPHER_SUITES", "A, B", '["A", "B"]'],
      ["ETCD_HOST_WHITELIST", "a,b", '"a,b"'],
      ["ETCD_OF_A_LATER_RELEASE", "5", "5"],
    ] as const
  ) assert.equal(jsonValue(variable, text), json, variable);
  assert.equal(flagValue("ETCD_GRPC_KEEPALIVE_INTERVAL", "5400500000000"), "5400500ms");
  assert.equal(flagValue("ETCD_QUOTA_BACKEND_BYTES", "8.5e9"), "8500000000");
  assert.equal(flagValue("ETCD_PRE_VOTE", "Off"), "false");
});

const FILE = "/etc/etcd.yml";
const host = (index: number): HostNode => ({
  name: `n${index}`,
  host: `n${index}`,
  address: `10.0.0.${index}`,
  labels: {},
});
const n3 = host(3);
const nodes = [1, 2, 3].map(host);

const own = (index: number): Settings => ({
  ETCD_NAME: `infra${index}`,
  ETCD_DATA_DIR: options.dataDir,
  ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://10.0.0.${index}:2380`,
  ETCD_LISTEN_PEER_URLS: `http://10.0.0.${index}:2380`,
  ETCD_LISTEN_CLIENT_URLS: `http://10.0.0.${index}:2379,http://127.0.0.1:2379`,
  ETCD_ADVERTISE_CLIENT_URLS: `http://10.0.0.${index}:2379`,
});
const withFile = (values: Settings, path = FILE): Settings => ({
  "--config-file": path,
  "configRead": path,
  ...Object.fromEntries(Object.entries(values).map(([key, value]) => [`config:${key}`, value])),
});
const withoutFile = { "--config-file": FILE, "configMissing": FILE };
const entry = (index: number): Member => ({
  ...member,
  id: `a${index}`,
  name: `infra${index}`,
  node: `n${index}`,
  peerUrls: [`http://10.0.0.${index}:2380`],
  clientUrls: [`http://10.0.0.${index}:2379`],
});

interface Situation {
  readonly facts: Partial<NodeFacts>;
  readonly options?: Partial<EtcdOptions>;
  /** The state of each key of `options.env` on n3. */
  readonly state?: ConfiguredSetting["state"];
  readonly ofPeer?: (index: number) => Settings;
  readonly isNew?: true;
}

function cluster({ facts, options: more, state = "found", ofPeer, isNew }: Situation) {
  const factsOf = (index: number): NodeFacts => ({
    ...unreached(host(index), { kind: "lost", detail: "" }),
    installed: "3.6.17",
    ...index === 3 ? facts : { settings: withFile({ ...own(index), ...ofPeer?.(index) }) },
  });
  const record = Object.entries(orderedBy(more?.env ?? {})).map(([key, value]) => [key, { value, state }]);
  const seen: Observation = {
    ...seeing({}),
    members: (isNew ? [1, 2] : [1, 2, 3]).map(entry),
    nodes: { n1: factsOf(1), n2: factsOf(2), n3: factsOf(3) },
    configured: { n3: Object.fromEntries(record) },
  };
  return { seen, nodes, options: { ...options, configureMembers: true, ...more } };
}

function driftIn(situation: Situation): Settings {
  const context = cluster(situation);
  return memberDrift(context.seen.nodes.n3 ?? assert.fail(), n3, entry(3), context).settings;
}
const edits = (situation: Situation): Settings => joinEdits(n3, cluster(situation), "3.6.17");

const env = { ETCD_MAX_WALS: "9" };
const edited = { settings: withFile({ ...own(3), ETCD_MAX_WALS: "7" }) };

Deno.test("a difference in a config file is applied only if the config orders it", () => {
  assert.deepEqual(driftIn({ facts: edited, options: { env } }), {});
  for (const state of ["ordered", "inEffect"] as const) {
    assert.deepEqual(driftIn({ facts: edited, options: { env }, state }), env);
  }
});

Deno.test("no member is restarted for a config file that Quorate cannot or may not change", () => {
  const generated = { settings: withFile(own(3), "/run/etcd.yml") };
  for (
    const situation of [
      { facts: edited, options: { env, configureMembers: false } },
      { facts: edited, options: { env, container: true } },
      { facts: edited, options: { env: { ETCD_PEER_CRL_FILE: "/crl" } } },
      { facts: generated, options: { env } },
      { facts: { settings: withoutFile }, options: { env } },
      { facts: { settings: { "--config-file": FILE } }, options: { env } },
    ]
  ) assert.deepEqual(driftIn({ ...situation, state: "ordered" }), {}, JSON.stringify(situation));
});

Deno.test("no member is restarted for another spelling of a key or a value", () => {
  const facts = { settings: withFile({ ...own(3), ETCD_CORRUPT_CHECK_TIME: "90s", ETCD_PRE_VOTE: "true" }) };
  for (const time of ["1m30s", "90000000000"]) {
    const env = { ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: time, ETCD_PRE_VOTE: "1" };
    assert.deepEqual(driftIn({ facts, options: { env }, state: "ordered" }), {});
  }
});

Deno.test("no member is restarted for a default that its file omits, or for another order", () => {
  const facts = { settings: withFile({ ...own(3), ETCD_FEATURE_GATES: "B=true,A=true" }) };
  const env = { ETCD_QUOTA_BACKEND_BYTES: "2147483648", ETCD_FEATURE_GATES: "A=true" };
  assert.deepEqual(driftIn({ facts, options: { env }, state: "inEffect" }), {});
});

Deno.test("an ordered feature gate leaves the other gates of the file unchanged", () => {
  const facts = { settings: withFile({ ...own(3), ETCD_FEATURE_GATES: "B=true,A=true" }) };
  assert.deepEqual(
    driftIn({ facts, options: { env: { ETCD_FEATURE_GATES: "A=false" } }, state: "ordered" }),
    {
      ETCD_FEATURE_GATES: "B=true,A=false",
    },
  );
});

Deno.test("a feature gate that is removed from the config is removed from the file", () => {
  const env = { ETCD_FEATURE_GATES: "InitialCorruptCheck=true" };
  const withGates = (more: Settings) => ({ settings: withFile({ ...own(3), ...env, ...more }) });
  const facts = withGates({ ETCD_FEATURE_GATES: "LeaseCheckpoint=true,InitialCorruptCheck=true" });
  assert.deepEqual(driftIn({ facts, options: { env }, state: "ordered" }), env);
  assert.deepEqual(driftIn({ facts, options: { env } }), {});
  const ownKey = withGates({ ETCD_EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT: "true" });
  assert.deepEqual(driftIn({ facts: ownKey, options: { env }, state: "ordered" }), {});
});

Deno.test("a switch that is on by default is turned off in an environment file, once the config orders it", () => {
  const env = { ETCD_PRE_VOTE: "false" };
  const drift = (facts: Partial<NodeFacts>, state: ConfiguredSetting["state"] = "ordered") =>
    driftIn({ facts: { settings: own(3), running: {}, ...facts }, options: { env }, state });
  assert.deepEqual(drift({}), env);
  assert.deepEqual(drift({ settings: { ...own(3), ETCD_PRE_VOTE: "" } }), env);
  assert.deepEqual(drift({}, "found"), {});
  assert.deepEqual(drift({ settings: { ...own(3), "--pre-vote": "true" } }), {});
  const of34 = { ETCD_PRE_VOTE: { value: "false", source: "etcd's default" } };
  assert.deepEqual(drift({ running: of34 }, "inEffect"), {});
});

Deno.test("a member that flags configure gets an ordered key in the environment file that its unit reads", () => {
  const drift = (more: Settings, state: ConfiguredSetting["state"] = "ordered") => {
    const settings = { "--listen-peer-urls": "http://10.0.0.3:2380", ...more };
    return driftIn({ facts: { settings, running: {} }, options: { env }, state });
  };
  assert.deepEqual(drift({}), env);
  assert.deepEqual(drift({}, "found"), {});
  for (const key of ["--max-wals", "unit:ETCD_MAX_WALS", UNREAD]) {
    assert.deepEqual(drift({ [key]: "7" }), {}, key);
  }
});

Deno.test("the check reports a TLS option of the config that a member's config file lacks", () => {
  const asks = { told: { code: 0, out: "process\n", err: "" }, config: { code: 0, out: "", err: "" } };
  const tls = { ca: "/ca", cert: "/crt", key: "/key", clientCertAuth: true, only: "peers" } as const;
  const textFor = (values: Settings, more: Partial<EtcdOptions>): string =>
    unreadFileNotices(asks, withFile(values), n3, { ...options, configureMembers: true, ...more })
      .map(({ text }) => text).join();
  const secure = {
    ...own(3),
    ETCD_LISTEN_PEER_URLS: "https://0.0.0.0:2380",
    ETCD_PEER_CERT_FILE: "/crt",
    ETCD_PEER_KEY_FILE: "/key",
    ETCD_PEER_TRUSTED_CA_FILE: "/ca",
  };
  assert.equal(textFor({}, { env }), "");
  assert.equal(textFor(secure, { tls }), "");
  assert.match(textFor(own(3), { tls }), /because listen-peer-urls, peer-transport-security\.cert-file, /);
  assert.match(
    textFor(secure, { tls: { ...tls, key: "/new" } }),
    /because peer-transport-security\.key-file in/,
  );
});

const sealed = { ETCD_INITIAL_CLUSTER: "n3=http://10.0.0.3:2380", ETCD_INITIAL_CLUSTER_STATE: "existing" };

Deno.test("a node without its config file gets what its peers share, and none of their own values", () => {
  const shared = { ETCD_TLS_MIN_VERSION: "TLS1.3", ETCD_SNAPSHOT_COUNT: "5" };
  const ofPeer = (index: number): Settings => ({
    ...shared,
    ETCD_INITIAL_CLUSTER: "infra1=http://10.0.0.1:2380,infra2=http://10.0.0.2:2380",
    ETCD_INITIAL_CLUSTER_STATE: "new",
    ETCD_INITIAL_CLUSTER_TOKEN: "first",
    ETCD_FORCE_NEW_CLUSTER: "true",
    ETCD_DISCOVERY_SRV: "example.org",
    ETCD_PROXY: "on",
    ETCD_VAULT_SECRET: "(secret)",
    ETCD_LOG_OUTPUTS: "stderr,/var/log/etcd.log",
    ETCD_DISTRIBUTED_TRACING_INSTANCE_ID: `tracer${index}`,
    ETCD_LISTEN_METRICS_URLS: `http://10.0.0.${index}:2381`,
  });
  const situation = { facts: { settings: withoutFile }, options: { env, configureMembers: false }, ofPeer };
  const expected = {
    ...own(3),
    ...shared,
    ...env,
    ...sealed,
    ETCD_LISTEN_METRICS_URLS: "http://10.0.0.3:2381",
  };
  assert.deepEqual(edits(situation), expected);
  assert.deepEqual(lostSettings(n3, cluster(situation)), expected);
  assert.deepEqual(edits({ ...situation, isNew: true }), { ...expected, ETCD_NAME: "n3" });
});

Deno.test("a joiner's config file is corrected, but a repair keeps an older edit", () => {
  assert.deepEqual(edits({ facts: edited, options: { env }, isNew: true }), env);
  const { ETCD_DATA_DIR: _, ...identity } = own(3);
  assert.deepEqual(edits({ facts: { settings: withFile(own(1)) } }), { ...identity, ...sealed });

  const wiped = { ...edited, latch: { clusterId: "c", memberId: "a3" } as NodeFacts["latch"] };
  assert.deepEqual(edits({ facts: wiped, options: { env } }), {});
  assert.deepEqual(edits({ facts: wiped, options: { env }, state: "ordered" }), env);
});

Deno.test("a join leaves a config file unchanged that another tool owns", () => {
  const generated = { file: FILE, by: "Ansible", isMarked: true, listsMembers: false };
  for (
    const situation of [
      { facts: { ...edited, details: { generated } }, options: { env }, isNew: true },
      { facts: edited, options: { env, configureMembers: false } },
    ] as const
  ) {
    assert.deepEqual(edits({ ...situation, state: "ordered" }), {});
    assert.equal(unwritableConfigFile(n3, cluster(situation)), FILE);
  }
});
