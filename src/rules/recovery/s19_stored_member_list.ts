/**
 * S19: finds the voters of a lost cluster if an operator has changed the members by hand since the last run.
 *
 * @module
 */
import type { RecordedMember } from "../../model/node.ts";
import type { Member, Observation, Target } from "../../model/observation.ts";
import { votersOf } from "../../model/voters.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { type Known, survivorsOf } from "../../playbook/survey/survivors.ts";

/**
 * Without a quorum the latches name the voters, but an operator may have changed the members since they were written. The list
 * in the newest data is at least as new.
 */
export function withStoredMembers(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  known: Known | undefined,
): Observation {
  const [best] = survivorsOf(target, seen, surveyed, known).current;
  const stored = best === undefined ? undefined : surveyed[best.node.name]?.members;
  if (seen.members.length > 0 || stored === undefined) return seen;
  const members = stored.map((m): Member => ({
    ...m,
    name: m.name === "" ? m.id : m.name,
    node: nodeOfMember(target, seen, m),
    leader: false,
    health: "unknown",
    caughtUp: "no",
    version: undefined,
  }));
  // An unreachable node does not report its member. The latches name such nodes, so they count unless the list is longer.
  const isUnclear = members.some((m) => m.node === undefined) && members.length <= votersOf(seen).length &&
    Object.values(seen.nodes).some((f) => !f.reached);
  return isUnclear ? seen : { ...seen, members };
}

/** The node that has this member's id, its name or its address. */
export const nodeOfMember = (
  target: Target,
  seen: Observation,
  { id, name, peerUrls }: RecordedMember,
): string | undefined =>
  Object.values(seen.nodes).find((f) =>
    [f.data.identity, f.latch].some((i) => typeof i !== "string" && i.memberId === id)
  )?.node ?? target.nodes.find((n) => n.name === name)?.name ??
    target.nodes.find((n) => peerUrls.some((url) => isAt(url, n.address)))?.name;

/** Whether a peer URL, in the form of any service, has this host. */
const isAt = (url: string, address: string): boolean =>
  url.includes(`[${address}]`) || url.split(/[/:]/).includes(address);
