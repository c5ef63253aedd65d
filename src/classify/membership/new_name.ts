/**
 * Renames the member on an empty node before it joins, for services that use the name as the member id. Otherwise an old disk
 * with the same id could return.
 *
 * @module
 */
import { tryKey } from "../../model/runs/change_key.ts";
import { firstName, generationOf, nextName } from "../../model/quorum/member_name.ts";
import type { HostNode, RosterEntry } from "../../model/facts/node.ts";
import type { Member } from "../../model/facts/observation.ts";
import { departedEntries, hasPlaceholder, recordedEntries } from "../../model/quorum/roster.ts";
import { backoff, dueUnless, type Finding, hostNode, type Input } from "../input.ts";
import { nodeObjection } from "../objections.ts";
import { wasProvisioned } from "./provision.ts";
import { hasPlainDirectory } from "../repairs/reinstalled.ts";
import { memberOrNone, requestedTask } from "../upkeep/requests.ts";

/** The change that renames the node's member. Undefined unless it would join as `id`, or with an earlier generation of that name. */
export function findNewName(input: Input, node: HostNode, id: string): Finding | undefined {
  const name = input.judge.renaming?.nameOn(node, input.seen);
  if (name === undefined || firstName(name) !== firstName(id)) return undefined;
  if (generationOf(name) > generationOf(id)) return undefined;
  // If an old disk has joined again, the roster has a later generation of the name than the current member.
  const used = recordedEntries(input.seen).map(({ member }) => member).filter((other) =>
    firstName(other) === firstName(id)
  );
  const latest = used.reduce((one, other) => generationOf(other) > generationOf(one) ? other : one, id);
  return rename(
    input,
    node,
    nextName(latest),
    `the former disk of ${id} could return, so its name is not reused`,
  );
}

/**
 * Gives a joining node a new name if its name is taken: a former host still has it, or a member of that name has left without
 * being retired on this node.
 */
export function findNewNameToJoin(input: Input, node: HostNode): Finding | undefined {
  const { seen, judge } = input;
  const facts = seen.nodes[node.name];
  if (judge.renaming === undefined || facts?.machine === undefined || !hasPlainDirectory(facts.machine)) {
    return undefined;
  }
  const onFormerHosts = seen.members.filter(({ node }) => hostNode(input, node)?.formerName !== undefined);
  const isUnused = !facts.joining && facts.latch === "none" && facts.data.state === "empty";
  const departed = isUnused ? departedEntries(seen).filter((entry) => !wasRetiredOn(input, node, entry)) : [];
  const ids = [...onFormerHosts.map(({ id }) => id), ...departed.map(({ member }) => member)];
  return ids.flatMap((id) => findNewName(input, node, id) ?? [])[0];
}

/**
 * Whether the former member was retired on this node, as a fence or set-aside data shows. `provision` leaves the same traces, so
 * they count only on the member's own machine.
 */
function wasRetiredOn(input: Input, node: HostNode, { machine }: RosterEntry): boolean {
  const facts = input.seen.nodes[node.name];
  if (facts === undefined) return false;
  if (machine !== facts.machine?.id && !hasPlaceholder(facts.machine, machine)) return false;
  return facts.aside.length > 0 || (facts.fenced === "yes" && !wasProvisioned(input, node));
}

/** Stores the member's name on a reinstalled node again. `rebuild` keeps the name, but the node no longer knows it. */
export function findLostName(input: Input, node: HostNode, { id }: Member): Finding | undefined {
  const name = input.judge.renaming?.nameOn(node, input.seen);
  if (name === undefined || name === id || firstName(name) !== firstName(id)) return undefined;
  return rename(input, node, id, `its member is called ${id}`);
}

function rename(input: Input, node: HostNode, name: string, why: string): Finding {
  const change = requestedTask("rename", memberOrNone(input.seen, node), node, why, { do: "rename", name });
  const refusal = nodeObjection(node, input.seen.nodes[node.name], "start") ?? backoff(input, tryKey(change));
  return dueUnless(refusal, change);
}
