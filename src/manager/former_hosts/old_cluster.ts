/**
 * Finds the voters of the old cluster before a `recover` or `restore`, and asks those outside the config, read-only
 * (docs/design/copies.md).
 *
 * @module
 */
import { testRecordedAddress } from "../../engine/probes/recorded_address.ts";
import { endpointIn, hostAndPort } from "../../model/network/endpoint.ts";
import type { NodeConfig } from "../../config/config.ts";
import type { NodeFacts, RecordedMember } from "../../model/facts/node.ts";
import {
  formerClusters,
  type Memory,
  type Observation,
  originalClusters,
} from "../../model/facts/observation.ts";
import type { OldCluster, OldHost } from "../../model/history/old_cluster.ts";
import { hasPlaceholder } from "../../model/quorum/roster.ts";
import { clusterIdsOn, likeliestCluster } from "../../model/quorum/cluster_ids.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import {
  copyNameOf,
  endpointOf,
  hasFileOf,
  type OwnedState,
  statesOf,
  stateWithHost,
} from "../own_state/owner.ts";
import { checkRecordedHost } from "./admission.ts";
import { locationOf } from "./location.ts";
import { latchedCopyName } from "../../model/policy/unconfirmed_copy.ts";
import { hostsRecord, type KnownHost } from "./record.ts";
import { namesOf, stateOf } from "./unlisted_cluster.ts";
import { fileStore } from "../../state/store.ts";

/** A voter of the old cluster, merged from all records that list it. */
interface OldVoter {
  readonly name: string;
  readonly address: string;
  readonly peerUrls: readonly string[];
  readonly id?: string | undefined;
  readonly endpoint?: string | undefined;
  readonly machine?: string | undefined;
}

interface SnapshotOrigin {
  readonly members?: readonly RecordedMember[] | undefined;
  /** The cluster id in the manifest of a backup. */
  readonly clusterId?: string | undefined;
}

export interface ClusterEvidence {
  readonly seen: Observation;
  /** The snapshot of a restore. An archive that an operator has made may list no members. */
  readonly snapshot: SnapshotOrigin | undefined;
  /** The values of `--gone` that are not nodes of the config. */
  readonly gone: readonly string[];
}

export interface FoundCluster extends OldCluster {
  /** The state directory that belongs to the old cluster, if this manager has one. */
  readonly state: OwnedState | undefined;
  /** The id of the cluster on the nodes, if the old cluster has replaced that one. */
  readonly predecessorId: string | undefined;
}

export async function findOldCluster(
  run: Composition,
  origin: RunIngredients,
  evidence: ClusterEvidence,
): Promise<FoundCluster> {
  const { seen } = evidence;
  const idOnNodes = meantClusterOnNodes(origin, evidence);
  const recorded = recordOf(origin, idOnNodes, evidence);
  const successor = recorded === undefined
    ? await recordOfSuccessor(run, origin, idOnNodes, evidence)
    : undefined;
  const shownId = successor === undefined ? idOnNodes : undefined;
  const state = recorded ?? successor;
  const clusterId = shownId ?? state?.owner?.clusterId;
  const known = (state && hostsRecord(state.dir, run.service.name).read().value || [])
    .filter((host) => host.clusterId === clusterId);
  const nodes = origin.chosen.config.nodes.filter(({ name }) => name in seen.nodes);

  const voters = votersOf(shownId, state, evidence);
  const checks = new Map(
    await Promise.all(
      known.filter((host) => host.removed === undefined).map(async (host) => {
        const isListed = nodes.some((node) =>
          voters.some(({ address, endpoint }) => address === host.address && endpoint === endpointOf(node))
        );
        return [host.address, isListed ? undefined : await checkRecordedHost(run, origin, host)] as const;
      }),
    ),
  );
  // Exclude the voters whose recorded host answers elsewhere, because clones in a separate network may have a voter's
  // address and machine id.
  const inConfig = voters.filter(({ address }) => {
    const facts = checks.get(address);
    return facts === undefined || locationOf(facts, seen) !== "elsewhere";
  });
  const ownHosts = nodes.filter((node) =>
    inConfig.some((voter) => isAt(run, seen, voter, node)) ||
    (voters.length === 0 && hasOwnData(seen.nodes[node.name], shownId))
  );
  const elsewhere = voters.filter((voter) =>
    !inConfig.includes(voter) || !ownHosts.some((node) => isAt(run, seen, voter, node))
  );
  const asked = await Promise.all(elsewhere.map(async (voter) => {
    const host = known.find(({ address }) => address === voter.address);
    return { voter, host: await ask(run, seen, voter, host, checks.get(voter.address)) };
  }));

  const machineOf = ({ voter, host }: typeof asked[number]): NodeConfig | undefined =>
    host.state === "silent"
      ? nodes.find(({ name }) => isMachineOf(voter, voters, seen.nodes[name]))
      : undefined;
  const removed = known.filter(({ address }) =>
    [...voters, ...nodes].every((other) => other.address !== address)
  );
  const keepsOwnData = shownId !== undefined && shownId === state?.owner?.clusterId &&
    (evidence.snapshot === undefined || listsOwnHost(run, voters, evidence.snapshot));
  const inherited = state ?? stateOfPredecessor(origin, shownId, seen);
  const isUnproven = inherited !== undefined && state === undefined &&
    !await isKnownSnapshot(run, inherited, evidence.snapshot);
  return {
    clusterId,
    state: inherited,
    predecessorId: successor && idOnNodes,
    copyName: (shownId === undefined ? undefined : latchedCopyName(seen.nodes)) ??
      recordedCopyName(origin, shownId, inherited, keepsOwnData),
    ownHosts: ownHosts.map(({ name }) => name),
    renumbered: asked.flatMap((one) => machineOf(one)?.name ?? []),
    hasClones: Object.values(seen.nodes).some(({ possibleCopy }) => possibleCopy !== undefined),
    getsForeignData: getsForeignData(run, origin, isUnproven ? undefined : inherited, voters, evidence),
    outside: [
      ...asked.filter((one) => machineOf(one) === undefined).map(({ host }) => host),
      ...removed.map((host): OldHost => ({
        ...namesOf(host),
        state: "silent",
        isVoter: false,
        isRecorded: true,
      })),
    ],
  };
}

