/**
 * The checks of how Quorate waits. They read its events, and each throws a `Violation`.
 *
 * @module
 */
import type { Event } from "../../src/model/event.ts";
import { Violation } from "./findings.ts";
import type { Write } from "./witness.ts";

/** After one of these events a run has achieved something, or has said why it cannot. */
const RESULTS: readonly Event["event"][] = ["changeDone", "stepFailed", "refused", "quorumLost"];

const runsIn = (events: readonly Event[]): readonly (readonly Event[])[] => [
  ...Map.groupBy(events, ({ run }) => run).values(),
];

/** The last runs have not been unfinished and without a result for more than `limitMs`. One such run proves nothing. */
export function runsMakeProgress(events: readonly Event[], limitMs: number): void {
  const ended = runsIn(events).flatMap((run) => {
    const end = run.findLast((e) => e.event === "runEnded");
    const isIdle = end?.outcome === "unfinished" && !run.some(({ event }) => RESULTS.includes(event));
    return end === undefined ? [] : [{ ...end, isIdle }];
  });
  const idle = ended.slice(ended.findLastIndex(({ isIdle }) => !isIdle) + 1);
  const ms = idle.reduce((sum, run) => sum + run.ms, 0);
  if (idle.length < 2 || ms <= limitMs) return;
  throw new Violation(
    "no-progress",
    `${idle.length} runs in a row have ended without a change, a failure or a refusal, in ${
      Math.round(ms / 1000)
    } s; the last one says: ${idle.at(-1)?.why ?? "nothing"}`,
  );
}

/** No run that has last seen a quorum goes on for `limitMs` without writes, and reports no further check. */
export function noWaitIsBlind(events: readonly Event[], writes: readonly Write[], limitMs: number): void {
  for (const run of runsIn(events)) {
    const end = run.find((e) => e.event === "runEnded");
    if (end === undefined) continue;
    const checks = run.filter((e) => e.event === "observed");
    for (const [index, { at: from }] of writes.entries()) {
      const to = Math.min(writes[index + 1]?.at ?? Infinity, Date.parse(end.time));
      if (to - from <= limitMs) continue;
      const before = checks.findLast(({ time }) => Date.parse(time) <= from);
      const isNoticed = checks.some(({ time }) => Date.parse(time) > from && Date.parse(time) < to);
      if (before?.state !== "held" || isNoticed) continue;
      const step = run.filter((e) => e.event === "stepStarted").findLast(({ time }) => Date.parse(time) < to);
      throw new Violation(
        "blind-wait",
        `writes stopped for ${
          Math.round((to - from) / 1000)
        } s at the step ${step?.step.id}, and the run reported no check`,
      );
    }
  }
}
