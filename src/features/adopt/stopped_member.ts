/**
 * What an adoption says about a member that is not running. Its set-up cannot be read, so it gets the options of the others.
 *
 * @module
 */
import { ONLY_ON_OWN_DATA } from "../../model/manual_work.ts";
import type { Observation } from "../../model/observation.ts";
import type { Remark } from "../../playbook/contract/adopt.ts";

export const stoppedNote = (node: string): Remark => ({
  kind: "note",
  what:
    `the member on ${node} is not running, so its set-up could not be read. The config gives it the options of the other members`,
  now:
    `before the first apply, check that ${node} uses the same unit and data directory. If it does not, start that member and run init again. ${ONLY_ON_OWN_DATA}`,
});

/**
 * An enabled unit would start at the next boot anyway. Any other may be a leftover with an old copy of the data, which must not
 * vote.
 */
export function otherUnit(node: string, seen: Observation): readonly Remark[] {
  const facts = seen.nodes[node];
  if (!facts?.reached || (facts.unit.load === "loaded" && facts.unit.enabled !== "disabled")) return [];
  return [{
    kind: "stop",
    what:
      `the member on ${node} is not running, and the unit that the other members use is not enabled there. It may have another unit and data directory`,
    now:
      `start the member on ${node} with its own unit, or enable that unit if it is the same. Then run init again. ${ONLY_ON_OWN_DATA}`,
  }];
}
