/**
 * Limits the retries of a change across runs, with backoff, and reports a change that keeps failing. Recorded attempts
 * only delay or forbid (S4). If the clock jumped back, the wait is skipped so that it cannot be endless.
 *
 * @module
 */
import type { Case } from "../model/change.ts";
import { namedBy } from "../model/change_key.ts";
import type { Memory } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";
import { quorate, type Remedy } from "../model/remedy.ts";

/** Tries the failed changes again at once. */
export const RETRY: Remedy = quorate("apply", "--retry");

/** 0, 10 s, 20 s, 40 s … at most 10 minutes between tries of the same change. */
export const backoffMs = (tries: number): number =>
  tries === 0 ? 0 : Math.min(10_000 * 2 ** (tries - 1), 600_000);

/** After `limit` tries: 10, 20, 40, then 60 minutes. A day for work that can wait and interrupts a healthy member with each try. */
const slowMs = (kind: Case | undefined, beyond: number): number =>
  kind === "upgrade" || kind === "downgrade" || kind === "task"
    ? 86_400_000
    : Math.min(600_000 * 2 ** beyond, 3_600_000);

/** Refuses a change whose last failure is too recent. After `limit` failures, that needs an operator's attention. */
export function triedEnough(memory: Memory, key: string, limit: number, wallMs: number): Refusal | undefined {
  const tried = memory.attempts[key];
  if (tried === undefined) return undefined;
  const since = wallMs - tried.lastMs, { case: kind, subject } = namedBy(key);
  const left = (tried.count >= limit ? slowMs(kind, tried.count - limit) : backoffMs(tried.count)) - since;
  if (since < 0 || left <= 0) return undefined;
  const failed = `${kind}${kind === "task" ? "" : " of"} ${subject} failed ${
    tried.count === 1 ? "once" : `${tried.count} times`
  }`;
  if (tried.count >= limit) {
    const next = new Date(wallMs + left).toISOString().slice(0, 16).replace("T", " ");
    return {
      rule: "S8",
      evidence: failed,
      unblock:
        "see `quorate journal` and the service's log on the node, fix the cause, and run `quorate apply --retry`. " +
        `Otherwise the next try is at ${next} UTC`,
      reason: { kind: "triedInVain", change: key, tries: tried.count },
      remedies: [RETRY],
    };
  }
  return {
    rule: "S8",
    evidence: `${failed}; the next try is in ${Math.ceil(left / 1000)} s`,
    unblock: "nothing to do: a later run tries again",
    reason: { kind: "triedJustNow", change: key, tries: tried.count, waitMs: left },
    actionable: false,
  };
}
