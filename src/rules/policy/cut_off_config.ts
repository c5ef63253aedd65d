/**
 * While a config looks cut off, Quorate begins no work that follows from its lost lines. The limits that those lines set
 * are already back in the policy (`src/config/lost_limits.ts`).
 *
 * @module
 */
import type { Change, Verdict } from "../../model/runs/change.ts";
import { type CutOffConfig, cutOffRefusal, isAboutCutOff } from "../../model/policy/cut_off_config.ts";
import type { Target } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { isApproved } from "./approved_work.ts";
import { isPlannedWork } from "./planned_work.ts";
import type { RuleInput } from "../rule.ts";
import { kindOfTask } from "./work_kinds.ts";

/** The problem of a service whose config is unconfirmed, whether or not a change is due. */
export const unconfirmedConfig = ({ service, policy: { cutOff } }: Target): Refusal | undefined =>
  cutOff && cutOffRefusal(cutOff, service);

/** Adds that problem to a verdict: after the safety refusals, and before those of the policy that the file has lost. */
export function withUnconfirmedConfig(target: Target, verdict: Verdict): Verdict {
  const problem = unconfirmedConfig(target);
  if (problem === undefined || (verdict.kind !== "steady" && verdict.kind !== "refused")) return verdict;
  const others = verdict.kind === "refused" ? verdict.refusals.filter((one) => !isAboutCutOff(one)) : [];
  const { ofPolicy = [], ofSafety = [] } = Object.groupBy(
    others,
    ({ rule }) => rule === "S23" ? "ofPolicy" : "ofSafety",
  );
  return { kind: "refused", refusals: [...ofSafety, problem, ...ofPolicy] };
}

export function needsWholeConfig(input: RuleInput, change: Change): Refusal | undefined {
  const { cutOff } = input.target.policy;
  if (cutOff === undefined || isApproved(input, change)) return undefined;
  const isHeld = isPlannedWork(input, change) || dependsOnLostLines(cutOff, change);
  return isHeld ? unconfirmedConfig(input.target) : undefined;
}

/** Whether the lost lines may have caused or shaped this change, even if it looks like a repair. */
function dependsOnLostLines(cutOff: CutOffConfig, change: Change): boolean {
  // A second cluster is fenced whatever the file has lost.
  if (change.case === "retire" && change.impostor) return false;
  if (cutOff.hasLostPlaybook) return true;
  const { lostNodes = [], hasWrongValue = false } = cutOff;
  switch (change.case) {
    case "add":
    case "repairWiped":
      return hasWrongValue;
    case "remove":
    case "replace":
      return hasWrongValue || lostNodes.includes(change.member.node ?? "");
    case "retire":
      return lostNodes.includes(change.node.name);
    case "task":
      return cutOff.hasPartialOption === true && kindOfTask(change.task) === "certificates";
    case "repairConfig":
      return cutOff.hasLostOptions === true && !change.latchOnly && change.why === undefined;
    case "bootstrap":
      return true;
    default:
      return false;
  }
}
