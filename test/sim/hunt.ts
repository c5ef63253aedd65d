/**
 * Plays seeds until an invariant is violated, and prints the result as one line of JSON. It runs in copies of
 * the source that have a planted bug.
 *
 * `deno run -A hunt.ts FIRST COUNT [SERVICE [INVARIANT]] [--lost|--blind|--bystander|--failovers]`
 *
 * If an invariant is named, violations of other invariants do not count. With `--lost`, the cluster loses its
 * majority. With `--blind`, Quorate loses its view. With `--bystander`, a second cluster has the same service
 * name. With `--failovers`, the service moves between two sites.
 */
import { playSchedule } from "../../src/sim/scenario.ts";
import { isSubject, subjects } from "./subject.ts";
import { playLoss } from "./loss_schedule.ts";
import { playBeside } from "./bystander/schedule.ts";
import { playFailovers } from "./failover/story.ts";
import { playBlinded } from "./blind/schedule.ts";

export interface Hunted {
  readonly seed: number | undefined;
  readonly invariant: string | undefined;
  readonly story: string | undefined;
}

if (import.meta.main) {
  const [from = "1", seeds = "1", service = "etcd", wanted] = Deno.args.filter((arg) =>
    !arg.startsWith("--")
  );
  const playAlone = Deno.args.includes("--lost") ? playLoss : playSchedule;
  const playOnOneSite = Deno.args.includes("--bystander") ? playBeside : playAlone;
  const play = Deno.args.includes("--failovers") ? playFailovers : playOnOneSite;
  const [first, count] = [Number(from), Number(seeds)];
  const subject = subjects[isSubject(service) ? service : "etcd"]();
  let found: Hunted = { seed: undefined, invariant: undefined, story: undefined };
  for (let seed = first; seed < first + count && found.seed === undefined; seed++) {
    const { violation } =
      await (Deno.args.includes("--blind") ? playBlinded(subject, seed, wanted) : play(subject, seed));
    if (violation !== undefined && (wanted ?? violation.invariant) === violation.invariant) {
      found = { seed, ...violation };
    }
  }
  console.log(JSON.stringify(found));
}
