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
 * What an upgrade has left on the node of a server that is healthy: `{ [FORMER]: VERSION }` with the version that it runs. A run that
 * ended early may not have recorded that this version works, or has installed another one that never ran.
 */
export const unsettled = (
  { details, view }: Pick<NodeFacts, "details" | "view">,
  { health }: Pick<Member, "health">,
): Readonly<Record<string, string>> =>
  detailsOf({ details }).former === undefined || view?.version === undefined || health !== "healthy"
    ? {}
    : { [FORMER]: view.version };
