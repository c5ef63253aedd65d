/**
 * Enables drained members for clients again, by running the hook `afterStart` if their own change could not run it:
 * after a maintenance, a rebuild, a failure, or a run that was interrupted.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { Happening } from "../model/event.ts";
import {
  drainedText,
  type FailedHook,
  isBackInService,
  isOverdue,
  memberOfHook,
} from "../model/failed_hook.ts";
import { type Observation, stepContext } from "../model/observation.ts";
import { hookChange, hookSteps } from "../plan/hook_steps.ts";
import { declaredEffects } from "./one_change.ts";
import type { Ending } from "./run_end.ts";
import type { RunState } from "./run_state.ts";
import { storedHooks, storeHook } from "./steps/hook_results.ts";
import { shortError } from "./steps/optional_step.ts";
import { runSteps } from "./steps/runner.ts";

export class DrainedMembers {
  /** The nodes whose hook has failed in this run. The next run tries again. */
  readonly #tried = new Set<string>();

  constructor(readonly state: RunState) {}

  /**
   * Runs the outstanding `afterStart` hooks before a change that may drain another member. Returns whether the nodes
   * have to be checked again.
   */
  async enableBefore(change: Change, seen: Observation): Promise<boolean> {
    // A hook that hangs must not delay a repair.
    if (seen.members.some(({ health, maintenance }) => health !== "healthy" && !maintenance)) return false;
    const subject = "member" in change ? change.member.node : undefined;
    return await this.#enable(this.#due(seen).filter(({ node }) => node !== subject), seen);
  }

  /**
   * At the end of a run: runs `afterStart` for the members that serve again, and warns about those that may still be
   * drained. It does not change the run's outcome.
   */
  async finish({ outcome }: Ending): Promise<void> {
    const { view, end, request, emit } = this.state;
    if (outcome === "yielded" || this.#entries().length === 0) return;
    // `--retry` repeats the hooks itself, and fails the run if a hook fails.
    if (!end.stop.aborted && request?.do !== "retry") await this.#enable(this.#due(view.newest), view.newest);
    for (const entry of this.#entries()) {
      if (this.#hasLeftForGood(entry, view.newest)) await storeHook(this.state, entry, undefined);
      if (!isOverdue(entry, view.newest)) continue;
      const text = `${drainedText(entry)}. The next run repeats the hook if ${entry.node} is healthy`;
      emit({ event: "warned", text, unplanned: true });
    }
  }

  #entries(): readonly FailedHook[] {
    if (!this.state.run.service.hooks?.includes("afterStart")) return [];
    return storedHooks(this.state).filter(({ hook }) => hook === "afterStart");
  }

  #due(seen: Observation): readonly FailedHook[] {
    const { run: { target }, request } = this.state;
    const { policy } = target;
    if (!this.state.accepts(seen)) return [];
    if (policy.readOnly !== undefined || (policy.paused && request === undefined)) return [];
    return this.#entries().filter(({ node }) => !this.#tried.has(node) && isBackInService(node, seen));
  }

  /**
   * Whether the entry can be dropped. The entry of a removed member is kept while its node is in the config, so that
   * `afterStart` runs if the node joins again.
   */
  #hasLeftForGood(entry: FailedHook, seen: Observation): boolean {
    const isInConfig = this.state.run.target.nodes.some(({ name }) => name === entry.node);
    return seen.state === "held" && !isInConfig && memberOfHook(entry, seen) === undefined;
  }

  async #enable(entries: readonly FailedHook[], seen: Observation): Promise<boolean> {
    if (entries.length === 0) return false;
    const { run, locks, view } = this.state;
    for (const { node } of entries) this.#tried.add(node);
    // Take the node locks first, because another manager may have drained the member and be about to stop it.
    if (await locks.majority(run.target, seen) !== undefined) return false;
    view.forget();
    for (const entry of entries) await this.#runHook(entry, await view.see("all"));
    const remaining = this.#entries().map(({ node }) => node);
    for (const { node } of entries) if (!remaining.includes(node)) this.#tried.delete(node);
    return true;
  }

  /**
   * Runs one `afterStart` hook. The hook is not a change, so its failure affects neither the run's outcome nor the
   * subject of its alert.
   */
  async #runHook(entry: FailedHook, seen: Observation): Promise<void> {
    const { state } = this;
    const { service, target } = state.run;
    const subject = { service, target, context: stepContext(target, seen) };
    const change = hookChange(subject, entry);
    const steps = hookSteps(subject, entry);
    if (change === undefined || steps.length === 0) return;
    const emit = (event: Happening): void =>
      state.emit(
        event.event === "stepFailed"
          ? { event: "stepSkipped", step: event.step, why: shortError(event.failure), unfinished: true }
          : event,
      );
    const declared = declaredEffects(state, change, steps);
    state.sideEffects.add("hook");
    // A member must not stay drained only because the change has used up the time of the run.
    await runSteps({ ...state.execution, emit, declared, deadlineAt: Infinity }, steps);
  }
}
