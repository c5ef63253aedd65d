import assert from "node:assert/strict";
import { clusterState } from "../../../../src/features/history/cluster_state.ts";
import { replay } from "../../../../src/features/history/replay.ts";
import { cluster, type Over, sick, target } from "../../core_samples.ts";

const FIVE = "n1 n2 n3 n4 n5";

/** The length of each incident in seconds, with one check every 10 s. */
function incidents(
  desired: string,
  checks: readonly (readonly [members: string, over?: Over])[],
): readonly number[] {
  const config = target(desired, FIVE);
  const records = checks.map(([members, over], at) => ({
    kind: "check" as const,
    time: new Date(at * 10_000).toISOString(),
    ...clusterState(cluster(config, members, over), undefined, config.desired, undefined),
  }));
  return replay("kv", records, { dueMs: Infinity }, { sinceMs: 0, nowMs: 100_000 }).incidents
    .map(({ fromMs, toMs }) => (toMs - fromMs) / 1000);
}

const N5_DOWN = [FIVE, { members: { n5: sick } }] as const;

Deno.test("an incident lasts until the removed member votes again, also if another is about to leave", () => {
  for (const desired of [FIVE, "n1 n2 n5"]) {
    assert.deepEqual(incidents(desired, [[FIVE], N5_DOWN, ["n1 n2 n3 n4"], [FIVE]]), [20]);
  }
});

Deno.test("an incident ends with the removal of a broken member that the config has given up", () => {
  assert.deepEqual(incidents("n1 n2 n3 n4", [[FIVE], N5_DOWN, ["n1 n2 n3 n4"]]), [10]);
});
