/**
 * The checks before each step of a change that the loop makes. `src/plan/additions.ts` gives their order.
 *
 * @module
 */
import type { Refusal } from "../../model/problems/refusal.ts";
import { joinersOf, needsNetwork, stopsVoter } from "../../rules/quorum/s28_network.ts";
import { checkNetwork } from "../probes/data_and_network_checks.ts";
import { afterOwnSteps, lackingFor } from "../probes/join_needs.ts";
import { checksNetworkLate, type NextChange } from "../decision/inspections.ts";
import type { JoinChecks } from "./join_checks.ts";
import { publishingFirst } from "./publish.ts";
import type { RunState } from "../run_state.ts";
import type { Reuse } from "./snapshot_reuse.ts";
import type { StepCheck, StepChecks } from "../steps/step_context.ts";

/** `reused` is an existing snapshot that replaces the change's own. */
export function stepChecksOf(
  state: RunState,
  candidate: NextChange,
  joinChecks: JoinChecks,
  reused: Reuse | undefined,
): Required<Omit<StepChecks, "drainRecord">> {
  const { run, view } = state;
  const { change, steps } = candidate;
  const publishBefore = publishingFirst(state, change);
  const firstAfterOwnSteps = afterOwnSteps(steps);
  return {
    joinChecks: (step) => joinChecks.before(step),
    snapshotReuse: (step) => reused?.steps.includes(step) ? { kind: "skipped", why: reused.why } : undefined,
    lateNetwork: lateNetworkCheck(candidate),
    lateNeeds: async (step) =>
      step === firstAfterOwnSteps
        ? refusedBy(await lackingFor(run, change, await view.see("all")))
        : undefined,
    publication: async ({ effect }) => refusedBy(await publishBefore?.(effect)),
    networkRenewal: async ({ effect }) => {
      if (effect.does === "removes" && stopsVoter(view.newest, effect)) {
        await state.inspector.renewNetwork(run, effect.member);
      }
      return undefined;
    },
  };
}

const refusedBy = (refusal: Refusal | undefined) => refusal && { kind: "refused", refusal } as const;

/** S28: the network is tested once, before the first step that needs it. Parallel lanes share the result. */
function lateNetworkCheck({ run, change, seen, steps }: NextChange): StepCheck {
  let result: ReturnType<typeof checkNetwork> | undefined;
  return async ({ effect }) => {
    if (!needsNetwork(effect) || !checksNetworkLate(change, steps)) return undefined;
    result ??= checkNetwork(run, seen, joinersOf(change), true);
    return refusedBy((await result).refusal);
  };
}
