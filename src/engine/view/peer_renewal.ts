/**
 * Keeps the peers' report that a member is dead up to date. The peers give that report only after a timeout, and it
 * would expire before the next decision of a replacement. So the next query is sent as soon as the last one has ended.
 *
 * This only fills the cache of `Checks.peers`. Every decision still gets its answer from there, with its own limit on
 * the age (S5).
 *
 * @module
 */
import type { Clock } from "../outside.ts";
import type { Checks } from "./node_checks.ts";

/**
 * Only answers that took at least this long are renewed. A faster answer is cheap to ask for again, and renewing it
 * would be a busy loop.
 */
const SLOW_MS = 1_000;
/** The renewals end when no decision has needed the answer for this long. */
const UNUSED_MS = 6_000;

interface Renewal {
  neededAt: number;
  answeredAt: number;
  /** The question that is in progress. */
  pending?: Promise<unknown>;
}

/**
 * Wraps `checks` so that slow answers of `peers` are renewed in the background. It is for a manager that may replace
 * members.
 */
export function withPeerRenewal(checks: Checks, clock: Pick<Clock, "now">): Checks {
  const renewals = new Map<string, Renewal>();

  const peers: Checks["peers"] = async (service, members, from, maxAgeMs) => {
    const key = JSON.stringify([service.name, members.map(({ id }) => id), from.map(({ name }) => name)]);
    const ask = async (ageMs: number) => {
      const startedAt = clock.now();
      const answers = await checks.peers(service, members, from, ageMs);
      const areDead = members.every(({ id }) => answers[id] === "no");
      return { answers, hasTimedOut: areDead && clock.now() - startedAt >= SLOW_MS };
    };
    const renew = async (renewal: Renewal): Promise<void> => {
      while (clock.now() - renewal.neededAt < UNUSED_MS) {
        const asked = renewal.pending = ask(0);
        if (!(await asked).hasTimedOut) return;
        renewal.answeredAt = clock.now();
      }
    };

    const known = renewals.get(key);
    if (known !== undefined) {
      known.neededAt = clock.now();
      // If the cached answer is too old, wait for the running query, which ends sooner than a new one would.
      if (clock.now() - known.answeredAt >= maxAgeMs) await known.pending;
    }
    const { answers, hasTimedOut } = await ask(maxAgeMs);
    if (hasTimedOut && !renewals.has(key)) {
      const renewal = { neededAt: clock.now(), answeredAt: clock.now() };
      renewals.set(key, renewal);
      // Ignore errors here. If the plugin throws, it will throw again when a decision needs the answer.
      void renew(renewal).catch(() => {}).finally(() => renewals.delete(key));
    }
    return answers;
  };
  return { ...checks, peers };
}
