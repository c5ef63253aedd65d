import assert from "node:assert/strict";
import { hasTrait, patternWithout } from "../../../../plugins/etcd/settings/known_settings.ts";

const IS_OWN = {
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

Deno.test("etcd's table of settings: the first matching row applies, also in the pattern for options.env", () => {
  const allowed = new RegExp(patternWithout("own"));
  for (const [key, isOwn] of Object.entries(IS_OWN)) {
    assert.equal(hasTrait(key, "own"), isOwn, key);
    assert.equal(allowed.test(key), !isOwn, key);
  }
  assert.equal(allowed.test("PATH"), false);
});
