/**
 * Limits the retries of a change across runs, with backoff, and reports a change that keeps failing. Recorded attempts
 * only delay or forbid (S4). If the clock jumped back, the wait is skipped so that it cannot be endless.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { backoffMs } from "../../model/runs/backoff.ts";
import type { Case } from "../../model/runs/change.ts";
import { namedBy } from "../../model/runs/change_key.ts";
import type { Attempts, Memory } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { quorate, type Remedy } from "../../model/advice/remedy.ts";
import { PROVISION } from "../../model/runs/request.ts";

/** The remedy that retries the failed changes at once. */
export const RETRY: Remedy = quorate("apply", "--retry");

/** The delay after the quick tries are used up: 10, 20, 40, then 60 minutes. */
function slowBackoffMs(kind: Case | undefined, triesOverLimit: number): number {
  // Upgrades, downgrades and tasks can wait, and each try interrupts a healthy member. So they are tried once a day.
  if (kind === "upgrade" || kind === "downgrade" || kind === "task") return 86_400_000;
  return Math.min(600_000 * 2 ** triesOverLimit, 3_600_000);
}

/**
 * Refuses a change whose last failure is too recent. An operator is needed after an error, or after `limit` failures of any kind.
 * `lastError`: what the member's log says now; it replaces the stored error.
 */
export function retryBackoff(
  memory: Memory,
  key: string,
  limit: number,
  wallMs: number,
  lastError?: string,
): Refusal | undefined {
  const failures = memory.attempts[key];
  if (failures === undefined) return undefined;
  const elapsedMs = wallMs - failures.lastMs;
  const { case: keyCase, subject, task } = namedBy(key);
  // Provisioning uses the back-off of a join, because a join depends on it.
  const kind = task === PROVISION ? "add" : keyCase;
  const delayMs = failures.count >= limit
    ? slowBackoffMs(kind, failures.count - limit)
    : backoffMs(failures.count);
  const remainingMs = delayMs - elapsedMs;
  if (elapsedMs < 0 || remainingMs <= 0) return undefined;
  const error = lastError ?? failures.error;
  if (failures.count < limit) return failedJustNow(key, { ...failures, ...error && { error } }, remainingMs);
  const node = failures.node ?? (kind === "repairCrashed" ? subject : undefined);
  const nextTry = new Date(wallMs + remainingMs).toISOString().slice(0, 16).replace("T", " ");
  return {
    rule: "S8",
    evidence: `${failedText(key, failures)}${error === undefined ? "" : `; its last error: ${error}`}`,
    unblock: advise(
      { findCause: node ?? "NODE" },
      "and",
      { see: "quorate journal" },
      "then",
      { fix: "it" },
      "and",
      { run: "quorate apply --retry" },
      "otherwise",
      { note: `the next try is at ${nextTry} UTC` },
    ),
    reason: { kind: "triedInVain", change: key, tries: failures.count },
    preconditions: [{ kind: "serviceWorks", node }],
    remedies: [RETRY],
  };
}

/** Reports the last error of a change whose next try is due. That try is likely to fail in the same way. */
export function failedBefore({ attempts }: Memory, key: string): Refusal | undefined {
  const failures = attempts[key];
  return failures?.error === undefined ? undefined : failedJustNow(key, failures, 0);
}

function failedJustNow(key: string, failures: Attempts, waitMs: number): Refusal {
  const nextTry = waitMs === 0
    ? "the next run tries again"
    : `the next try is in ${Math.ceil(waitMs / 1000)} s`;
  const evidence = `${failedText(key, failures)}; ${nextTry}`;
  const reason = { kind: "triedJustNow", change: key, tries: failures.count, waitMs } as const;
  if (failures.error === undefined) {
    return {
      rule: "S8",
      evidence,
      unblock: advise({ nothing: "a later run tries again" }),
      reason,
      actionable: false,
    };
  }
  return {
    rule: "S8",
    evidence: `${evidence}; its last error: ${failures.error}`,
    unblock: advise({ correct: "that", on: failures.node }, "and", { run: "quorate apply --retry" }),
    reason,
    preconditions: [{ kind: "serviceWorks", node: failures.node }],
    remedies: [RETRY],
  };
}

function failedText(key: string, { count }: Attempts): string {
  const { case: kind, subject } = namedBy(key);
  const change = kind === "task" ? `task ${subject}` : `${kind} of ${subject}`;
  return count === 1 ? `${change} failed once` : `${change} failed ${count} times`;
}
