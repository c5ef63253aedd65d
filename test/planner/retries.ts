/**
 * Judges the retries of changes that keep failing, with a count of its own. A change may be retried for ever, but only
 * rarely, after it was reported to an operator, and without lowering the margin.
 */
import type { Change } from "../../src/model/change.ts";
import { tryKey } from "../../src/model/change_key.ts";
import { needsOperator, type Refusal } from "../../src/model/refusal.ts";

const LEAST_PAUSE_MS = 600_000;

interface Failures {
  readonly count: number;
  readonly lastMs: number;
  readonly isReported: boolean;
}

export class Retries {
  readonly #failures = new Map<string, Failures>();

  /** `limit`: after so many failures, a change counts as one that keeps failing. */
  constructor(readonly limit: number) {}

  /** Counts a failed try, and returns what was wrong with it. `spent`: by how much it has lowered the margin at worst. */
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