/** An unreadable memory is ignored here. The run reports it when it needs the memory. */
const memoryIn = ({ service }: Composition, { dir }: OwnedState): Promise<Memory | undefined> =>
  fileStore(dir, service.name).readMemory().catch(() => undefined);

/**
 * The record of the cluster that has replaced the one on the nodes, or in the snapshot, as after a reverted config. That
 * cluster has the clients, so it is the one that the operator has to give up.
 */
async function recordOfSuccessor(
  run: Composition,
  { root, chosen }: RunIngredients,
  idOnNodes: string | undefined,
  { snapshot, gone }: ClusterEvidence,
): Promise<OwnedState | undefined> {
  if (idOnNodes === undefined && snapshotHosts(snapshot).some((address) => gone.includes(address))) {
    return undefined;
  }
  const earlierId = idOnNodes ?? snapshot?.clusterId;
  const states = statesOf(root, chosen).filter(({ owner, isProven }) =>
    owner?.clusterId !== undefined && !isProven
  );
  // A snapshot without a manifest is from before the cluster has moved if it lists the nodes of the same config file.
  if (earlierId === undefined) {
    return listsOwnHost(run, [], snapshot) ? states.find((state) => hasFileOf(state, chosen)) : undefined;
  }
  const memories = await Promise.all(states.map((state) => memoryIn(run, state)));
  return states.find((state, index) =>
    state.owner?.clusterId === earlierId || memories[index]?.former?.includes(earlierId)
  );
}

/**
 * Whether a snapshot is known to be the cluster's own after an unfinished recovery: its manifest says so, or the unfinished
 * restore has used a snapshot of the same hosts.
 */
async function isKnownSnapshot(
  run: Composition,
  state: OwnedState,
  snapshot: ClusterEvidence["snapshot"],
): Promise<boolean> {
  const { former = [], replacement } = await memoryIn(run, state) ?? {};
  const { clusterId = "" } = snapshot ?? {};
  return clusterId === state.owner?.clusterId || former.includes(clusterId) ||
    snapshotHosts(snapshot).some((address) => replacement?.snapshotHosts?.includes(address));
}

/**
 * The copy's name in the manager's records. An unfinished restore of foreign data has left a pending name, which applies
 * unless the cluster is known to keep its own data.
 */
function recordedCopyName(
  { state: presumed }: RunIngredients,
  shownId: string | undefined,
  state: OwnedState | undefined,
  keepsOwnData: boolean,
): string | undefined {
  if (state !== undefined) return keepsOwnData ? state.owner?.copyName : copyNameOf(state.owner);
  // The cluster that such a restore has started has no record yet, and a member that was joining it has no latch.
  return shownId !== undefined && presumed.isProven ? presumed.owner?.pendingCopyName : undefined;
}

/**
 * The state directory of the cluster that an unfinished recovery has replaced on these nodes. The new cluster gets its own
 * record only with its first quorum. A copy never gets its original's directory.
 */
function stateOfPredecessor(
  { state: presumed }: RunIngredients,
  shownId: string | undefined,
  { nodes }: Observation,
): OwnedState | undefined {
  const recordedId = presumed.owner?.clusterId;
  if (shownId === undefined || recordedId === undefined || !presumed.isProven) return undefined;
  const isReplaced = formerClusters(nodes).has(recordedId) && !originalClusters(nodes).includes(recordedId);
  return isReplaced ? presumed : undefined;
}

