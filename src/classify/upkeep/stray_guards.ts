/**
 * Finds start guards on a unit that is not the service's. Removing them needs no quorum, because they cause harm
 * precisely when the service has lost its data.
 *
 * @module
 */
import { tryKey } from "../../model/runs/change_key.ts";
import { isExclusive } from "../../model/runs/request.ts";
import { strayGuardText } from "../../rules/hosts/foreign_unit.ts";
import { backoff, dueUnless, type Finding, type Input } from "../input.ts";
import { pauseObjections } from "../objections.ts";
import { memberOrNone, requestedTask } from "./requests.ts";

export function findStrayGuards(input: Input): readonly Finding[] {
  const { target, seen, request } = input;
  // Remove the guard only if a majority can be locked, because a blocked removal would hide an outage. Otherwise the
  // guard is reported, with the command that removes it.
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
