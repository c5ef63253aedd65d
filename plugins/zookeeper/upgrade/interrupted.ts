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
 * The drift that an interrupted upgrade has left on the node of a healthy server, with its running version. The
 * run may not have recorded that this version works, or may have installed another one that never ran.
 */
export const unsettled = (
  { details, view }: Pick<NodeFacts, "details" | "view">,
  { health }: Pick<Member, "health">,
): Readonly<Record<string, string>> =>
  detailsOf({ details }).former === undefined || view?.version === undefined || health !== "healthy"
    ? {}
    : { [FORMER]: view.version };
