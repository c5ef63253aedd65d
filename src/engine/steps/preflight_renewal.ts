/**
 * S12: tracks the nodes that passed their preflight in this change. A long snapshot or an unresponsive host can delay the
 * membership change that depends on it. So a stale preflight is repeated right before that change, after all waits.
 *
 * @module
 */
import { type Effect, preflightNodeOf } from "../../playbook/dsl/effect.ts";
import { isActing } from "../../playbook/dsl/step.ts";
import { runCommandStep } from "./command_step.ts";
import type { NamedStep } from "./parallel_lanes.ts";
import type { Execution, StepEnd } from "./step_context.ts";

/** A preflight older than this is repeated. That takes half a second, and few changes are slow enough to need it. */
const MAX_AGE_MS = 5_000;

/**
 * The maximum number of repeats. The rules are checked again after each preflight, and if that is always slow, the last
 * result counts regardless of its age.
 */
const RENEWALS = 3;

export class PreflightRenewal {
  readonly #passed = new Map<string, { readonly preflight: NamedStep; readonly at: number }>();

  constructor(readonly execution: Execution) {}

  /** Records a step that has succeeded, if it is a preflight. */
  done(named: NamedStep): void {
    const { effect } = named.step;
    const node = effect.does === "nothing" && effect.once ? undefined : preflightNodeOf(effect);
    if (node !== undefined) this.#passed.set(node, { preflight: named, at: this.#now() });
    // Once the learner is registered, its real start shows whether the service works, so the preflight is no longer
    // renewed.
    if (effect.does === "registersLearner") this.#passed.delete(effect.node);
  }

  /**
   * Returns a function to call right before each attempt of a step. If any preflight is too old, that function repeats
   * all preflights, and returns the result of one that did not pass.
   */
  renewal({ does }: Effect): () => Promise<StepEnd | undefined> {
    let renewals = 0;
    let currentUntil = -Infinity;
    return async () => {
      if (does !== "removes" && does !== "registersLearner") return undefined;
      const passed = [...this.#passed.values()];
      const ageMs = Math.max(0, ...passed.map(({ at }) => this.#now() - at));
      // Stop renewing if another round, as slow as the last, would pass the deadline. Every later run would end the
      // same way.
      const isLast = renewals === RENEWALS ||
        (renewals > 0 && this.#now() + 2 * ageMs > this.execution.deadlineAt);
      const startedAt = this.#now();
      if (ageMs <= MAX_AGE_MS || startedAt <= currentUntil || isLast) return undefined;
      renewals++;
      // The preflights are on different nodes, so repeat them in parallel. In sequence, they would make each other
      // stale.
      const ends = await Promise.all(passed.map(({ preflight }) => this.#repeat(preflight)));
      // A slow round stays valid for as long as it took, because the first results of another round would be just as
      // old by its end.
      currentUntil = this.#now() + (this.#now() - startedAt);
      return ends.find((end) => end?.kind === "failed") ?? ends.find((end) => end !== undefined);
    };
  }

  /** Repeats one preflight. Returns its result, or undefined if it passed. */
  async #repeat(preflight: NamedStep): Promise<StepEnd | undefined> {
    const { action } = preflight.step;
    if (!isActing(action)) return undefined;
    const end = await runCommandStep(this.execution, preflight.step, action, preflight.name);
    if (end.kind !== "done" && end.kind !== "skipped") return end;
    this.done(preflight);
    return undefined;
  }

  #now(): number {
    return this.execution.run.outside.clock.now();
  }
}
