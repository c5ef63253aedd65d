/**
 * Reads from a node check whether the unit is the service's (src/supervisors/systemd/ownership.sh).
 *
 * @module
 */
import type { NodeFacts } from "../model/node.ts";
import { linesOf } from "../playbook/checks/discovery.ts";
import type { Asks } from "../playbook/contract/plugin.ts";

export function readForeignUnits(asks: Asks): Pick<NodeFacts, "foreignUnit" | "strayGuards"> {
  // Without root, the processes of the unit cannot be identified.
  if (asks.rights !== undefined) return {};
  const [foreignUnit] = linesOf(asks["foreign-unit"]?.out);
  const strayGuards = linesOf(asks["stray-guards"]?.out);
  return { ...foreignUnit && { foreignUnit }, ...strayGuards.length > 0 && { strayGuards } };
}
