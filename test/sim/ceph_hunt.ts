/**
 * Plays seeds of Ceph's monitors until an invariant is violated, and prints what was found as one line of JSON: for copies of the
 * source in which a bug was planted. `deno run -A ceph_hunt.ts FIRST COUNT [recover]`.
 */
import { playLoss } from "./loss_schedule.ts";
import { playSchedule } from "../../src/sim/scenario.ts";
import type { Hunted } from "./hunt.ts";
import { monitorsOnFive } from "./subject.ts";

if (import.meta.main) {
  const [first = 1, count = 1] = Deno.args.slice(0, 2).map(Number);
  const play = Deno.args.includes("recover") ? playLoss : playSchedule;
  const subject = monitorsOnFive();
  let found: Hunted = { seed: undefined, invariant: undefined, story: undefined };
  for (let seed = first; seed < first + count && found.seed === undefined; seed++) {
    const { violation } = await play(subject, seed);
    if (violation !== undefined) found = { seed, ...violation };
  }
  console.log(JSON.stringify(found));
}
