/**
 * Limits the retries of a change across runs, with backoff, and reports a change that keeps failing. Recorded attempts
 * only delay or forbid (S4). If the clock jumped back, the wait is skipped so that it cannot be endless.
 *
 * @module
 */
import type { Memory } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";

/** `repairCrashed:n2` for a person. */
const named = (key: string): string => key.replace(":", key.startsWith("task:") ? " " : " of ");

/**
 * After a failed upgrade or downgrade the member is healthy with its former program, so its health does not end the wait. Only a
 * person can tell whether a member that does not start has wrong settings, say, or data that it cannot use.
 */
const whenAgain = (key: string): string =>
  key.startsWith("repairCrashed:")
    ? "fix the reported errors, and start the service on that node by hand"
    : /^(up|down)grade:/.test(key)
    ? "Quorate tries again once `version:` names another version, or after one `quorate apply` without `version:`"
    : `Quorate tries again ${
      key.startsWith("task:") ? "after a day" : "once the member has been healthy"
    }, or when you delete "${key}" from memory/SERVICE.json in the state directory`;

/** 0, 10 s, 20 s, 40 s … at most 10 minutes between tries of the same change. */
export const backoffMs = (tries: number): number =>
  tries === 0 ? 0 : Math.min(10_000 * 2 ** (tries - 1), 600_000);

/** Refuses a change that has been tried too often, or too short a time ago. */
export function triedEnough(memory: Memory, key: string, limit: number, wallMs: number): Refusal | undefined {
  const tried = memory.attempts[key];
  if (tried === undefined) return undefined;
  if (tried.count >= limit) {
    return {
      rule: "S8",
      evidence: `${named(key)} failed ${tried.count === 1 ? "once" : `${tried.count} times`}`,
      unblock: `see \`quorate journal\` and the service's log on the node; ${whenAgain(key)}`,
      reason: { kind: "triedInVain", change: key, tries: tried.count },
    };
  }
  const since = wallMs - tried.lastMs;
  const left = backoffMs(tried.count) - since;
  if (since < 0 || left <= 0) return undefined;
  return {
    rule: "S8",
    evidence:
      `${named(key)} failed ${tried.count === 1 ? "once" : `${tried.count} times`}; the next try is in ` +
      `${Math.ceil(left / 1000)} s`,
    unblock: "nothing to do: a later run tries again",
    reason: { kind: "triedJustNow", change: key, tries: tried.count, waitMs: left },
    actionable: false,
  };
}
