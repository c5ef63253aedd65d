/**
 * Repeats `afterStart`, `afterJoin` and `afterLeave` if their own change could not finish them: after a maintenance, a
 * rebuild, a failure, or a run that was interrupted.
 *
 * These hooks describe a state: that a member serves, or that it has left. Each repetition checks that state again
 * under the node locks, because another manager may be about to stop the member. `afterChange` describes an event,
 * which no check can confirm, so only an operator repeats it. The record is written before the hook is due, because
 * SIGKILL leaves no time for it afterwards.
 *
 * `afterJoin` and `afterLeave` resume at their unfinished steps, so that a load balancer that is down causes no second
 * chat message. A hook that interrupts a member, or has had an undeclared effect, is left to an operator, because the
 * rules that limit changes would not limit a repetition. So is a recorded failure that does not say which steps have
 * succeeded.
 *
 * @module
 */
import { backoffMs } from "../../model/runs/backoff.ts";
import type { Change } from "../../model/runs/change.ts";
import type { Happening } from "../../model/runs/event.ts";
import {
  type FailedHook,
  hookText,
  isOverdue,
  isRepeated,
  isTrueNow,
  memberOfHook,
  outstandingText,
} from "../../model/runs/failed_hook.ts";
import { type Observation, stepContext } from "../../model/facts/observation.ts";
import { hookChange, hookSteps } from "../../plan/hook_steps.ts";
import { declaredEffects } from "./one_change.ts";
import type { Ending } from "../run_end.ts";
import type { RunState } from "../run_state.ts";
import { mayRepeat, storedHooks, storeHook } from "../steps/hook_results.ts";
import { shortError } from "../steps/optional_step.ts";
import { runSteps } from "../steps/runner.ts";

export class RepeatedHooks {
  /** The hooks that have failed again in this run. The next run tries again. */
  readonly #tried = new Set<string>();
  /** The entries that earlier runs have left, as JSON. */
  readonly #inherited: ReadonlySet<string>;

  constructor(readonly state: RunState) {
    this.#inherited = new Set(this.#entries().map((entry) => JSON.stringify(entry)));
  }

