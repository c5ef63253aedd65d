/**
 * Finds the nodes that have a member's data at another address than the recorded one, and decides which of them may be copies
 * (docs/design/copies.md). Pure. `src/engine/facts/possible_copies.ts` makes the tests.
 *
 * @module
 */
import { endpointIn } from "../model/endpoint.ts";
import type { HostNode, Identity, NodeFacts, PossibleCopy, RosterEntry } from "../model/node.ts";
import { formerClusters, memberById, type Observation, voters } from "../model/observation.ts";
import { hasPlaceholder } from "../model/roster.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { canonicalIp, isLoopbackAddress } from "../playbook/formats/ip_address.ts";

/** A member's data or latch on a node that the member's recorded endpoints do not point to. */
export interface MovedData {
  readonly node: HostNode;
  readonly identity: Identity;
  /** Empty if only the plugin has reported the former address. */
  readonly peerUrls: readonly string[];
  /** The hosts in `peerUrls`, or else that former address. */
  readonly recordedHosts: readonly string[];
  readonly machine: PossibleCopy["machine"];
}

type Judge = Pick<Service, "claims" | "drift">;

/** Leaves out a running member on its recorded machine, unless Quorate is about to give it another address. */
export function movedData(judge: Judge, nodes: readonly HostNode[], seen: Observation): readonly MovedData[] {
  return nodes.flatMap((node) => {
    const facts = seen.nodes[node.name];
    const identity = facts?.reached ? ownerOn(seen, facts) : undefined;
    if (facts === undefined || identity === undefined) return [];
    const member = memberById(seen, identity.memberId);
    // S15 and S17 judge the data of a removed member, and that of a member which is on another node.
    if (seen.state === "held" && (member === undefined || (member.node ?? node.name) !== node.name)) {
      return [];
    }
    if (member !== undefined && judge.claims(member, node)) return [];

    const peerUrls = recordedUrls(seen, facts, identity);
    if (claimsAny(judge, peerUrls, node)) return [];
    const hosts = peerUrls.flatMap((url) => endpointIn(url)?.host ?? []);
    const recordedHosts = hosts.length > 0 ? hosts : [facts.staleAddress ?? []].flat();
    if (recordedHosts.length === 0) return [];

    const machine = compareMachine(seen, facts, identity);
    const getsAddress = member !== undefined && seen.state === "held" &&
      judge.drift(facts, node, member, seen).peerUrl !== undefined;
    if (isUp(facts) && machine !== "other" && !getsAddress) return [];
    return [{ node, identity, peerUrls, recordedHosts, machine }];
  });
}

/** Whether a recorded address is one of the host's own, as on a second network. `addresses`: those of the host. */
export const isOnOwnHost = ({ recordedHosts }: MovedData, addresses: readonly string[] = []): boolean =>
  recordedHosts.some((host) => isLoopbackAddress(host) || addresses.includes(canonicalIp(host) ?? host));

/** Undefined if the node is the member's own machine. `original`: the result of the test of the recorded address. */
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

  // The machine id proves nothing, so the question is whether the data has moved at all.
  if (isBehindNat(judge, nodes, seen, node)) return undefined;
  const lacksAddress = machine === "shared" && recordedHosts.every((host) => canonicalIp(host) !== undefined);
  return lacksAddress || facts.staleAddress !== undefined ? copy : undefined;
}

/** The facts with these findings. A finding ends when the node no longer has that member's data or latch. */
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

/** The member's process answers on its node. One that exits at each start does not. */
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

/** Without a quorum no record is known to be the newest, so the member is at home at any of these. */
function recordedUrls(seen: Observation, facts: NodeFacts, identity: Identity): readonly string[] {
  const listed = memberById(seen, identity.memberId)?.peerUrls ?? [];
  if (seen.state === "held") return listed;
  const stored = facts.storedMembers?.find(({ id }) => id === identity.memberId)?.peerUrls ?? [];
  const latched = rostersOf(seen, identity).filter(({ member }) => member === identity.memberId);
  return [...new Set([...listed, ...stored, ...latched.map(({ peerUrl }) => peerUrl)])];
}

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

/** If the config has other addresses for healthy voters too, the members use NAT, and nothing has moved. */
function isBehindNat(judge: Judge, nodes: readonly HostNode[], seen: Observation, moved: HostNode): boolean {
  return voters(seen).some((voter) => {
    const node = nodes.find(({ name }) => name === voter.node);
    return voter.health === "healthy" && node !== undefined && node !== moved && !judge.claims(voter, node);
  });
}
