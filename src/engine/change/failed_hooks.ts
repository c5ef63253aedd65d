/**
 * Repeats or dismisses failed hooks at an operator's request. They run after the loop of `apply`, so that they delay no repair.
 *
 * @module
 */
import { awaitsItsChange, hookText, isBackInService, isObsolete } from "../../model/runs/failed_hook.ts";
import type { HookCall } from "../../model/runs/hook_call.ts";
import { stepContext } from "../../model/facts/observation.ts";
import { hookChange } from "../../plan/hook_steps.ts";
import { stepsFor } from "../../plan/requests.ts";
import { NOT_ACCEPTED } from "../../classify/assessment/accepted_cluster.ts";
import { declaredEffects } from "./one_change.ts";
import type { Ending } from "../run_end.ts";
import type { RunState } from "../run_state.ts";
import { runChange } from "../steps/change.ts";
import { storedHooks, storeHook, storeHooks } from "../steps/hook_results.ts";
import { failureText } from "../steps/runner.ts";

/** Forgets the failed hooks. Call it before the loop, so that it dismisses no failure that the operator has not seen. */
export async function dismissHooks(state: RunState): Promise<void> {
  const hooks = storedHooks(state);
  if (!await storeHooks(state, [])) return;
  if (hooks.length === 0) state.emit({ event: "warned", text: "no failed hook is recorded" });
  for (const hook of hooks) {
    state.emit({ event: "warned", text: `dismissed the hook ${hookText(hook)}: ${hook.why}` });
  }
}

/** Runs the failed hooks again, and returns the final result of the run. `ending` is the result of the run's loop. */
export async function retryHooks(state: RunState, ending: Ending): Promise<Ending> {
  const hooks = storedHooks(state).filter((hook) => !awaitsItsChange(hook, state.view.newest));
  if (hooks.length === 0) return ending;
  if (!["steady", "converged", "refused"].includes(ending.outcome)) return ending;
  let earlyEnd: Ending | undefined;
  // One hook that still fails must not hold up those of other nodes.
  for (const hook of hooks) {
    const end = await retryHook(state, hook);
    earlyEnd ??= end;
  }
  const hasConverged = ending.outcome === "steady" && state.changed > 0;
  return earlyEnd ?? (hasConverged ? { outcome: "converged" } : ending);
}

/**
 * Runs one failed hook again, with the steps of the current playbook, which may contain the fix. Returns the end of the
 * run if the hook does not succeed.
 */
async function retryHook(state: RunState, call: HookCall): Promise<Ending | undefined> {
  const { service, target } = state.run;
  const name = hookText(call);
  if (state.end.isDue()) return state.end.interrupted();
  const locked = await state.lock(await state.view.see("all"));
  if (typeof locked !== "string") return locked;
  const seen = await state.view.see("all");
  if (seen.state !== "held") return { outcome: "unfinished", why: `the hook ${name} needs a quorum` };
  // Keep the hook's entry, because it may belong to the cluster that Quorate does accept.
  if (!state.accepts(seen)) {
    state.emit({ event: "warned", text: `the hook ${name} is not repeated, because ${NOT_ACCEPTED}` });
    return undefined;
  }

  // The member is not back in service. Keep the hook's entry, so that a later run enables the member.
  if (call.hook === "afterStart" && !isBackInService(call.node, seen)) return undefined;

  const context = stepContext(target, seen);
  const change = hookChange({ service, target, context }, call);
  const steps = change === undefined || isObsolete(call, seen)
    ? []
    : stepsFor(service, target, change, context);
  if (change === undefined || steps.length === 0) {
    state.emit({ event: "warned", text: `the hook ${name} no longer applies, so it is not repeated` });
    await storeHook(state, call, undefined);
    return undefined;
  }
  const declared = declaredEffects(state, change, steps);
  state.sideEffects.add("hook");
  const end = await runChange(
    { ...state.execution, declared },
    { case: "task", subject: `hook ${name}` },
    steps,
  );
  switch (end.kind) {
    case "done": {
      // An optional step may have failed again.
      const remaining = storedHooks(state).find((hook) => hookText(hook) === name);
      if (remaining !== undefined) return { outcome: "failed", why: `the hook ${name}: ${remaining.why}` };
      state.changed++;
      return undefined;
    }
    case "failed":
      return { outcome: "failed", why: failureText(end.failure) };
    case "refused":
      return await state.end.refused([end.refusal]);
    case "yielded":
      return state.end.yielded(end.holder);
    default:
      return { outcome: "unfinished", why: end.why ?? `the hook ${name} was interrupted` };
  }
}