  /**
   * Enables members for clients before a change that may drain another member. Returns whether the nodes have to be
   * checked again.
   */
  async runBefore(change: Change, seen: Observation): Promise<boolean> {
    // A hook that hangs must not delay a repair.
    if (seen.members.some(({ health, maintenance }) => health !== "healthy" && !maintenance)) return false;
    const subject = "member" in change ? change.member.node : undefined;
    // `afterLeave` waits for the end of the run, because the node of the removed member may not be fenced yet.
    return await this.#repeat(
      this.#due(seen).filter(({ hook, node }) => hook !== "afterLeave" && node !== subject),
      seen,
    );
  }

  /**
   * At the end of a run: repeats the hooks that are due, and warns about the members that may still be drained. It does
   * not change the run's outcome.
   */
  async finish({ outcome }: Ending): Promise<void> {
    const { view, end, request, emit } = this.state;
    if (outcome === "yielded" || this.#entries().length === 0) return;
    // `--retry` repeats the hooks itself, and fails the run if a hook fails.
    if (!end.stop.aborted && request?.do !== "retry") await this.#repeat(this.#due(view.newest), view.newest);
    for (const entry of this.#entries()) {
      if (this.#isOver(entry, view.newest)) await storeHook(this.state, entry, undefined);
      const isNews = entry.hook === "afterStart" || this.#tried.has(hookText(entry));
      if (!isNews || !isOverdue(entry, view.newest)) continue;
      emit({
        event: "warned",
        text: `${outstandingText(entry)}. Later runs repeat the hook`,
        unplanned: true,
      });
    }
  }

  #entries(): readonly FailedHook[] {
    const { hooks = [] } = this.state.run.service;
    if (hooks.length === 0) return [];
    return storedHooks(this.state).filter((entry) => isRepeated(entry) && hooks.includes(entry.hook));
  }

  #due(seen: Observation): readonly FailedHook[] {
    return this.#entries().filter((entry) =>
      !this.#tried.has(hookText(entry)) && this.#isPermitted(entry, seen) && !this.#backsOff(entry)
    );
  }

  #isPermitted(entry: FailedHook, seen: Observation): boolean {
    const { run: { target: { policy } }, request } = this.state;
    // An operator's command enables the members that it has drained, also during a pause.
    const isRequested = request !== undefined && entry.hook === "afterStart";
    if (policy.readOnly !== undefined || (policy.paused && !isRequested)) return false;
    return this.state.accepts(seen) && isTrueNow(entry, seen);
  }

  /** The first repetition is in the next run. `afterStart` never waits, because a drained member blocks planned work. */
  #backsOff(entry: FailedHook): boolean {
    if (entry.repeat === undefined) return false;
    if (!this.#inherited.has(JSON.stringify(entry))) return true;
    const elapsedMs = this.state.run.outside.clock.wall() - entry.atMs;
    // If the clock was set back, the wait is skipped, so that it cannot be endless.
    return elapsedMs >= 0 && elapsedMs < backoffMs(Math.max(0, entry.repeat.tries - 1));
  }

  /**
   * Whether the entry can be dropped. `afterStart` and `afterJoin` are kept while their node is in the config, because it
   * may still join.
   */
  #isOver(entry: FailedHook, seen: Observation): boolean {
    if (seen.state !== "held" || !this.state.accepts(seen)) return false;
    const isMember = memberOfHook(entry, seen) !== undefined;
    if (entry.hook === "afterLeave") return isMember;
    return !isMember && this.state.run.target.nodes.every(({ name }) => name !== entry.node);
  }

  async #repeat(entries: readonly FailedHook[], seen: Observation): Promise<boolean> {
    if (entries.length === 0) return false;
    const { run, locks, view } = this.state;
    const names = entries.map(hookText);
    for (const name of names) this.#tried.add(name);
    // Take the node locks first, because another manager may have drained the member and be about to stop it.
    if (await locks.majority(run.target, seen) !== undefined) return false;
    view.forget();
    // As in a replacement, the new member gets clients before the old one is taken away from them.
    const inOrder = entries.toSorted((a, b) =>
      Number(a.hook === "afterLeave") - Number(b.hook === "afterLeave")
    );
    for (const entry of inOrder) await this.#runHook(entry, await view.see("all"));
    const remaining = this.#entries().map(hookText);
    for (const name of names) if (!remaining.includes(name)) this.#tried.delete(name);
    return true;
  }

  /**
   * Runs the unfinished steps of one hook. The hook is not a change, so its failure affects neither the run's outcome nor
   * the subject of its alert.
   */
  async #runHook(entry: FailedHook, seen: Observation): Promise<void> {
    const { state } = this;
    const { service, target } = state.run;
    const subject = { service, target, context: stepContext(target, seen) };
    const change = hookChange(subject, entry);
    if (change === undefined || !this.#isPermitted(entry, seen)) return;
    const steps = hookSteps(subject, entry).filter(({ id }) => !entry.repeat?.done.includes(id));
    if (steps.length === 0) {
      if (entry.repeat !== undefined) await storeHook(state, entry, undefined);
      return;
    }
    // The playbook has changed since the entry was written, so leave the hook to an operator.
    if (entry.repeat !== undefined && !mayRepeat(entry, steps)) {
      await storeHook(state, entry, entry.why);
      return;
    }
    const emit = (event: Happening): void =>
      state.emit(
        event.event === "stepFailed"
          ? { event: "stepSkipped", step: event.step, why: shortError(event.failure), unfinished: true }
          : event,
      );
    if (entry.repeat?.tries === 0) {
      emit({
        event: "warned",
        text: `an earlier run has left the hook ${hookText(entry)} to this run`,
        unplanned: true,
      });
    }
    const declared = declaredEffects(state, change, steps);
    state.sideEffects.add("hook");
    // A member must not stay drained only because the change has used up the time of the run.
    await runSteps({ ...state.execution, emit, declared, deadlineAt: Infinity }, steps);
  }
}
