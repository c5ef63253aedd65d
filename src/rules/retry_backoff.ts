/**
 * Limits the retries of a change across runs, with backoff, and reports a change that keeps failing. Recorded attempts
 * only delay or forbid (S4). If the clock jumped back, the wait is skipped so that it cannot be endless.
 *
 * @module
 */
import { backoffMs } from "../model/backoff.ts";
import type { Case } from "../model/change.ts";
import { namedBy } from "../model/change_key.ts";
import { findCause } from "../model/diagnosis.ts";
import type { Attempts, Memory } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { quorate, type Remedy } from "../model/remedy.ts";
import { PROVISION } from "../model/request.ts";

/** Tries the failed changes again at once. */
export const RETRY: Remedy = quorate("apply", "--retry");

/** After `limit` tries: 10, 20, 40, then 60 minutes. A day for work that can wait and interrupts a healthy member with each try. */
const slowMs = (kind: Case | undefined, beyond: number): number =>
  kind === "upgrade" || kind === "downgrade" || kind === "task"
    ? 86_400_000
    : Math.min(600_000 * 2 ** beyond, 3_600_000);

/**
 * Refuses a change whose last failure is too recent. An operator is needed after an error, or after `limit` failures of any kind.
 * `lastError`: what the member's log says now; it replaces the stored error.
 */
export function triedEnough(
  memory: Memory,
  key: string,
  limit: number,
  wallMs: number,
  lastError?: string,
): Refusal | undefined {
  const tried = memory.attempts[key];
  if (tried === undefined) return undefined;
  const since = wallMs - tried.lastMs, { case: named, subject, task } = namedBy(key);
  // A join waits for its provisioning.
  const kind = task === PROVISION ? "add" : named;
  const left = (tried.count >= limit ? slowMs(kind, tried.count - limit) : backoffMs(tried.count)) - since;
  if (since < 0 || left <= 0) return undefined;
  const error = lastError ?? tried.error;
  if (tried.count < limit) return failedJustNow(key, { ...tried, ...error && { error } }, left);
  const node = tried.node ?? (kind === "repairCrashed" ? subject : undefined);
  const next = new Date(wallMs + left).toISOString().slice(0, 16).replace("T", " ");
  return {
    rule: "S8",
    evidence: `${failedText(key, tried)}${error === undefined ? "" : `; its last error: ${error}`}`,
    unblock:
      `${findCause(node ?? "NODE")} and \`quorate journal\`, fix it, and run \`quorate apply --retry\`. ` +
      `Otherwise the next try is at ${next} UTC`,
    reason: { kind: "triedInVain", change: key, tries: tried.count },
    preconditions: [{ kind: "serviceWorks", node }],
    remedies: [RETRY],
  };
}

/** The error with which a change has failed last. The next try is due, but is not likely to succeed. */
export function failedBefore({ attempts }: Memory, key: string): Refusal | undefined {
  const tried = attempts[key];
  return tried?.error === undefined ? undefined : failedJustNow(key, tried, 0);
}

function failedJustNow(key: string, tried: Attempts, waitMs: number): Refusal {
  const next = waitMs === 0 ? "the next run tries again" : `the next try is in ${Math.ceil(waitMs / 1000)} s`;
  const evidence = `${failedText(key, tried)}; ${next}`;
  const reason = { kind: "triedJustNow", change: key, tries: tried.count, waitMs } as const;
  if (tried.error === undefined) {
    return {
      rule: "S8",
      evidence,
      unblock: "nothing to do: a later run tries again",
      reason,
      actionable: false,
    };
  }
  return {
    rule: "S8",
    evidence: `${evidence}; its last error: ${tried.error}`,
    unblock: `correct that${
      tried.node === undefined ? "" : ` on ${tried.node}`
    }, then run \`quorate apply --retry\``,
    reason,
    preconditions: [{ kind: "serviceWorks", node: tried.node }],
    remedies: [RETRY],
  };
}

function failedText(key: string, { count }: Attempts): string {
  const { case: kind, subject } = namedBy(key);
  return `${kind}${kind === "task" ? "" : " of"} ${subject} failed ${
    count === 1 ? "once" : `${count} times`
  }`;
}

export { backoffMs } from "../model/backoff.ts";
