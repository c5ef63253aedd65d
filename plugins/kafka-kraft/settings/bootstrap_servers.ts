/**
 * Decides whether `controller.quorum.bootstrap.servers` must be written. A controller uses that list only to find the leader, so its
 * order and spelling do not matter. The tool that generates the file would undo an edit, and restart Kafka.
 *
 * @module
 */
import { type HostNode, memberOn, type Observation } from "quorate";
import { listIn } from "../broker/broker.ts";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { endpoint } from "../options.ts";

export const SERVERS = "controller.quorum.bootstrap.servers";

/** The nodes that the list of `n` names. An entry that names no node is undefined. */
function listedOn(n: HostNode, { seen, nodes, options: { port } }: Context): readonly (string | undefined)[] {
  const spellings = ({ name, host, address }: HostNode): readonly string[] => [
    ...[name, host, address].map((one) => endpoint(one, port)),
    ...memberOn(seen, name)?.peerUrls ?? [],
  ];
  return listIn(seen.nodes[n.name]?.settings?.[SERVERS])
    .map((entry) => nodes.find((one) => spellings(one).includes(entry))?.name);
}

const serves = (seen: Observation, name: string): boolean =>
  memberOn(seen, name)?.role === "voter" && memberOn(seen, name)?.health === "healthy";

/** The node's own list names all other voters that serve and stay. An observer of 3.9 may ask no others (KAFKA-19354). */
function findsLeader(n: HostNode, c: Context): boolean {
  const listed = listedOn(n, c);
  const others = c.desired.filter(({ name }) => name !== n.name && serves(c.seen, name));
  return others.length > 0 && others.every(({ name }) => listed.includes(name));
}

/**
 * Whether a node can join with its own list. A controller of 3.9 that is cut off from the voters keeps raising its epoch. An observer
 * that asks it first stores that epoch, and then never accepts the real leader.
 */
export function joinsWithOwnList(n: HostNode, c: Context): boolean {
  const mayMislead = (name: string | undefined): boolean => {
    if (name === undefined) return true;
    if (name === n.name || serves(c.seen, name)) return false;
    const facts = c.seen.nodes[name];
    return facts?.process !== "no" && facts?.view?.linearizable !== "yes";
  };
  const hasPreVote = c.seen.members.every((m) =>
    m.version === undefined ? m.health !== "healthy" : parseInt(m.version) >= 4
  );
  return findsLeader(n, c) && (hasPreVote || !listedOn(n, c).some(mayMislead));
}

/** Whether a latch of this node leaves its list as it is. */
export function keepsList(n: HostNode, c: Context): boolean {
  // The facts are from before this node's join, which has shortened the list.
  if (!serves(c.seen, n.name) && findsLeader(n, c) && !joinsWithOwnList(n, c)) return false;
  const facts = c.seen.nodes[n.name], listed = listedOn(n, c), desired = c.desired.map(({ name }) => name);
  const isDesired = (names: readonly (string | undefined)[]): boolean =>
    names.length === desired.length && desired.every((name) => names.includes(name));
  const isAdoption = typeof facts?.latch !== "object" && memberOn(c.seen, n.name)?.role === "voter";
  const isSameQuorum = typeof facts?.latch === "object" && isDesired(facts.latch.voters);
  return isAdoption || isDesired(listed) ||
    (findsLeader(n, c) && (isSameQuorum || detailsOf(facts).generated !== undefined));
}
