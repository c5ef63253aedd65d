/**
 * Counts the voters that were removed within `policy.removalWindow`, over all runs (S9).
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import {
  memberById,
  type Memory,
  type Observation,
  type Policy,
  type Removals,
  voters,
} from "../model/observation.ts";
import { inWindow } from "../rules/s09_removal_limit.ts";
import type { ChangeEnd } from "./steps/runner.ts";

export class RemovalWindow {
  removals: Removals | undefined;
  /** True once this run has removed a voter. The limit then applies to the rest of the run, however long it takes. */
  hasRemoved = false;

  /** `sinceMs` is the wall-clock time at which the window began. */
  constructor(readonly policy: Policy, private sinceMs: number) {}

  /** Continues the count of an earlier run while its window lasts. */
  open(seen: Observation, memory: Memory, wallMs: number): void {
    if (seen.state !== "held" || this.hasRemoved) return;
    const earlier = inWindow(memory, this.policy, wallMs);
    if (earlier !== undefined) {
      this.removals = earlier;
      this.sinceMs = earlier.sinceMs;
      return;
    }
    if (this.removals?.done === 0) return;
    // The earlier run's window has ended during this run, so the new one begins now.
    if (this.removals !== undefined) this.sinceMs = wallMs;
    this.removals = { done: 0, votersAtStart: voters(seen).length };
  }

  /**
   * Counts the removed voters that have not been replaced, and returns the new memory. Removing a learner does not
   * count.
   */
  count(change: Change, before: Observation, end: ChangeEnd, memory: Memory): Memory {
    if (this.removals === undefined || (end.kind === "done" && change.case !== "remove")) return memory;
    const votes = end.removed.filter((id) => memberById(before, id)?.role === "voter").length;
    if (votes === 0) return memory;
    this.hasRemoved = true;
    this.removals = { ...this.removals, done: this.removals.done + votes };
    return { ...memory, removals: { ...this.removals, sinceMs: this.sinceMs } };
  }
}
