/**
 * Finds start guards that an earlier release put on a unit that is not the service's. Their removal needs no quorum, because they
 * do their harm after a loss of data.
 *
 * @module
 */
import { tryKey } from "../model/change_key.ts";
import { isExclusive } from "../model/request.ts";
import { strayGuardText } from "../rules/foreign_unit.ts";
import { backoff, dueUnless, type Finding, type Input } from "./input.ts";
import { pauseObjections } from "./objections.ts";
import { memberOrNone, requestedTask } from "./requests.ts";

export function findStrayGuards(input: Input): readonly Finding[] {
  const { target, seen, request } = input;
  // A removal that cannot run must not hide an outage. The guard is then reported, with the command that removes it.
  const canLock =
    2 * target.desired.filter(({ name }) => seen.nodes[name]?.reached).length > target.desired.length;
  return target.nodes.flatMap((node) => {
    const units = seen.nodes[node.name]?.strayGuards;
    if (units === undefined || !canLock || isExclusive(request) || pauseObjections(input).length > 0) {
      return [];
    }
    const work = { do: "unguard", units } as const;
    const change = requestedTask("remove-guard", memberOrNone(seen, node), node, strayGuardText(units), work);
    return [dueUnless(backoff(input, tryKey(change)), change)];
  });
}
