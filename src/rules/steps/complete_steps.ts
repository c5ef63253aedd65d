/**
 * Checks that the steps of a customized playbook still make the whole change. It is easy to delete a phase from a
 * copied playbook by mistake, and `order.ts` judges only the steps that are present.
 *
 * @module
 */
import type { Change } from "../../model/runs/change.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { Step } from "../../playbook/dsl/step.ts";

/** What is missing or in the wrong place, with the rule that it breaks. */
export function incomplete(change: Change, seen: Observation, steps: readonly Step[]): string | undefined {
  if (steps.some(({ action }) => action.do === "refuse")) return undefined;
  const indexOf = (does: Effect["does"], node?: string): number =>
    steps.findIndex(({ effect }) =>
      effect.does === does && (node === undefined || ("node" in effect && effect.node === node))
    );
  switch (change.case) {
    case "remove":
      return indexOf("removes") < 0 && indexOf("fences") >= 0
        ? "the node would be fenced while its member stays in the member list (rule S7)"
        : undefined;
    case "add":
    case "replace": {
      const { name } = change.node;
      const start = indexOf("starts", name);
      const removal = indexOf("removes");
      if (memberOn(seen, name) !== undefined) return undefined;
      if (start < 0 && removal < 0 && change.case === "add") {
        return `no step starts ${name}, so it would never join (rule S8)`;
      }
      const leavesTooEarly = change.case === "replace" && !change.dead && removal >= 0 &&
        (start < 0 || removal < Math.max(start, indexOf("promotes", name)));
      return leavesTooEarly
        ? `a healthy member would leave before ${name} has its vote (rule S7)`
        : undefined;
    }
    case "recover":
    case "restore": {
      const { name } = change.node;
      const start = indexOf("starts", name);
      if (start >= 0 && start < indexOf("succeeds", name)) {
        return `${name} would be started before the data of the new cluster is in place (rule S19)`;
      }
      return undefined;
    }
    default:
      return undefined;
  }
}
