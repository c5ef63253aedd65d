import assert from "node:assert/strict";
import { callerVariables } from "../../../../plugins/etcd/certs/peer_trust.ts";
import {
  etcdSettings,
  hasTrait,
  namedRows,
  patternWithout,
} from "../../../../plugins/etcd/settings/table.ts";
import { asVariables, byTableName } from "../../../../plugins/etcd/settings/table_names.ts";
import { rejectedBy } from "../../../../plugins/etcd/versions/settings.ts";
import { renderCommand } from "../../../../src/playbook/dsl/render.ts";
import { n1 } from "../../node/host.ts";
import { options } from "../options.ts";
import { seeing } from "../sample_member.ts";

const IS_COMPUTED = {
  ETCD_NAME: true,
  ETCD_NAME_SUFFIX: false,
  ETCD_INITIAL_CLUSTER: true,
  ETCD_INITIAL_FUTURE_SETTING: true,
  ETCD_INITIAL_ELECTION_TICK_ADVANCE: false,
  ETCD_DISCOVERY: true,
  ETCD_DISCOVERY_SRV: true,
  ETCD_LISTEN_METRICS_URLS: false,
  ETCD_SNAPSHOT_COUNT: false,
};

Deno.test("etcd's table of settings: an exact name wins over a pattern, also in the pattern for options.env", () => {
  const allowed = new RegExp(patternWithout("computed"));
  for (const [key, isComputed] of Object.entries(IS_COMPUTED)) {
    assert.equal(hasTrait(key, "computed"), isComputed, key);
    assert.equal(allowed.test(key), !isComputed, key);
  }
  assert.equal(allowed.test("PATH"), false);
});

Deno.test("no setting has two rows", () => {
  const names = namedRows.map(({ name }) => name);
  assert.deepEqual(names.filter((name, index) => names.indexOf(name) !== index), []);
});

Deno.test("values are compared as etcd reads them", () => {
  for (
    const [name, one, other, isSame] of [
      ["ETCD_MAX_TXN_OPS", "001", "1", true],
      ["ETCD_MAX_TXN_OPS", "0200", undefined, true],
      ["ETCD_MAX_TXN_OPS", "0x100", "256", true],
      ["ETCD_QUOTA_BACKEND_BYTES", "0", undefined, true],
      ["ETCD_QUOTA_BACKEND_BYTES", "-5", "-1", true],
      ["ETCD_QUOTA_BACKEND_BYTES", "-1", undefined, false],
      ["ETCD_AUTO_COMPACTION_RETENTION", "1", "60m", true],
      ["ETCD_AUTO_COMPACTION_RETENTION", "1", "1m", false],
      ["ETCD_AUTO_COMPACTION_RETENTION", "0s", undefined, true],
      ["ETCD_CORRUPT_CHECK_TIME", "1.5h", "5400000000000", true],
      ["ETCD_CORRUPT_CHECK_TIME", "0", undefined, true],
      ["ETCD_UNSAFE_NO_FSYNC", "1", "True", true],
      ["ETCD_ENABLE_PPROF", "false", undefined, true],
      ["ETCD_STRICT_RECONFIG_CHECK", "true", undefined, true],
      ["ETCD_STRICT_RECONFIG_CHECK", "false", undefined, false],
      ["ETCD_PRE_VOTE", "0", undefined, false],
      ["ETCD_CIPHER_SUITES", "B,A", "A,B", true],
      ["ETCD_LISTEN_METRICS_URLS", "http://b:1,http://a:1/", "http://a:1,http://b:1", true],
      ["ETCD_LISTEN_METRICS_URLS", "http://a:1,http://b:1", "http://a:1", false],
    ] as const
  ) assert.equal(etcdSettings.isSame(name, one, other), isSame, `${name}: ${one}, ${other}`);
});

const BEFORE_3_6 = {
  ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME: "1h",
  ETCD_EXPERIMENTAL_ENABLE_LEASE_CHECKPOINT: "true",
};
const SINCE_3_6 = { ETCD_CORRUPT_CHECK_TIME: "1h", ETCD_FEATURE_GATES: "LeaseCheckpoint=true" };
const IN_TABLE = { ETCD_CORRUPT_CHECK_TIME: "1h", "ETCD_FEATURE_GATES.LeaseCheckpoint": "true" };

Deno.test("a setting has one name in all versions, and counts only in those that read its variable", () => {
  assert.deepEqual(byTableName(BEFORE_3_6, [3, 5, 30]), IN_TABLE);
  assert.deepEqual(byTableName(BEFORE_3_6, [3, 6, 17]), IN_TABLE);
  assert.deepEqual(byTableName(BEFORE_3_6, [3, 7, 4]), {});
  assert.deepEqual(byTableName(SINCE_3_6, [3, 5, 30]), {});
  assert.deepEqual(byTableName(SINCE_3_6, [3, 7, 4]), IN_TABLE);
});

Deno.test("a setting is written under the name that the version reads, and 3.6 never gets both names", () => {
  assert.deepEqual(asVariables(IN_TABLE, [3, 5, 30], {}), BEFORE_3_6);
  assert.deepEqual(asVariables(IN_TABLE, [3, 6, 17], {}), SINCE_3_6);
  assert.deepEqual(asVariables(IN_TABLE, [3, 6, 17], BEFORE_3_6), BEFORE_3_6);
  assert.deepEqual(asVariables(IN_TABLE, [3, 7, 4], BEFORE_3_6), SINCE_3_6);
});

Deno.test("ETCD_LOGGER and ETCD_V2_DEPRECATION are rejected only with the value that a version has dropped", () => {
  const settings = { ETCD_LOGGER: "capnslog", ETCD_V2_DEPRECATION: "not-yet" };
  assert.deepEqual([4, 5, 6].map((minor) => rejectedBy([3, minor, 0], settings).length), [0, 1, 2]);
});

Deno.test("with ETCD_FEATURE_GATES.SetMemberLocalAddr, a joiner's certificate is tested from its own address", () => {
  const cluster = { seen: seeing({}), nodes: [n1], options };
  const variables = (gates: string): string =>
    renderCommand(
      callerVariables({ ...n1, address: "10.0.0.1" }, cluster, { ETCD_FEATURE_GATES: gates }),
      () => "",
    );
  assert.equal(variables("SetMemberLocalAddr=true"), "caller_address=10.0.0.1 ");
  assert.equal(variables("SetMemberLocalAddr=false"), "");
});