/**
 * The cluster whose data or latches the nodes have, unless it was replaced already, or `--gone` names the hosts of
 * another cluster. The nodes may still hold an earlier test restore.
 */
function meantClusterOnNodes(
  { root, chosen }: RunIngredients,
  evidence: ClusterEvidence,
): string | undefined {
  const { seen, snapshot, gone } = evidence;
  const replaced = formerClusters(seen.nodes);
  const all = Object.values(seen.nodes).filter(({ data }) => data.state !== "pristine");
  const shownId = likeliestCluster(all, all.flatMap(clusterIdsOn).filter((id) => !replaced.has(id)));
  const isGone = ({ address }: OldVoter): boolean => gone.includes(address);
  if (shownId === undefined || votersOnNodes(seen, shownId).some(isGone)) return shownId;
  const namedId = stateWithHost(statesOf(root, chosen), gone)?.owner?.clusterId;
  const namesOther = namedId === undefined ? votersIn(snapshot).some(isGone) : namedId !== shownId;
  return namesOther ? undefined : shownId;
}

/**
 * The recorded cluster that the operator means. If the nodes show no cluster, `--gone`, the config or the snapshot
 * identifies it.
 */
function recordOf(
  { root, chosen, state: presumed }: RunIngredients,
  shownId: string | undefined,
  { snapshot, gone }: ClusterEvidence,
): OwnedState | undefined {
  const states = [presumed, ...statesOf(root, chosen)].filter(({ owner }) => owner?.clusterId !== undefined);
  if (shownId !== undefined) return states.find(({ owner }) => owner?.clusterId === shownId);
  const inSnapshot = (snapshot?.members ?? []).flatMap(({ peerUrls }) => hostIn(peerUrls) ?? []);
  const byAddress = stateWithHost(states, gone);
  if (byAddress !== undefined || inSnapshot.some((address) => gone.includes(address))) return byAddress;
  const byName = states.find(({ owner }) => owner?.hosts.some(({ name }) => gone.includes(name)));
  return states.find(({ isProven }) => isProven) ?? stateWithHost(states, inSnapshot) ?? byName ??
    (snapshot?.members === undefined ? states[0] : undefined);
}

/**
 * Whether the snapshot is of another cluster than the one with these voters. A cluster's own snapshot lists other hosts
 * too, once all of them were replaced. That is assumed if this config has managed the cluster before, unless another
 * recorded cluster has those hosts.
 */
function getsForeignData(
  run: Composition,
  { root, chosen }: RunIngredients,
  state: OwnedState | undefined,
  voters: readonly OldVoter[],
  { snapshot }: ClusterEvidence,
): boolean {
  const inSnapshot = snapshotHosts(snapshot);
  if (inSnapshot.length === 0 || listsOwnHost(run, voters, snapshot)) return false;
  if (state === undefined) return true;
  const others = statesOf(root, chosen).filter(({ dir }) => dir !== state.dir);
  const isNewConfig = state.owner?.config !== undefined && !hasFileOf(state, chosen);
  return isNewConfig || stateWithHost(others, inSnapshot) !== undefined;
}

/** Whether a member of the snapshot is a voter of the cluster on the nodes, or one of these nodes. */
function listsOwnHost(
  { service, target }: Composition,
  voters: readonly OldVoter[],
  snapshot: ClusterEvidence["snapshot"],
): boolean {
  const inSnapshot = snapshotHosts(snapshot);
  return voters.some(({ address }) => inSnapshot.includes(address)) ||
    (snapshot?.members ?? []).some((member) => target.nodes.some((node) => service.claims(member, node)));
}

function votersOf(
  shownId: string | undefined,
  state: OwnedState | undefined,
  { seen, snapshot }: ClusterEvidence,
): readonly OldVoter[] {
  const recorded: readonly OldVoter[] = state?.owner?.hosts ?? [];
  const listed = shownId === undefined ? [] : votersOnNodes(seen, shownId);
  if (listed.length === 0) {
    return recorded.length > 0 || shownId !== undefined ? recorded : votersIn(snapshot);
  }
  // Use the voters from both the nodes and the record. Either may be newer, and a voter that only one of them lists may
  // still serve.
  const addresses = new Set([...listed, ...recorded].map(({ address }) => address));
  return [...addresses].flatMap((address) => {
    const own = recorded.find((voter) => voter.address === address);
    const voter = listed.find((one) => one.address === address);
    return voter === undefined
      ? own ?? []
      : { ...voter, endpoint: own?.endpoint, machine: voter.machine ?? own?.machine };
  });
}

