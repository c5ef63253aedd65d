/**
 * Ceph's monitors under bad luck: a few seeds with each change of the code, more with `-- --long`, and schedules without a lost
 * majority by `deno task sim`.
 */
import assert from "node:assert/strict";
import { type Loss, playLoss } from "./loss_schedule.ts";
import { playSchedule, type Schedule } from "../../src/sim/scenario.ts";
import { noTally, tallyOf, together } from "../../src/sim/tally.ts";
import { long } from "../lab/scope.ts";
import { monitorsOnFive } from "./subject.ts";

const FIXED = long ? 600 : 15;
const FRESH = long ? 100 : 3;
const subject = monitorsOnFive();
const upTo = (count: number, first = 1): readonly number[] =>
  Array.from({ length: count }, (_, i) => first + i);
const anywhere = (): number => {
  const first = crypto.getRandomValues(new Uint32Array(1))[0] ?? 0;
  console.log(`fresh seeds from ${first}`);
  return first;
};

const told = ({ seed, violation, trace }: Schedule | Loss): string =>
  `seed ${seed}: ${violation?.invariant}: ${violation?.story}\n${trace.slice(-50).join("\n")}`;

async function allHold<T extends Schedule | Loss>(
  play: (of: typeof subject, seed: number) => Promise<T>,
  seeds: readonly number[],
): Promise<readonly T[]> {
  const played: T[] = [];
  for (const seed of seeds) {
    const one = await play(subject, seed);
    assert.equal(one.violation, undefined, told(one));
    played.push(one);
  }
  return played;
}

Deno.test(`every invariant holds in the seeds 1 to ${FIXED}, and they are worth something`, async () => {
  const played = await allHold(playSchedule, upTo(FIXED));
  const all = played.map(tallyOf).reduce(together, noTally);
  assert.ok(Object.values(all.faults).reduce((a, b) => a + b, 0) > 8 * FIXED, "faults");
  assert.ok(Object.keys(all.faults).length >= 20, `kinds of faults: ${Object.keys(all.faults).join(", ")}`);
  assert.ok(all.changes > FIXED, `${all.changes} changes`);
  assert.ok(all.writes > 30 * FIXED, `${all.writes} acknowledged writes`);
  assert.ok((all.outcomes.steady ?? 0) > FIXED / 2, "most end as desired");
});

Deno.test(`every invariant holds in ${FRESH} fresh seeds`, async () => {
  await allHold(playSchedule, upTo(FRESH, anywhere()));
});

Deno.test("the same seed gives the same trace, byte for byte, whatever was played before", async () => {
  const traceOf = async (seed: number) => (await playSchedule(subject, seed)).trace.join("\n");
  const [one, , other] = [await traceOf(5), await traceOf(6), await traceOf(5)];
  assert.ok(one.split("\n").length > 20);
  assert.equal(one, other);
});

Deno.test("one cluster is left after a majority was lost, and all that the survivor or the snapshot had is in it", async () => {
  // About half of the seeds end in a recovery; 15 are too few to show that.
  const played = await allHold(playLoss, upTo(Math.max(FIXED, 45)));
  const begun = played.filter((one) => one.begun).length;
  assert.ok(begun > played.length / 3, `${begun} began again`);
  await allHold((of, seed) => playLoss(of, seed, "restore"), upTo(Math.ceil(FIXED / 2)));
});
