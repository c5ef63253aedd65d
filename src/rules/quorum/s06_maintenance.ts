/**
 * S6 for work on a whole host: a reboot or an operator's command may stop anything there. That is safe only while every manager
 * already counts the member as down, or while the service does not need the node.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import type { RuleInput } from "../rule.ts";

export function notInMaintenance(seen: Observation, node: string): Refusal | undefined {
  const facts = seen.nodes[node];
  const isUnused = memberOn(seen, node) === undefined &&
    (seen.state === "held" || facts === undefined || facts.process === "no");
  if (isUnused || facts?.hold !== undefined) return undefined;
  return {
    rule: "S6",
    evidence: `${node} is not in maintenance, or its maintenance has expired, so its vote may be needed`,
    unblock: advise({ again: true }),
    reason: { kind: "notServing", node },
  };
}

/**
 * Refuses a custom step that would affect the service during a reboot or an operator's command, because that work holds
 * no lock (S20).
 */
export function needsLocks(steps: readonly Step[], node: string): Refusal | undefined {
  const step = steps.find(({ effect }) =>
    effect.does !== "nothing" && !(effect.does === "maintains" && effect.node === node)
  );
  return step && {
    rule: "S20",
    evidence:
      `step ${step.id} of the playbook has the effect ${step.effect.does}, but work on the host ${node} holds no lock`,
    unblock: advise(
      { add: ["only steps with the effect `nothing`", "rebootHost and runOnHost"] },
      "and",
      { add: ["other steps", "stopMember"] },
    ),
    reason: { kind: "wrongStep", step: step.id },
  };
}

export const forbidsHostWork = ({ seen }: RuleInput, change: Change): Refusal | undefined =>
  change.case === "task" ? notInMaintenance(seen, change.node.name) : undefined;
