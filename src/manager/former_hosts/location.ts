/**
 * Tests whether a recorded host is one of the config's nodes under another SSH name. The machine id alone is no proof,
 * because a clone may have the same id.
 *
 * @module
 */
import { serves } from "../../model/quorum/member_lists.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { checkRecordedHost } from "./admission.ts";
import type { KnownHost } from "./record.ts";

/** Where a recorded host is. `unknown`: the host does not answer, or no longer belongs to the recorded member. */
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

/** Whether a recorded host is one of the config's nodes. `host` is the result of checking that recorded host. */
export function locationOf(host: NodeFacts, { nodes }: Observation): HostLocation {
  if (!host.reached) return "unknown";
  const twins = Object.values(nodes).filter(({ machine }) => machine?.id === host.machine?.id);
  // No reachable node has the host's machine id. But a node that Quorate cannot reach may still be that host.
  if (twins.length === 0) {
    return Object.values(nodes).every(({ reached }) => reached) ? "elsewhere" : "unknown";
  }
  if (twins.some(({ unit }) => unit.mainPid === host.unit.mainPid)) return "inConfig";
  // A different pid proves another machine only if the member serves, because a crashing member has a new process at
  // each check.
  return serves(host.view) ? "elsewhere" : "unknown";
}
