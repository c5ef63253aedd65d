/**
 * The order of the long tests for `--search` and `--long --hours N`.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { type Job, longTasks } from "./jobs.ts";
import type { Result } from "./record.ts";

/**
 * Orders the jobs: first those that have failed or never run, and then those with the oldest pass. The seed
 * shuffles the jobs without a pass, so that fresh machines do not all begin with the same job. Among jobs
 * that have never run, the long tasks come last, because each can take hours.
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

/**
 * Whether a job fits into the remaining time. The duration of a job that has not passed here is unknown, so
 * it starts if any time is left.
 */
export const fits = (result: Result | undefined, secondsLeft: number): boolean =>
  secondsLeft > (result?.passed ? result.seconds : 0);
