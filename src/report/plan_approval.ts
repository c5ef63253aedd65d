/**
 * The end of a plan: what waits, which further changes its id approves, and the command that applies it.
 *
 * @module
 */
import { workText } from "../model/policy/approved_plan.ts";
import { completedKey } from "../model/runs/change_key.ts";
import type { PlannedChange } from "../model/runs/plan.ts";
import type { ShownPlan } from "./impact.ts";
import { blank, type Line } from "./lines.ts";
import { changeText } from "./plan_change_block.ts";

/** The changes that `apply` makes with the plan's id, and would not make now without it. */
export function heldChanges({ approval, changes }: ShownPlan): readonly PlannedChange[] {
  // A replacement has the key of its join, which may be due although the removal is not.
  const keyOf = ({ change }: PlannedChange): string => `${change.case} ${completedKey(change)}`;
  const due = changes.map(keyOf);
  return approval?.changes.filter((one) => !due.includes(keyOf(one))) ?? [];
}

export function approvalText(plan: ShownPlan, verbose: boolean): readonly Line[] {
  const { name, seen, approval, deferred = [] } = plan;
  const held = heldChanges(plan).flatMap((planned) => {
    const impact = approval?.impacts[approval.changes.indexOf(planned)];
    return [blank, ...changeText(planned, seen, impact, verbose)];
  });
  const rows: Line[] = deferred.map(({ evidence }) => [["dim", "  later   "], ["cyan", evidence]]);
  if (deferred[0] !== undefined) rows.push([" ".repeat(10), deferred[0].unblock]);
  if (approval !== undefined) {
    const purpose = approval.isBegun ? "to continue this approved plan" : "to apply exactly this plan";
    rows.push([
      ["dim", "  id      "],
      ["bold", approval.id],
      `; ${purpose}: `,
      ["cyan", `quorate apply ${name} --plan ${approval.id}`],
    ]);
    if (approval.unplanned !== undefined) {
      rows.push([
        " ".repeat(10),
        `It also approves work that cannot be planned now: ${workText(approval.unplanned)}`,
      ]);
    }
  }
  return [
    ...held.length === 0 ? [] : [blank, ["  Held back now, and approved by the plan's id:"], ...held],
    ...rows.length === 0 ? [] : [blank, ...rows],
  ];
}
