/**
 * Checks the retries of changes that keep failing, with a count that is independent of Quorate's. A change
 * may be retried forever, but only rarely, only after it was reported to an operator, and without lowering
 * the fault tolerance.
 */
import type { Change } from "../../src/model/runs/change.ts";
import { tryKey } from "../../src/model/runs/change_key.ts";
import { needsOperator, type Refusal } from "../../src/model/problems/refusal.ts";

const LEAST_PAUSE_MS = 600_000;

interface Failures {
  readonly count: number;
  readonly lastMs: number;
  readonly isReported: boolean;
}

export class Retries {
  readonly #failures = new Map<string, Failures>();

  /** A change counts as persistently failing after `limit` failures. */
  constructor(readonly limit: number) {}

  /**
   * Counts a failed attempt, and returns a description if the attempt was not allowed. `spent` is by how much
   * it lowered the fault tolerance at worst.
   */
  failed(change: Change, wallMs: number, spent: number): string | undefined {
    const key = tryKey(change);
    const { count = 0, lastMs = 0, isReported = false } = this.#failures.get(key) ?? {};
    this.#failures.set(key, { count: count + 1, lastMs: wallMs, isReported });
    if (count < this.limit) return undefined;
    if (wallMs - lastMs < LEAST_PAUSE_MS) return `${key} keeps failing, and is retried at once`;
    if (!isReported) return `${key} keeps failing, and is not reported`;
    return spent > 0 ? `${key} keeps failing, and each try lowers the margin` : undefined;
  }

  /** Notes the refusals with which a run has ended. */
  report(refusals: readonly Refusal[]): void {
    for (const { reason } of refusals.filter(needsOperator)) {
      if (reason?.kind !== "triedInVain") continue;
      const failures = this.#failures.get(reason.change);
      if (failures !== undefined) this.#failures.set(reason.change, { ...failures, isReported: true });
    }
  }
}
