/**
 * S17: decides whether a config that no longer has a member's host asks for a replacement. The argument is in
 * docs/design/membership.md.
 *
 * The edit is refused as a possible mistake if a line was only deleted (a truncated file), if the new host has been a
 * member before (an old file), if this management node has never applied the old line, or with an explicit
 * `policy.removeUnfenced: false`.
 *
 * @module
 */
import type { HostNode, RosterEntry } from "../../model/facts/node.ts";
import {
  type Member,
  memberOn,
  type Observation,
  type Target,
  voters,
} from "../../model/facts/observation.ts";
import { departedEntries, isSameMachine } from "../../model/quorum/roster.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { whyNameIsTaken } from "../../rules/membership/s17_replaced_line.ts";

/** The state when this manager's config last listed a member. */
interface LastListing {
  readonly name: string;
  readonly isSpare?: true;
  /** The addresses of the nodes under `members:`, and for a spare also those under `spares:`. */
  readonly desired: readonly string[];
  /** The ids in the member list. */
  readonly members: readonly string[];
  /** Set once this manager has seen the member's removal. */
  readonly removed?: object;
}

interface Situation {
  readonly target: Target;
  readonly seen: Observation;
  readonly service: Pick<Service, "claims" | "selfJoin">;
}

/**
 * Why the edit of the config does not count as a replacement of this member, as a sentence without a full stop.
 * Undefined if it does.
 */
export function whyNotReplaced(situation: Situation, member: Member, last: LastListing): string | undefined {
  const { target, seen } = situation;
  // The same id can return after a removal: a retired Ceph monitor keeps its id when another manager adds it again.
  if (last.removed !== undefined) {
    const setting = situation.service.selfJoin?.setting;
    return setting === undefined
      ? "It has joined again since its removal, so the config may be outdated"
      : `It has joined again since its removal. Either it runs with ${setting}, or the config is outdated`;
  }
  const staying = [...target.desired, ...target.spares ?? []];
  const listed = last.isSpare ? staying : target.desired;
  const successors = listed.filter(({ name, address }) =>
    !last.desired.includes(address) && !last.members.includes(memberOn(seen, name)?.id ?? "")
  );
  const leaving = voters(seen).filter(({ node }) => !staying.some(({ name }) => name === node));
  if (listed.length < last.desired.length || successors.length < leaving.length) {
    return "The config has no new host in its place, so the file may be incomplete";
  }
  const departed = departedEntries(seen);
  const returning = successors.find((node) => departed.some((entry) => isHostOf(situation, entry, node)));
  if (returning !== undefined) {
    return `${returning.name} has left this cluster before, so the config may be outdated`;
  }
  const silent = successors.find(({ name }) => !seen.nodes[name]?.reached);
  if (silent !== undefined) {
    return `Quorate replaces it only when ${silent.name} can be reached at ${silent.host}`;
  }

  if (!target.nodes.some(({ name }) => name === last.name)) return undefined;
  return whyNameIsTaken(seen, member, last.name);
}

export function isHostOf({ seen, service }: Situation, entry: RosterEntry, node: HostNode): boolean {
  if (isSameMachine(seen, entry, seen.nodes[node.name])) return true;
  // Require the name to match as well as the address, because a cloud provider may assign an old address to a new
  // machine.
  const { member: id, node: name, peerUrl } = entry;
  const hasName = name === node.name || name === aliasOf(node.name);
  return hasName && service.claims({ id, name, role: "voter", peerUrls: [peerUrl], clientUrls: [] }, node);
}

/** The name of a former host whose own name the config has given to another machine. */
export const aliasOf = (name: string): string => `${name}-old`;
