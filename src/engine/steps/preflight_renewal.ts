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

/** An older preflight is repeated. That takes half a second, and few changes are slow enough to need it. */
const MAX_AGE_MS = 5_000;

/** After a preflight the rules are checked again. If that always takes long, the last result counts, however old it is. */
const RENEWALS = 3;

export class PreflightRenewal {
  readonly #passed = new Map<string, { readonly preflight: NamedStep; readonly at: number }>();

  constructor(readonly execution: Execution) {}

  /** A step has succeeded. */
  done(named: NamedStep): void {
    const { effect } = named.step;
    const node = effect.does === "nothing" && effect.once ? undefined : preflightNodeOf(effect);
    if (node !== undefined) this.#passed.set(node, { preflight: named, at: this.#now() });
    // From then on the member itself shows whether it starts.
    if (effect.does === "registersLearner") this.#passed.delete(effect.node);
  }

  /**
   * Returns what is called right before each attempt of a step. If a preflight is too old for the step, that repeats all of
   * them, and returns the end of one that did not pass.
   */
  renewal({ does }: Effect): () => Promise<StepEnd | undefined> {
    let renewals = 0;
    let currentUntil = -Infinity;
    return async () => {
      if (does !== "removes" && does !== "registersLearner") return undefined;
      const passed = [...this.#passed.values()];
      const ageMs = Math.max(0, ...passed.map(({ at }) => this.#now() - at));
      // Another round would take as long as the last. If it ended the run, every later run would end the same way.
      const isLast = renewals === RENEWALS ||
        (renewals > 0 && this.#now() + 2 * ageMs > this.execution.deadlineAt);
      const startedAt = this.#now();
      if (ageMs <= MAX_AGE_MS || startedAt <= currentUntil || isLast) return undefined;
      renewals++;
      // Each is on another node. Repeated one after the other, they would make each other stale.
      const ends = await Promise.all(passed.map(({ preflight }) => this.#repeat(preflight)));
      // A slow round counts for as long as it took: the first tests of the next one would be as old at its end.
      currentUntil = this.#now() + (this.#now() - startedAt);
      return ends.find((end) => end?.kind === "failed") ?? ends.find((end) => end !== undefined);
    };
  }

  /** Returns how the preflight ended, unless it passed. */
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
