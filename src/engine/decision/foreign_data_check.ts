/**
 * The check before `rebuild` asks about another cluster's data. It takes no lock, so no repair waits for the answer.
 *
 * @module
 */
import { rebuildsForeignData } from "../../classify/repairs/foreign_data.ts";
import { foreignDataOn } from "../../model/facts/foreign_data.ts";
import type { ForeignData } from "../../model/facts/observation.ts";
import type { ServiceRun } from "../outside.ts";
import { viewOf } from "../view/view.ts";
import { Decider } from "./decider.ts";

/** The data on this node that an operator may give up. Undefined if it is the cluster's own, or if a rule keeps it. */
export async function foreignDataToConfirm(run: ServiceRun, node: string): Promise<ForeignData | undefined> {
  const view = viewOf(run);
  const decider = await Decider.readOnly(view);
  const checked = await view.observe();
  if (foreignDataOn(checked, node) === undefined) return undefined;
  const { input } = decider.decide(await decider.gather(checked));
  return rebuildsForeignData(input, node) ? foreignDataOn(input.seen, node) : undefined;
}
