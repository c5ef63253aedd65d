/**
 * Keeps the record of the members that await their hook `afterStart`. The entry is written before `beforeStop` begins, so it
 * also survives a run that is killed.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { isBackInService } from "../../model/runs/failed_hook.ts";
import type { HookCall } from "../../model/runs/hook_call.ts";
import { stepContext } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { hookSteps } from "../../plan/hook_steps.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { hasSucceeded, resultText, storedHooks, storeHook } from "./hook_results.ts";
import type { Execution, StepCheckResult, StepEnd } from "./step_context.ts";

export class DrainRecord {
  /** The nodes for which a step of the current `afterStart` has not succeeded. */
  readonly #incomplete = new Set<string>();

  constructor(readonly execution: Execution, readonly steps: readonly Step[]) {}

  /** Called before each step of `beforeStop` and `afterStart`. Returns why the step must not run now, if it must not. */
  async before(step: Step): Promise<StepCheckResult> {
    const { hook } = step;
    if (hook?.hook === "afterStart") return await this.#beforeEnabling(hook.node);
    if (hook?.hook !== "beforeStop") return undefined;
    this.#incomplete.delete(hook.node);
    const refusal = this.#otherIsDrained(step, hook.node) ?? await this.#recordDrain(step, hook.node);
    if (refusal === undefined) return undefined;
    return step.optional
      ? { kind: "skipped", why: refusal.evidence, unfinished: true }
      : { kind: "refused", refusal };
  }

  /** Records the result of a step of `afterStart`. The entry is deleted when all steps of that hook have succeeded. */
  async after(step: Step, end: StepEnd): Promise<void> {
    const { hook } = step;
    if (hook?.hook !== "afterStart" || this.#incomplete.has(hook.node)) return;
    if (!hasSucceeded(end)) {
      this.#incomplete.add(hook.node);
      await storeHook(this.execution, hook, `its step ${step.id} ${resultText(end)}`);
      return;
    }
    const next = this.steps[this.steps.indexOf(step) + 1]?.hook;
    const isLastStep = next?.hook !== hook.hook || next.node !== hook.node;
    if (isLastStep) await storeHook(this.execution, hook, undefined);
  }

  /**
   * Postpones `afterStart` while the member does not serve, because clients must not be sent to it. The hook stays in
   * the record, and runs later.
   */
  async #beforeEnabling(node: string): Promise<StepCheckResult> {
    const { view } = this.execution;
    view.invalidate();
    if (isBackInService(node, await view.see("all"))) return undefined;
    return {
      kind: "skipped",
      why: `${node} is not back in service yet`,
      unfinished: true,
      isPostponed: true,
    };
  }

  /**
   * Refuses to drain a member while another one is still drained. Otherwise, if `afterStart` kept failing, a rolling
   * restart would drain every member.
   */
  #otherIsDrained({ id }: Step, node: string): Refusal | undefined {
    const { run: { target }, view: { newest: seen } } = this.execution;
    // Clients lose nothing if a member that does not serve is drained.
    if (!isBackInService(node, seen)) return undefined;
    const other = storedHooks(this.execution).find((entry) =>
      entry.hook === "afterStart" && entry.node !== node && isBackInService(entry.node, seen) &&
      target.desired.some(({ name }) => name === entry.node)
    );
    return other && {
      rule: "playbook",
      evidence: `Quorate does not drain ${node}, because ${other.node} may still be drained`,
      unblock: advise({
        fix: `the hook afterStart for ${other.node}`,
        which: `each run repeats: ${other.why}`,
      }),
      reason: { kind: "stepForbids", step: id },
    };
  }

  /**
   * Records that the member is about to be drained. Returns a refusal if that cannot be written, because no later run
   * would then enable the member.
   */
  async #recordDrain({ id }: Step, node: string): Promise<Refusal | undefined> {
    const { run: { service, target }, view } = this.execution;
    const call: HookCall = { hook: "afterStart", node };
    const context = stepContext(target, view.newest);
    if (hookSteps({ service, target, context }, call).length === 0) return undefined;
    if (await storeHook(this.execution, call, "it has not run since beforeStop")) return undefined;
    return {
      rule: "playbook",
      evidence: `Quorate does not drain ${node}, because it cannot record that in its state directory`,
      unblock: advise({ make: ["the state directory", "writable"] }),
      reason: { kind: "stepForbids", step: id },
    };
  }
}