/** The voters in the rosters of this cluster, and in the member lists that its nodes have. */
function votersOnNodes({ nodes, members }: Observation, clusterId: string): readonly OldVoter[] {
  const holders = Object.values(nodes).filter((facts) => clusterIdsOn(facts).includes(clusterId));
  const latched = holders.flatMap(({ latch }) =>
    typeof latch === "string" ? [] : (latch.roster ?? []).filter(({ node }) => latch.voters.includes(node))
  ).flatMap(({ member, node, peerUrl, machine }): readonly OldVoter[] => {
    const address = hostIn([peerUrl]);
    return address === undefined ? [] : [{ name: node, id: member, address, peerUrls: [peerUrl], machine }];
  });
  return [
    ...latched,
    ...[...members, ...holders.flatMap(({ storedMembers = [] }) => storedMembers)].flatMap(asVoter),
  ];
}

const votersIn = (snapshot: ClusterEvidence["snapshot"]): readonly OldVoter[] =>
  (snapshot?.members ?? []).flatMap(asVoter);

/** The addresses of the voters that a snapshot lists. */
export const snapshotHosts = (snapshot: ClusterEvidence["snapshot"]): readonly string[] =>
  votersIn(snapshot).map(({ address }) => address);

function asVoter({ id, name, role, peerUrls }: RecordedMember): readonly OldVoter[] {
  const address = hostIn(peerUrls);
  return role === "voter" && address !== undefined ? [{ name: name || id, id, address, peerUrls }] : [];
}

const hostIn = (peerUrls: readonly string[]): string | undefined =>
  peerUrls.flatMap((url) => endpointIn(url)?.host ?? [])[0];

/**
 * Whether this node has data of the cluster `shownId` that is not suspected to be a copy from another host. This
 * identifies the old cluster's hosts if no record lists its voters.
 */
const hasOwnData = (facts: NodeFacts | undefined, shownId: string | undefined): boolean =>
  facts !== undefined && facts.possibleCopy === undefined && clusterIdsOn(facts).some((id) => id === shownId);

/** Whether the node is this voter's host at its usual address. */
function isAt({ service }: Composition, seen: Observation, voter: OldVoter, node: NodeConfig): boolean {
  const facts = seen.nodes[node.name];
  if (facts?.possibleCopy !== undefined) return false;
  if (voter.endpoint === endpointOf(node)) return true;
  const { name, peerUrls } = voter;
  const hasAddress = node.address === voter.address ||
    service.claims({ id: "", name, role: "voter", peerUrls, clientUrls: [] }, node);
  // A matching address is not enough if the SSH endpoint differs, because a host in a separate network may have the
  // same address. The machine id must then match too.
  const mayBeMachine = voter.machine === facts?.machine?.id || hasPlaceholder(facts?.machine, voter.machine);
  if (hasAddress) return voter.endpoint === undefined || mayBeMachine;
  // Behind NAT, or on a second network, the member's data has not moved although the addresses differ.
  const hasData = typeof facts?.data.identity === "object" && facts.data.identity.memberId === voter.id;
  return hasData && facts?.staleAddress === undefined && voter.endpoint === undefined;
}

function isMachineOf(voter: OldVoter, voters: readonly OldVoter[], facts: NodeFacts | undefined): boolean {
  if (voter.machine === undefined || voter.machine !== facts?.machine?.id) return false;
  return facts.possibleCopy === undefined &&
    voters.every((other) => other.name === voter.name || other.machine !== voter.machine);
}

/**
 * Finds out whether an old voter outside the config still serves. `facts` is the check of its host, if this manager can
 * identify the host. Otherwise the config's nodes test its member's port.
 */
async function ask(
  run: Composition,
  seen: Observation,
  voter: OldVoter,
  known: KnownHost | undefined,
  facts: NodeFacts | undefined,
): Promise<OldHost> {
  const names = known === undefined ? { name: voter.name, addresses: [voter.address] } : namesOf(known);
  const host = { ...names, isVoter: true, isRecorded: known !== undefined };
  // The recorded SSH name may lead to a node of the config that has a new address. That is not a separate host.
  if (facts?.reached) {
    return { ...host, state: locationOf(facts, seen) === "inConfig" ? "silent" : stateOf(facts) };
  }

  const [near] = run.target.desired;
  const isTaken = run.target.nodes.some(({ address }) => address === voter.address);
  if (near === undefined || isTaken) return { ...host, state: "silent" };
  const ports = run.service.ports?.(near).filter(({ use }) => use === "peer") ?? [];
  const urls = voter.peerUrls.length > 0
    ? voter.peerUrls
    : ports.map(({ port }) => hostAndPort(voter.address, port));
  return {
    ...host,
    state: await testRecordedAddress(run, seen, near, urls) === "answers" ? "answers" : "silent",
  };
}
