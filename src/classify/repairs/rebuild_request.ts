/**
 * Decides when a request to rebuild is complete. Runs and plans share this decision.
 *
 * @module
 */
import { caseTraits, type Change } from "../../model/runs/change.ts";
import { runsWithoutData } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Request } from "../../model/runs/request.ts";

/** Whether a request to rebuild ends with this change. Once its data is gone, the member is repaired like any other. */
export function fulfilsRebuild(request: Request | undefined, change: Change, seen: Observation): boolean {
  if (request?.do !== "rebuild" || !caseTraits(change.case).renewsData) return false;
  if (!("node" in change) || change.node?.name !== request.node) return false;
  if (change.case !== "rebuild") return true;
  // The repair that follows still needs the request in two cases: the request carries the operator's confirmation, or
  // no latch could be written, so that only the request shows that the data is gone (S3).
  return !request.confirmed && !runsWithoutData(seen.nodes[request.node]);
}
