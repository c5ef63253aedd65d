/**
 * Decides whether `controller.quorum.bootstrap.servers` must be written. A controller uses that list only to
 * find the leader, so its order and spelling do not matter. Needless edits are avoided, because a
 * configuration management tool would undo them and restart Kafka.
 *
 * @module
 */
import { type HostNode, memberOn, type Observation } from "quorate";
import { listIn } from "../broker/broker.ts";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { endpoint } from "../options.ts";

/** From this major version on, a controller raises its epoch only if it could win the election (KIP-996). */
const FIRST_WITH_PRE_VOTE = 4;

export const SERVERS = "controller.quorum.bootstrap.servers";

/** The nodes that the list on this node names. An entry that names no node is undefined. */
function listedOn(
  node: HostNode,
  { seen, nodes, options: { port } }: Context,
): readonly (string | undefined)[] {
  const spellings = ({ name, host, address }: HostNode): readonly string[] => [
    ...[name, host, address].map((spelling) => endpoint(spelling, port)),
    ...memberOn(seen, name)?.peerUrls ?? [],
  ];
  return listIn(seen.nodes[node.name]?.settings?.[SERVERS])
    .map((entry) => nodes.find((candidate) => spellings(candidate).includes(entry))?.name);
}

const serves = (seen: Observation, name: string): boolean =>
  memberOn(seen, name)?.role === "voter" && memberOn(seen, name)?.health === "healthy";

/**
 * Whether the node's own list names all other voters that serve and stay. An observer of Kafka 3.9 may ask
 * only the listed voters (KAFKA-19354).
 */
function findsLeader(node: HostNode, context: Context): boolean {
  const listed = listedOn(node, context);
  const others = context.desired.filter(({ name }) => name !== node.name && serves(context.seen, name));
  return others.length > 0 && others.every(({ name }) => listed.includes(name));
}

/**
 * Whether a node can join with its own list. A controller of 3.9 that is cut off from the voters keeps raising its epoch. An observer
 * that asks it first stores that epoch, and then never accepts the real leader.
 */
export function joinsWithOwnList(node: HostNode, context: Context): boolean {
  const mayMislead = (name: string | undefined): boolean => {
    if (name === undefined) return true;
    if (name === node.name || serves(context.seen, name)) return false;
    const facts = context.seen.nodes[name];
    return facts?.process !== "no" && facts?.view?.linearizable !== "yes";
  };
  const hasPreVote = context.seen.members.every((member) =>
    member.version === undefined
      ? member.health !== "healthy"
      : parseInt(member.version) >= FIRST_WITH_PRE_VOTE
  );
  return findsLeader(node, context) && (hasPreVote || !listedOn(node, context).some(mayMislead));
}

/** Whether the step that writes this node's latch leaves its bootstrap servers as they are. */
export function keepsList(node: HostNode, context: Context): boolean {
  const { seen } = context;
  // The facts are from before this node's join, which has shortened the list.
  const wasShortened = !serves(seen, node.name) && findsLeader(node, context) &&
    !joinsWithOwnList(node, context);
  if (wasShortened) return false;

  const facts = seen.nodes[node.name];
  const isAdoption = typeof facts?.latch !== "object" && memberOn(seen, node.name)?.role === "voter";
  if (isAdoption) return true;

  const areDesired = (names: readonly (string | undefined)[]): boolean =>
    names.length === context.desired.length && context.desired.every(({ name }) => names.includes(name));
  if (areDesired(listedOn(node, context))) return true;

  const hasSameVoters = typeof facts?.latch === "object" && areDesired(facts.latch.voters);
  const isGenerated = detailsOf(facts).generated !== undefined;
  return findsLeader(node, context) && (hasSameVoters || isGenerated);
}
