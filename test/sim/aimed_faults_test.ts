/** Each model meets each fault that aims at a step. The fault is forced, so no shift of the seeds can lose it. */
import assert from "node:assert/strict";
import { playSchedule } from "../../src/sim/scenario.ts";
import { long } from "../lab/scope.ts";
import { allHold, upTo } from "./seeds.ts";
import { subjects } from "./subject.ts";

const FAULTS = [
  ["disabledUnit", "a unit is disabled before its first latch"],
  ["betweenJoins", "a manager is killed between two joins"],
] as const;
const TIMES = long ? 20 : 2;
const MOST_SEEDS = 20 * TIMES;

for (const name of ["etcd", "pods", "adopted", "pausing", "ceph-mon", "kafka-kraft"] as const) {
  for (const [fault, counted] of FAULTS) {
    Deno.test(`${name}: every invariant holds if ${counted}`, async () => {
      const subject = { ...subjects[name](), aimed: [fault] };
      let times = 0;
      for (const seed of upTo(MOST_SEEDS)) {
        const [played] = await allHold(playSchedule, subject, [seed]);
        if (played?.faults[counted] !== undefined && ++times === TIMES) return;
      }
      assert.fail(`the fault has occurred in only ${times} of ${MOST_SEEDS} seeds`);
    });
  }
}
