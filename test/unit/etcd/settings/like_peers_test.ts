/** A node that joins etcd gets the values with which its peers run now. */
import assert from "node:assert/strict";
import { readRunning } from "../../../../plugins/etcd/check/running.ts";
import type { EtcdOptions } from "../../../../plugins/etcd/options.ts";
import { configuredSettings } from "../../../../plugins/etcd/settings/given.ts";
import { etcdJoiner, keepingLikePeers } from "../../../../plugins/etcd/settings/like_peers.ts";
import { nextStartOf, settingsToJoin } from "../../../../plugins/etcd/settings/member_settings.ts";
import { type EtcdSettings, keyOf, UNREAD } from "../../../../plugins/etcd/settings/sources.ts";
import { toWrite } from "../../../../plugins/etcd/settings/own_files.ts";
import { etcdSettings } from "../../../../plugins/etcd/settings/table.ts";
import { otherTokenKind } from "../../../../plugins/etcd/settings/token_kind.ts";
import { requirementsOf } from "../../../../src/model/settings/joiner_settings.ts";
import type { HostNode, NodeFacts } from "../../../../src/model/facts/node.ts";
import type { Observation } from "../../../../src/model/facts/observation.ts";
import type { ConfiguredSetting } from "../../../../src/model/settings/settings.ts";
import { unreached } from "../../../../src/node/parse.ts";
import { voterOn } from "../../members.ts";
import { answered } from "../../node/host.ts";
import { options as usual } from "../options.ts";
import { seeing } from "../sample_member.ts";

const QUOTA = "ETCD_QUOTA_BACKEND_BYTES";

const host = (index: number): HostNode => ({
  name: `n${index}`,
  host: "",
  address: `10.0.0.${index}`,
  labels: {},
});
const n3 = host(3);

interface Node {
  /** Flags, and variables of the environment file. */
  readonly settings: EtcdSettings;
  readonly version?: string;
}

function factsOf(node: HostNode, { settings, version = "3.6.17" }: Node, isRunning: boolean): NodeFacts {
  const lines = Object.entries(settings).flatMap(([name, value]) =>
    [name, name.startsWith("--") ? keyOf(name) : []].flat().map((key) => `${key}=${value}`)
  );
  const told = answered([isRunning ? "process" : "", ...lines].join("\n"));
  const running = readRunning({ told }, settings, usual, version);
  const base = unreached(node, { kind: "lost", detail: "" });
  return {
    ...base,
    reached: true,
    settings,
    installed: version,
    details: { passwords: true },
    ...running && { running },
  };
}

/** n1 and n2 vote, and n3 joins. `state` is that of each key of the config. */
function clusterOf(
  [first, second = first]: readonly [Node, Node?],
  joiner: Node = { settings: {} },
  more: Partial<EtcdOptions> = {},
  state: ConfiguredSetting["state"] = "inEffect",
) {
  const options = { ...usual, ...more };
  const record = Object.fromEntries(
    Object.entries(configuredSettings(options)).map(([name, value]) => [name, { value, state }]),
  );
  const seen: Observation = {
    ...seeing({}),
    members: [first, second].map(({ version = "3.6.17" }, at) =>
      voterOn(`n${at + 1}`, { id: `a${at + 1}`, version, peerUrls: [`http://10.0.0.${at + 1}:2380`] })
    ),
    nodes: {
      n1: factsOf(host(1), first, true),
      n2: factsOf(host(2), second, true),
      n3: factsOf(n3, joiner, false),
    },
    configured: { n1: record, n2: record, n3: record },
  };
  return { seen, nodes: [1, 2, 3].map(host), options };
}
type Cluster = ReturnType<typeof clusterOf>;

/** What the join writes, without the URLs that every join writes. */
const written = (cluster: Cluster) =>
  Object.fromEntries(
    Object.entries(settingsToJoin(n3, cluster, undefined)).filter(([key]) =>
      !/(PEER|CLIENT)_URLS$/.test(key)
    ),
  );

const joinerIn = (cluster: Cluster) =>
  etcdJoiner(nextStartOf(n3, cluster, undefined), cluster.seen, cluster.options);

function disputed(cluster: Cluster): readonly string[] {
  const joiner = joinerIn(cluster);
  return requirementsOf(etcdSettings, joiner, joiner.found, cluster.seen)
    .filter(({ accepted }) => accepted.length === 0).map(({ name }) => name);
}

Deno.test("a joiner gets its peers' flags and variables that must be equal, and no others", () => {
  const settings = {
    "--quota-backend-bytes": "4000",
    ETCD_MAX_TXN_OPS: "500",
    ETCD_LOG_LEVEL: "debug",
    ETCD_WAL_DIR: "/w",
  };
  assert.deepEqual(written(clusterOf([{ settings }])), { [QUOTA]: "4000", ETCD_MAX_TXN_OPS: "500" });
});

