/**
 * The checks of how Quorate waits. They read its events, and each throws a `Violation`.
 *
 * @module
 */
import type { Event } from "../../src/model/runs/event.ts";
import { Violation } from "./findings.ts";
import type { Write } from "./witness.ts";

/** The events that show that a run has achieved something, or has said why it cannot. */
const RESULTS: readonly Event["event"][] = ["changeDone", "stepFailed", "refused", "quorumLost"];

const runsIn = (events: readonly Event[]): readonly (readonly Event[])[] => [
  ...Map.groupBy(events, ({ run }) => run).values(),
];

/**
 * Checks that the last runs have not kept ending unfinished, without any result, for more than `limitMs`. A
 * single such run is allowed.
 */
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

/**
 * Checks that no run believes in a quorum for `limitMs` while no write succeeds, without reporting a new
 * check.
 */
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
