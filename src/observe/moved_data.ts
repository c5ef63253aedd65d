/**
 * Finds the nodes that have a member's data at another address than the recorded one, and decides which of them may be copies
 * (docs/design/copies.md). Pure. `src/engine/probes/possible_copies.ts` makes the tests.
 *
 * @module
 */
import { endpointIn } from "../model/network/endpoint.ts";
import type { HostNode, Identity, NodeFacts, PossibleCopy, RosterEntry } from "../model/facts/node.ts";
import { formerClusters, memberById, type Observation, voters } from "../model/facts/observation.ts";
import { hasPlaceholder } from "../model/quorum/roster.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { canonicalIp, isLoopbackAddress } from "../playbook/formats/ip_address.ts";

/** A member's data or latch on a node that the member's recorded endpoints do not point to. */
export interface MovedData {
  readonly node: HostNode;
  readonly identity: Identity;
  /** The member's recorded peer URLs. Empty if only the plugin has reported its former address. */
  readonly peerUrls: readonly string[];
  /** The hosts in `peerUrls`, or else the former address that the plugin has reported. */
  readonly recordedHosts: readonly string[];
  readonly machine: PossibleCopy["machine"];
}

type Judge = Pick<Service, "claims" | "drift">;

/**
 * Finds the data that is not at its member's recorded address. It leaves out a running member on its recorded machine,
 * unless Quorate is about to give it another address.
 */
export function movedData(judge: Judge, nodes: readonly HostNode[], seen: Observation): readonly MovedData[] {
  return nodes.flatMap((node) => {
    const facts = seen.nodes[node.name];
    const identity = facts?.reached ? ownerOn(seen, facts) : undefined;
    if (facts === undefined || identity === undefined) return [];
    const member = memberById(seen, identity.memberId);
    // Skip the data of a removed member, and of a member that is on another node. S15 and S17 handle those.
    if (seen.state === "held" && (member === undefined || (member.node ?? node.name) !== node.name)) {
      return [];
    }
    if (member !== undefined && judge.claims(member, node)) return [];

    const peerUrls = recordedUrls(seen, facts, identity);
    if (claimsAny(judge, peerUrls, node)) return [];
    const hosts = peerUrls.flatMap((url) => endpointIn(url)?.host ?? []);
    const recordedHosts = hosts.length > 0 ? hosts : [facts.staleAddress ?? []].flat();
    if (recordedHosts.length === 0) return [];
    // Only the port differs. Whatever answers at the recorded port is the member itself.
    if (hosts.includes(node.address)) return [];

    const machine = compareMachine(seen, facts, identity);
    const getsAddress = member !== undefined && seen.state === "held" &&
      judge.drift(facts, node, member, seen).peerUrl !== undefined;
    if (isUp(facts) && machine !== "other" && !getsAddress) return [];
    return [{ node, identity, peerUrls, recordedHosts, machine }];
  });
}

/** Whether a recorded address is one of the host's own, as on a second network. `addresses` are the host's IP addresses. */
export const isOnOwnHost = ({ recordedHosts }: MovedData, addresses: readonly string[] = []): boolean =>
  recordedHosts.some((host) => isLoopbackAddress(host) || addresses.includes(canonicalIp(host) ?? host));

/**
 * Describes moved data as a possible copy. Undefined if the node is the member's own machine. `original` is the result
 * of testing the recorded address.
 */
export function asPossibleCopy(
  judge: Judge,
  nodes: readonly HostNode[],
  seen: Observation,
  moved: MovedData,
  original: PossibleCopy["original"],
): PossibleCopy | undefined {
  const { node, identity, machine, recordedHosts } = moved;
  const facts = seen.nodes[node.name];
  if (facts === undefined) return undefined;
  const copy = { ...identity, recordedAt: recordedHosts.join(", "), machine, original };
  if (original === "answers" || machine === "other") return copy;
  // Without data, nothing can start with the member's id.
  if (typeof facts.data.identity === "string") return undefined;
  if (machine === "same") return original === "silent" ? undefined : copy;

  // The machine id does not settle it, so check whether the data has moved at all, or is only behind NAT.
  if (isBehindNat(judge, nodes, seen, node)) return undefined;
  const lacksAddress = machine === "shared" && recordedHosts.every((host) => canonicalIp(host) !== undefined);
  return lacksAddress || facts.staleAddress !== undefined ? copy : undefined;
}

/**
 * Adds these findings to the nodes' facts. A finding is dropped when the node no longer has that member's data or
 * latch.
 */
