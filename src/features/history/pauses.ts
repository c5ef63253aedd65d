/**
 * Decides whether the time between two checks is an ordinary pause, or a time in which Quorate did not check.
 *
 * For cron or a timer, a check is expected within 1.5 times the usual pause between runs, and at least every 90
 * minutes.
 *
 * @module
 */
import type { LastCheck } from "./record.ts";

/**
 * The tolerance for a late check. Checking hosts that do not answer can take this long, and so can a step during which
 * no checks run.
 */
const SLACK_MS = 60_000;
/** The shortest pause that is assumed between two runs, because the default timer runs every minute. */
const SHORTEST_MS = 60_000;
/** The longest pause that counts as ordinary. Any longer gap between runs is shown as unchecked. */
const LONGEST_MS = 3_600_000;
/** `watch` needs this long to start, or to read its config again. */
const RESTART_MS = 5_000;

interface Watch {
  readonly intervalMs: number;
  readonly sinceMs: number;
}

export function wasUnchecked({ checkedMs, dueMs }: LastCheck, nowMs: number, watch?: Watch): boolean {
  if (checkedMs === undefined || dueMs === undefined) return true;
  return nowMs > dueMs || (watch !== undefined && watch.sinceMs > checkedMs + watch.intervalMs + RESTART_MS);
}

/**
 * Updates when the next check is due. `watch` reports its own interval. For a timer, however it was installed, the
 * interval is the median of the last three pauses.
 */
export function afterCheck(last: LastCheck, nowMs: number, isFirstOfRun: boolean, watch?: Watch): LastCheck {
  const before = last.pausesMs ?? [];
  const pausesMs = isFirstOfRun && last.checkedMs !== undefined
    ? [...before, nowMs - last.checkedMs].slice(-3)
    : before;
  const usualMs = pausesMs.toSorted((a, b) => b - a)[1] ?? 0;
  const allowedMs = watch?.intervalMs ?? 1.5 * Math.min(Math.max(usualMs, SHORTEST_MS), LONGEST_MS);
  return { checkedMs: nowMs, dueMs: nowMs + allowedMs + SLACK_MS, pausesMs };
}
