/**
 * Counts the voters that were removed within `policy.removalWindow`, over all runs (S9). A removal may take effect
 * without a confirmation: its reply may be lost, or the run may end first. So it is stored before its steps run, and
 * counts as soon as any run sees that the member is gone.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import {
  memberById,
  type Memory,
  type Observation,
  type Policy,
  type Removals,
  voters,
} from "../../model/facts/observation.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { inWindow } from "../../rules/membership/s09_removal_limit.ts";
import type { ChangeEnd } from "../steps/runner.ts";

export class RemovalWindow {
  removals: Removals | undefined;
  /** True once this run has removed a voter. The limit then applies to the rest of the run, however long it takes. */
  hasRemoved = false;
  /** Whether `unconfirmedRemoval` in the memory is from this run. */
  #hasBegunRemoval = false;

  /** `sinceMs` is the wall-clock time at which the window began. */
  constructor(readonly policy: Policy, private sinceMs: number) {}

  /** Updates the count after a check, and returns the new memory. */
  open(seen: Observation, stored: Memory, wallMs: number): Memory {
    if (seen.state !== "held") return stored;
    const memory = this.#countUnconfirmed(seen, stored);
    if (!this.hasRemoved) this.#continueWindow(seen, memory, wallMs);
    return memory;
  }

  /** Counts the unconfirmed removal if it has taken effect. */
  #countUnconfirmed(seen: Observation, memory: Memory): Memory {
    if (memory.unconfirmedRemoval === undefined) return memory;
    const { member, ...removals } = memory.unconfirmedRemoval;
    if (memberById(seen, member) !== undefined) return memory;
    if (this.#hasBegunRemoval) {
      this.hasRemoved = true;
      this.removals = removals;
    }
    return { ...withoutUnconfirmed(memory), removals };
  }

  /** Continues the count of an earlier run while its window lasts. */
  #continueWindow(seen: Observation, memory: Memory, wallMs: number): void {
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

  /** Returns the memory to store before these steps run. Removing a learner does not count. */
  begin(steps: readonly Step[], before: Observation, memory: Memory): Memory {
    const removed = steps.flatMap(({ effect }) => effect.does === "removes" ? effect.member : []);
    const member = removed.find((id) => isVoter(before, id));
    if (this.removals === undefined || member === undefined) return memory;
    this.#hasBegunRemoval = true;
    const { done, votersAtStart } = this.removals;
    return {
      ...memory,
      unconfirmedRemoval: { member, done: done + 1, votersAtStart, sinceMs: this.sinceMs },
    };
  }

  /** Counts the voters that a change has removed and not replaced, and returns the new memory. */
  count(change: Change, before: Observation, end: ChangeEnd, stored: Memory): Memory {
    const member = stored.unconfirmedRemoval?.member;
    const isConfirmed = member !== undefined && end.removed.includes(member);
    const memory = isConfirmed ? withoutUnconfirmed(stored) : stored;
    if (this.removals === undefined || (end.kind === "done" && change.case !== "remove")) return memory;
    const votes = end.removed.filter((id) => isVoter(before, id)).length;
    if (votes === 0) return memory;
    this.hasRemoved = true;
    this.removals = { ...this.removals, done: this.removals.done + votes };
    return { ...memory, removals: { ...this.removals, sinceMs: this.sinceMs } };
  }
}

const isVoter = (seen: Observation, id: string): boolean => memberById(seen, id)?.role === "voter";

const withoutUnconfirmed = ({ unconfirmedRemoval: _, ...memory }: Memory): Memory => memory;
