/**
 * Tests whether a recorded host is one of the config's nodes under another SSH name. Its machine id does not show that, because a
 * clone may have the same.
 *
 * @module
 */
import { serves } from "../../model/member_lists.ts";
import type { NodeFacts } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { checkRecordedHost } from "./admission.ts";
import type { KnownHost } from "./record.ts";

/** `unknown`: the host does not answer, or is no longer that member's. */
export type HostLocation = "inConfig" | "elsewhere" | "unknown";

/** Checks the host, and changes nothing there. */
export async function locateRecordedHost(
  run: Composition,
  origin: RunIngredients,
  seen: Observation,
  known: KnownHost,
): Promise<HostLocation> {
  return locationOf(await checkRecordedHost(run, origin, known), seen);
}

/** `host`: the check of a recorded host. */
export function locationOf(host: NodeFacts, { nodes }: Observation): HostLocation {
  if (!host.reached) return "unknown";
  const twins = Object.values(nodes).filter(({ machine }) => machine?.id === host.machine?.id);
  // A node that Quorate cannot reach may be that host.
  if (twins.length === 0) {
    return Object.values(nodes).every(({ reached }) => reached) ? "elsewhere" : "unknown";
  }
  if (twins.some(({ unit }) => unit.mainPid === host.unit.mainPid)) return "inConfig";
  // A member that keeps exiting has another process at each check.
  return serves(host.view) ? "elsewhere" : "unknown";
}
