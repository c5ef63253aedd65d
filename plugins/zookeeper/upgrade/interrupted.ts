/**
 * Finds an upgrade that was interrupted on the node of a healthy server.
 *
 * @module
 */
import type { Member, NodeFacts } from "quorate";
import { detailsOf } from "../details.ts";

/** The key of a drift that asks to finish an interrupted upgrade. */
export const FORMER = "former";

/**
 * The drift that an interrupted upgrade has left on the node of a healthy server. Its value is the running
 * version. The interrupted run may not have recorded that this version works, or may have installed another
 * version that has never run.
 */
export function unsettled(
  { details, view }: Pick<NodeFacts, "details" | "view">,
  { health }: Pick<Member, "health">,
): Readonly<Record<string, string>> {
  // A node records its former version from the start of an upgrade until its end.
  const isUpgradeUnfinished = detailsOf({ details }).former !== undefined;
  const runningVersion = health === "healthy" ? view?.version : undefined;
  return isUpgradeUnfinished && runningVersion !== undefined ? { [FORMER]: runningVersion } : {};
}