Deno.test("the peers' value wins over an outdated config, but not over an edit of it", () => {
  const peer = { settings: { [QUOTA]: "4000" } };
  const env = { [QUOTA]: "1000" };
  assert.deepEqual(written(clusterOf([peer], undefined, { env })), { [QUOTA]: "4000" });
  assert.deepEqual(written(clusterOf([peer], undefined, { env }, "ordered")), env);
});

Deno.test("a value that only the joiner has is reset", () => {
  const settings = { ETCD_UNSAFE_NO_FSYNC: "true", "unit:ETCD_CIPHER_SUITES": "A" };
  assert.deepEqual(written(clusterOf([{ settings: {} }], { settings })), {
    ETCD_CIPHER_SUITES: "",
    ETCD_UNSAFE_NO_FSYNC: "false",
  });
});

Deno.test("members of two versions agree on a renamed setting and on a gate, and ETCD_FEATURE_GATES keeps its other gates", () => {
  const older = {
    version: "3.5.33",
    settings: {
      "--experimental-enable-lease-checkpoint": "true",
      ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: "60m",
    },
  };
  const newer = { settings: { ETCD_FEATURE_GATES: "LeaseCheckpoint=true", ETCD_CORRUPT_CHECK_TIME: "1h" } };
  const cluster = clusterOf([older, newer], { settings: { ETCD_FEATURE_GATES: "InitialCorruptCheck=true" } });
  assert.deepEqual(disputed(cluster), []);
  assert.deepEqual(written(cluster), {
    ETCD_CORRUPT_CHECK_TIME: "60m",
    ETCD_FEATURE_GATES: "InitialCorruptCheck=true,LeaseCheckpoint=true",
  });
  assert.deepEqual(disputed(clusterOf([older, { settings: { ETCD_CORRUPT_CHECK_TIME: "1h" } }])), [
    "ETCD_FEATURE_GATES.LeaseCheckpoint",
  ]);
});

Deno.test("a node is not compared on a setting that its version lacks", () => {
  const older = { version: "3.5.33", settings: { "--enable-v2": "true" } };
  const newer = { settings: { ETCD_MAX_LEARNERS: "2", ETCD_FEATURE_GATES: "AllAlpha=true" } };
  const joining = (version: string) => clusterOf([newer, older], { version, settings: {} });
  assert.deepEqual([disputed(joining("3.5.33")), written(joining("3.5.33"))], [[], {
    ETCD_ENABLE_V2: "true",
  }]);
  assert.deepEqual([disputed(joining("3.6.17")), written(joining("3.6.17"))], [[], newer.settings]);
  assert.deepEqual(disputed(clusterOf([{ settings: { ETCD_ENABLE_V2: "true" } }, { settings: {} }])), []);
  const withoutV2 = { version: "3.5.33", settings: {} };
  assert.deepEqual(disputed(clusterOf([older, withoutV2], withoutV2)), ["ETCD_ENABLE_V2"]);
});

Deno.test("a gate that the config has under a name which 3.7 ignores is written as a gate", () => {
  const peer = { version: "3.7.4", settings: { ETCD_FEATURE_GATES: "LeaseCheckpoint=true" } };
  const env = { ETCD_EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT: "true" };
  const cluster = clusterOf([peer], { version: "3.7.4", settings: {} }, { env });
  assert.equal(written(cluster).ETCD_FEATURE_GATES, "LeaseCheckpoint=true");
});

Deno.test("the defaults of 3.4 and 3.5 for pre-vote are no difference, but a joiner with 3.4 gets an explicit value", () => {
  const plain = (version: string): Node => ({ version, settings: {} });
  const mixed = clusterOf([plain("3.4.23"), plain("3.5.30")], plain("3.4.23"));
  assert.deepEqual([disputed(mixed), written(mixed)], [[], {}]);
  const explicit = { version: "3.4.23", settings: { ETCD_PRE_VOTE: "true" } };
  assert.deepEqual(written(clusterOf([explicit], plain("3.4.23"))), { ETCD_PRE_VOTE: "true" });
});

Deno.test("Quorate cannot correct a flag, a gate beside that flag, a later file, or a unit that does not read its file", () => {
  const peer = { settings: { [QUOTA]: "4000", ETCD_FEATURE_GATES: "LeaseCheckpoint=true" } };
  for (
    const settings of [
      { "--quota-backend-bytes": "1", "--feature-gates": "InitialCorruptCheck=true" },
      { [`later:${QUOTA}`]: "1", "later:ETCD_FEATURE_GATES": "InitialCorruptCheck=true" },
    ] as readonly EtcdSettings[]
  ) {
    const cluster = clusterOf([peer], { settings });
    const { found } = joinerIn(cluster);
    assert.deepEqual([found[QUOTA]?.isFixed, found["ETCD_FEATURE_GATES.LeaseCheckpoint"]?.isFixed], [
      true,
      true,
    ]);
    assert.deepEqual(written(cluster), {});
  }
  assert.equal(joinerIn(clusterOf([peer], { settings: { [UNREAD]: "/env" } })).unwritable, usual.unit);
});

