/**
 * Plays schedules, and records every decision that depends on refusals: those of the loop, the simulator, the
 * exit codes and the alerts. The record contains no message text. `deno run -A judged.ts FIRST COUNT` prints
 * it as JSON, for copies of the source whose texts were replaced.
 */
import { exitCodeOf } from "../../src/model/problems/exit_codes.ts";
import { add } from "../../src/alerts/run_summary.ts";
import { problemsOf } from "../../src/alerts/problems.ts";
import { playSchedule } from "../../src/sim/scenario.ts";
import { subjects } from "./subject.ts";

export async function judged(first: number, count: number): Promise<unknown> {
  const all: unknown[] = [];
  for (const [service, subject] of Object.entries(subjects)) {
    for (let seed = first; seed < first + count; seed++) {
      const { violation, outcome, refusals, runs, ends, rules, changes } = await playSchedule(
        subject(),
        seed,
      );
      const about = { time: "", run: "", service };
      const refused = add(undefined, { ...about, event: "refused", refusals });
      const summary = add(refused, { ...about, event: "runEnded", outcome, changed: 0, ms: 0 });
      all.push({
        service,
        seed,
        violated: violation?.invariant,
        exitCode: exitCodeOf[outcome],
        refused: refusals.map(({ rule, reason, actionable }) => ({ rule, reason, actionable })),
        alert: problemsOf(summary)[0]?.kind,
        fingerprints: problemsOf(summary).map((t) => t.key),
        ...{ runs, ends, rules, changes },
      });
    }
  }
  return JSON.parse(JSON.stringify(all));
}

if (import.meta.main) {
  const [first = 1, count = 1] = Deno.args.map(Number);
  console.log(JSON.stringify(await judged(first, count)));
}
