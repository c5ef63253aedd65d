/**
 * S12: tracks the nodes that passed their preflight in this change. A long snapshot or an unresponsive host can delay the
 * membership change that depends on it. So a stale preflight is repeated right before that change, after all waits.
 *
 * @module
 */
import { type Effect, triedBy } from "../../playbook/dsl/effect.ts";
import { isActing } from "../../playbook/dsl/step.ts";
import { act } from "./command_step.ts";
import type { Named } from "./parallel_lanes.ts";
import type { Scene, StepEnd } from "./step_context.ts";

/** A trial takes half a second, and few changes need longer from it to the removal. */
const PROOF_MS = 5_000;

/** After a trial all is judged anew. Where that always takes long, the last proof counts, however old it is by then. */
const RENEWALS = 3;

export class Trials {
  readonly #proofs = new Map<string, { readonly trial: Named; readonly at: number }>();

  constructor(readonly scene: Scene) {}

  /** A step has ended well. */
  done(one: Named): void {
    const { effect } = one.step;
    const node = triedBy(effect);
    if (node !== undefined) this.#proofs.set(node, { trial: one, at: this.#now() });
    // From then on the member itself shows whether it starts.
    if (effect.does === "registersLearner") this.#proofs.delete(effect.node);
  }

  /**
   * For one step: what is called right before each try of it. It repeats the trials that are too old for the step, and says how
   * one ended that proves nothing any more.
   */
  renewal({ does }: Effect): () => Promise<StepEnd | undefined> {
    let renewals = 0;
    return async () => {
      if (does !== "removes" && does !== "registersLearner") return undefined;
      const old = [...this.#proofs.values()].filter(({ at }) => this.#now() - at > PROOF_MS);
      if (old.length === 0 || renewals === RENEWALS) return undefined;
      renewals++;
      for (const { trial } of old) {
        const { action } = trial.step;
        if (!isActing(action)) continue;
        const end = await act(this.scene, trial.step, action, trial.name);
        if (end.kind !== "done" && end.kind !== "skipped") return end;
        this.done(trial);
      }
      return undefined;
    };
  }

  #now(): number {
    return this.scene.run.outside.clock.now();
  }
}