Deno.test("a flag that a shell fills in is no difference before the process runs", () => {
  const cluster = clusterOf([{ settings: { [QUOTA]: "4000" } }], {
    settings: { "--quota-backend-bytes": "$QUOTA" },
  });
  assert.equal(joinerIn(cluster).found[QUOTA]?.value, "4000");
});

Deno.test("a joiner serves HTTP on a separate port if all its peers do", () => {
  const key = "ETCD_LISTEN_CLIENT_HTTP_URLS";
  const peer = (index: number): Node => ({ settings: { [key]: `http://10.0.0.${index}:2382` } });
  assert.deepEqual(written(clusterOf([peer(1), peer(2)])), { [key]: "http://10.0.0.3:2382" });
  assert.deepEqual(written(clusterOf([peer(1), { settings: {} }])), {});
});

Deno.test("an outdated config is not applied to a member that equals a peer with a flag", () => {
  const drift = { settings: { [QUOTA]: "1000", ETCD_LOG_LEVEL: "warn" } };
  const own = { settings: { [QUOTA]: "4000" } };
  const toApply = (peer: Node, state?: ConfiguredSetting["state"]) =>
    keepingLikePeers(drift, host(1), clusterOf([own, peer], undefined, { env: drift.settings }, state).seen)
      .settings;
  const withFlag = { settings: { "--quota-backend-bytes": "4000" } };
  assert.deepEqual(toApply(withFlag), { ETCD_LOG_LEVEL: "warn" });
  assert.deepEqual(toApply(withFlag, "ordered"), drift.settings);
  assert.deepEqual(toApply(own), drift.settings);
});

Deno.test("a new member is refused if its ETCD_AUTH_TOKEN has another kind than that of all voters", () => {
  const jwt = { ETCD_AUTH_TOKEN: "jwt,pub-key=/pub" };
  const refusal = (env: EtcdSettings) =>
    otherTokenKind(
      { case: "add", node: n3 },
      clusterOf([{ settings: jwt }], undefined, { env, ctlEnv: "/ctl" }),
    );
  assert.match(refusal({})?.evidence ?? "", /n3 would start with simple tokens \(ETCD_AUTH_TOKEN\).* jwt/);
  assert.equal(refusal(jwt), undefined);
});

Deno.test("pre-vote in the config is not in effect on 3.4 unless the process has it", () => {
  const options = { ...usual, env: { ETCD_PRE_VOTE: "true" } };
  const preVote = (version: string, line = "") =>
    readRunning({ told: answered(`process\n${line}`) }, {}, options, version)?.ETCD_PRE_VOTE?.value;
  assert.deepEqual([preVote("3.4.23"), preVote("3.4.23", "ETCD_PRE_VOTE=1"), preVote("3.5.30")], [
    "false",
    "1",
    undefined,
  ]);
});

Deno.test("a node with its own file gets a switch that its peers have turned off against the default", () => {
  const own = {
    ETCD_LISTEN_PEER_URLS: "http://10.0.0.3:2380",
    ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://10.0.0.3:2380",
  };
  const cluster = clusterOf([{ settings: { ETCD_PRE_VOTE: "false" } }], { settings: own });
  assert.deepEqual(toWrite(n3, cluster, written(cluster)), { ETCD_PRE_VOTE: "false" });
});

Deno.test("a list of feature gates in the config orders the default of each gate that it lacks", () => {
  const checkpoint = "ETCD_FEATURE_GATES.LeaseCheckpoint";
  const env = { ETCD_FEATURE_GATES: "InitialCorruptCheck=true" };
  assert.deepEqual(configuredSettings({ ...usual, env: {} }), {});
  assert.equal(configuredSettings({ ...usual, env })[checkpoint], "");
  const former = { ...env, ETCD_EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT: "true" };
  assert.equal(configuredSettings({ ...usual, env: former })[checkpoint], "true");

  // n1 has joined with a gate that n2 has as a flag, and that the config lacks.
  const gates = "InitialCorruptCheck=true,LeaseCheckpoint=true";
  const members = [{ settings: { ETCD_FEATURE_GATES: gates } }, {
    settings: { "--feature-gates": gates },
  }] as const;
  const toApply = (state: ConfiguredSetting["state"]) =>
    keepingLikePeers({ settings: env }, host(1), clusterOf(members, undefined, { env }, state).seen);
  assert.deepEqual(toApply("inEffect").settings, {});
  assert.deepEqual(toApply("ordered").settings, env);
  assert.ok(toApply("ordered").tableNames?.includes(checkpoint));
});
