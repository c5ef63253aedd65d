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
import type { Execution, StepEnd } from "./step_context.ts";

/** A trial takes half a second, and few changes need longer from it to the removal. */
const PROOF_MS = 5_000;

/** After a trial all is judged anew. Where that always takes long, the last proof counts, however old it is by then. */
const RENEWALS = 3;

export class Trials {
  readonly #proofs = new Map<string, { readonly trial: Named; readonly at: number }>();

  constructor(readonly execution: Execution) {}

  /** A step has ended well. */
  done(one: Named): void {
    const { effect } = one.step;
    const node = effect.does === "nothing" && effect.once ? undefined : triedBy(effect);
    if (node !== undefined) this.#proofs.set(node, { trial: one, at: this.#now() });
    // From then on the member itself shows whether it starts.
    if (effect.does === "registersLearner") this.#proofs.delete(effect.node);
  }

  /**
   * For one step: what is called right before each try of it. If a trial is too old for the step, it repeats all trials, and
   * returns the end of one that did not pass.
   */
  renewal({ does }: Effect): () => Promise<StepEnd | undefined> {
    let renewals = 0;
    return async () => {
      if (does !== "removes" && does !== "registersLearner") return undefined;
      const proofs = [...this.#proofs.values()];
      if (proofs.every(({ at }) => this.#now() - at <= PROOF_MS) || renewals === RENEWALS) return undefined;
      renewals++;
      // Each is on another node. Repeated one after the other, they would make each other stale.
      const ends = await Promise.all(proofs.map(({ trial }) => this.#repeat(trial)));
      return ends.find((end) => end?.kind === "failed") ?? ends.find((end) => end !== undefined);
    };
  }

  /** Returns how the trial ended, unless it passed. */
  async #repeat(trial: Named): Promise<StepEnd | undefined> {
    const { action } = trial.step;
    if (!isActing(action)) return undefined;
    const end = await act(this.execution, trial.step, action, trial.name);
    if (end.kind !== "done" && end.kind !== "skipped") return end;
    this.done(trial);
    return undefined;
  }

  #now(): number {
    return this.execution.run.outside.clock.now();
  }
}
