/**
 * Separates what is in force from what the config proposes. docs/design/membership.md has the argument.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import { holdsPlannedWork } from "../model/deferral.ts";
import { voters } from "../model/observation.ts";
import type { RuleInput } from "../rules/rule.ts";
import { isPlannedWork } from "../rules/planned_work.ts";
import type { Input } from "./input.ts";
import { policyObjections } from "./objections.ts";

type Situation = RuleInput & { readonly judge: Pick<Input["judge"], "hooks"> };

/** Whether an edit of the settings would have to wait, on every healthy voter. */
export function settingsWait(situation: Situation): boolean {
  const { seen, target } = situation;
  const restarts = voters(seen).flatMap((member): readonly Change[] => {
    const node = target.nodes.find(({ name }) => name === member.node);
    return node === undefined || member.health !== "healthy"
      ? []
      : [{ case: "repairConfig", member, node, settings: {}, latchOnly: false }];
  });
  return restarts.length > 0 && restarts.every((restart) => mayHaveToWait(situation, restart));
}

/** The playbook's veto is asked only about a chosen change, so its answer is unknown here. */
function mayHaveToWait(situation: Situation, change: Change): boolean {
  const isHeld = policyObjections(situation, change).some((refusal) =>
    holdsPlannedWork(refusal) || refusal.reason?.kind === "notAllowed"
  );
  const mayBeVetoed = situation.judge.hooks?.includes("beforeChange") === true &&
    !situation.target.policy.previewsPlan;
  return isHeld || (mayBeVetoed && isPlannedWork(situation, change));
}
