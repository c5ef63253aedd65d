/**
 * When the client addresses are published: at the end of a run, and before a healthy member leaves.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { RunState } from "../run_state.ts";

/** Publishes the members, except one that is about to leave. Only a list that a quorum confirms is published. */
export async function publish(
  state: RunState,
  seen: Observation,
  leaving?: string,
): Promise<Refusal | undefined> {
  const { outside, target } = state.run;
  if (target.policy.paused || seen.state !== "held" || seen.conflicts.length > 0) return undefined;
  if (!state.accepts(seen)) return undefined;
  const members = seen.members.filter((member) => member.id !== leaving);
  const error = await outside.publish?.(members, () => state.sideEffects.add("publish"));
  return error === undefined ? undefined : {
    rule: "config",
    evidence: `the client addresses could not be published: ${error}`,
    unblock: advise(
      { correct: "the file or command under `publish:`" },
      { note: "each run tries again" },
      ".",
      { note: "Quorate continues to repair meanwhile, but removes no healthy member" },
    ),
    reason: { kind: "notPublished" },
  };
}

/** Returns a check to run before each step of a change. It publishes the new address list before a healthy member stops. */
export function publishingFirst(
  state: RunState,
  change: Change,
): ((effect: Effect) => Promise<Refusal | undefined>) | undefined {
  if (state.run.outside.publish === undefined || (change.case !== "remove" && change.case !== "replace")) {
    return undefined;
  }
  const { id, node, health, role } = change.member;
  if (health !== "healthy" || role !== "voter") return undefined;
  return async (effect) =>
    (effect.does === "removes" && effect.member === id) || (effect.does === "fences" && effect.node === node)
      ? await publish(state, await state.view.see("all"), id)
      : undefined;
}