export function withPossibleCopies(
  facts: Observation["nodes"],
  copies: Readonly<Record<string, PossibleCopy>>,
): Observation["nodes"] {
  const marked = Object.entries(copies).flatMap(([name, possibleCopy]) => {
    const node = facts[name];
    const owner = node && identityOn(node);
    const isSame = owner?.clusterId === possibleCopy.clusterId && owner.memberId === possibleCopy.memberId;
    return node !== undefined && isSame ? [[name, { ...node, possibleCopy }] as const] : [];
  });
  return marked.length === 0 ? facts : { ...facts, ...Object.fromEntries(marked) };
}

/** Whether the member's process answers on its node. A process that exits at each start does not. */
const isUp = ({ view }: NodeFacts): boolean => view?.identity !== undefined || view?.leaderless === "yes";

function identityOn({ data, latch }: NodeFacts): Identity | undefined {
  const identity = typeof data.identity === "object" ? data.identity : latch;
  if (data.state === "pristine" || typeof identity === "string") return undefined;
  return { clusterId: identity.clusterId, memberId: identity.memberId };
}

function ownerOn(seen: Observation, facts: NodeFacts): Identity | undefined {
  const identity = identityOn(facts);
  if (identity === undefined || formerClusters(seen.nodes).has(identity.clusterId)) return undefined;
  return seen.state === "held" && identity.clusterId !== seen.clusterId ? undefined : identity;
}

/**
 * The peer URLs that are recorded for this member. Without a quorum no record is known to be the newest, so any of them
 * counts as its address.
 */
function recordedUrls(seen: Observation, facts: NodeFacts, identity: Identity): readonly string[] {
  const listed = memberById(seen, identity.memberId)?.peerUrls ?? [];
  if (seen.state === "held") return listed;
  const stored = facts.storedMembers?.find(({ id }) => id === identity.memberId)?.peerUrls ?? [];
  // A joiner may have got the id of a former member. The latches name that member until the join is confirmed.
  const isJoiner = facts.join?.clusterId === identity.clusterId;
  const latched = rostersOf(seen, identity).filter(({ member, node }) =>
    member === identity.memberId && !(isJoiner && hasGivenUp(seen.nodes[node], identity))
  );
  return [...new Set([...listed, ...stored, ...latched.map(({ peerUrl }) => peerUrl)])];
}

/** Whether Quorate has fenced the node, and has set this member's data aside there. */
const hasGivenUp = (facts: NodeFacts | undefined, { clusterId, memberId }: Identity): boolean =>
  facts?.fenced === "yes" && facts.data.state === "empty" &&
  facts.aside.some((aside) => aside.clusterId === clusterId && aside.memberId === memberId);

const claimsAny = ({ claims }: Judge, peerUrls: readonly string[], node: HostNode): boolean =>
  peerUrls.length > 0 && claims({ id: "", name: node.name, role: "voter", peerUrls, clientUrls: [] }, node);

/** The entries of the voters in all latches of this cluster. */
const rostersOf = ({ nodes }: Observation, { clusterId }: Identity): readonly RosterEntry[] =>
  Object.values(nodes).flatMap(({ latch }) => {
    if (typeof latch === "string" || latch.clusterId !== clusterId) return [];
    return (latch.roster ?? []).filter(({ node }) => latch.voters.includes(node));
  });

function compareMachine(seen: Observation, facts: NodeFacts, identity: Identity): MovedData["machine"] {
  const found = facts.machine?.id;
  const entries = rostersOf(seen, identity);
  const own = entries.filter(({ member }) => member === identity.memberId);
  const recorded = own.map(({ machine }) => machine)
    .filter((id) => id !== undefined && !hasPlaceholder(facts.machine, id));
  if (found === undefined || recorded.length === 0) return "unknown";
  if (recorded.some((id) => id !== found)) return "other";
  const isOnOtherNode = ({ node }: RosterEntry): boolean => own.every((entry) => entry.node !== node);
  return entries.some((entry) => isOnOtherNode(entry) && entry.machine === found) ? "shared" : "same";
}

/**
 * Whether the members use NAT, so that nothing has moved. The sign is that the healthy voters' addresses also differ
 * from the config.
 */
function isBehindNat(judge: Judge, nodes: readonly HostNode[], seen: Observation, moved: HostNode): boolean {
  return voters(seen).some((voter) => {
    const node = nodes.find(({ name }) => name === voter.node);
    return voter.health === "healthy" && node !== undefined && node !== moved && !judge.claims(voter, node);
  });
}
