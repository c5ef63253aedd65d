/**
 * Reads from a node check whether the unit is the service's (src/supervisors/systemd/ownership.sh).
 *
 * A unit whose main process is the member is accepted, unless it is transient, because a stop would delete it. Any
 * other unit must name the service, or have only shells between itself and the member. It must be no one-shot job or
 * general boot script, and must run no other service; a unit that is named after the service may have sidecars.
 *
 * @module
 */
import type { NodeFacts } from "../model/facts/node.ts";
import { linesOf } from "../playbook/checks/discovery.ts";
import type { Asks } from "../playbook/contract/plugin.ts";

export function readForeignUnits(asks: Asks): Pick<NodeFacts, "foreignUnit" | "strayGuards"> {
  // Without root, the processes of the unit cannot be identified.
  if (asks.rights !== undefined) return {};
  const [foreignUnit] = linesOf(asks["foreign-unit"]?.out);
  const strayGuards = linesOf(asks["stray-guards"]?.out);
  return { ...foreignUnit && { foreignUnit }, ...strayGuards.length > 0 && { strayGuards } };
}
