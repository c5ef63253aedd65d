/**
 * Whether the steps of a table's case reach what the case is for. `order.ts` only judges the steps that are there, and a phase is
 * easily deleted from a copy.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import { memberOn, type Observation } from "../model/observation.ts";
import type { Effect } from "../playbook/dsl/effect.ts";
import type { Step } from "../playbook/dsl/step.ts";

/** What is missing or in the wrong place, with the rule that it breaks. */
export function incomplete(change: Change, seen: Observation, steps: readonly Step[]): string | undefined {
  if (steps.some(({ action }) => action.do === "refuse")) return undefined;
  const first = (does: Effect["does"], node?: string): number =>
    steps.findIndex(({ effect: e }) =>
      e.does === does && (node === undefined || ("node" in e && e.node === node))
    );
  switch (change.case) {
    case "remove":
      return first("removes") < 0 && first("fences") >= 0
        ? "the node would be fenced while its member stays in the member list (rule S7)"
        : undefined;
    case "add":
    case "replace": {
      const { name } = change.node, start = first("starts", name), removal = first("removes");
      if (memberOn(seen, name) !== undefined) return undefined;
      if (start < 0 && removal < 0 && change.case === "add") {
        return `no step starts ${name}, so it would never join (rule S8)`;
      }
      const isEarly = change.case === "replace" && !change.dead && removal >= 0 &&
        (start < 0 || removal < Math.max(start, first("promotes", name)));
      return isEarly ? `a healthy member would leave before ${name} has its vote (rule S7)` : undefined;
    }
    case "recover":
    case "restore": {
      const { name } = change.node, start = first("starts", name);
      return start >= 0 && start < first("succeeds", name)
        ? `${name} would be started before the data of the new cluster is in place (rule S19)`
        : undefined;
    }
    default:
      return undefined;
  }
}
