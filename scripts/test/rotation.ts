/**
 * The order of the long tests for `--search` and `--long --hours N`.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { type Job, longTasks } from "./jobs.ts";
import type { Result } from "./record.ts";

/**
 * Jobs that have failed or never run come first, and then those whose pass is the oldest. The seed orders the jobs without a pass, so
 * that fresh machines do not all take the same. Among those that have never run, the long tasks are last: one can take hours.
 */
export function longestWaiting(
  jobs: readonly Job[],
  results: ReadonlyMap<string, Result>,
  seed: number,
): readonly Job[] {
  const keyOf = ({ name }: Job): string => {
    const result = results.get(name);
    if (result?.passed) return `3 ${result.date}`;
    const drawn = createHash("sha256").update(`${seed} ${name}`).digest("hex");
    if (result !== undefined) return `0 ${drawn}`;
    return longTasks.some((task) => task.name === name) ? `2 ${drawn}` : `1 ${drawn}`;
  };
  return jobs.toSorted((a, b) => keyOf(a) < keyOf(b) ? -1 : 1);
}

/** A job that has not passed here may take any time, so it begins as long as some is left. */
export const fits = (result: Result | undefined, secondsLeft: number): boolean =>
  secondsLeft > (result?.passed ? result.seconds : 0);
