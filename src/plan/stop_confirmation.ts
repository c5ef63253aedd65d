/**
 * Starts a member again if the cluster cannot write after its planned stop. The rules allow a stop by what the other members
 * have shown so far; only a write after the stop proves that they can do without the member. If the plugin tests no write, a
 * healthy majority counts as that proof.
 *
 * @module
 */
import { memberOn, voters } from "../model/observation.ts";
import { PLANNED_ELECTION_MS } from "../observe/election_limits.ts";
import { sh } from "../playbook/dsl/command.ts";
import { majorityWorks, not, probeText, running } from "../playbook/dsl/probe.ts";
import { type Step, step, wait } from "../playbook/dsl/step.ts";
import { isOutageAccepted } from "../rules/accepted_risks.ts";
import type { ChangeToPlan } from "./change_to_plan.ts";

/** The wait comes right after the stop, so the operator's own steps and the maintenance begin only after it. */
export function withStopConfirmation(
  steps: readonly Step[],
  { service, change, context }: ChangeToPlan,
): readonly Step[] {
  if (change.case !== "task" || change.requested?.do !== "stop") return steps;
  const { node } = change;
  const { seen } = context;
  const member = memberOn(seen, node.name);
  const at = steps.findLastIndex(({ effect }) => effect.does === "pauses" && effect.node === node.name);
  const stop = steps[at];
  // The stop of one voter of two, or of the only one, ends the writes by design.
  const endsWrites = voters(seen).length <= seen.quorum.needed || isOutageAccepted(seen, node.name);
  if (stop === undefined || member?.role !== "voter" || endsWrites) return steps;
  const start = service.steps({ case: "repairCrashed", member, node }, context)
    .find(({ effect }) => effect.does === "starts" && effect.as === "itself");
  if (start?.action.do !== "run") return steps;
  const works = majorityWorks(service);
  const confirmation = step("wait-write", wait(works), {
    title: `wait until ${probeText(works)} without ${node.name}; otherwise start ${node.name} again`,
    timeoutMs: PLANNED_ELECTION_MS,
  });
  const undo = {
    command: sh`${start.action.command} && quorate_start_dependents ${service.name}`,
    if: not(running(node)),
    effect: start.effect,
    until: confirmation.id,
  };
  return steps.toSpliced(at, 1, { undo, ...stop }, confirmation);
}
