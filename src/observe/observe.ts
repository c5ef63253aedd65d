/**
 * Combines the answers of all nodes into one observation. If their views disagree, it reports a conflict instead of
 * choosing one.
 *
 * @module
 */
import { quorumOver } from "../model/network/network.ts";
import type { HostNode, NodeFacts, PossibleCopy, RecordedMember, ServiceView } from "../model/facts/node.ts";
import { formerClusters, type Member, neverStarted, type Observation } from "../model/facts/observation.ts";
import { quorumOf } from "../model/quorum/quorum.ts";
import type { Tri } from "../model/facts/tri.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { hasTrustedList } from "../model/quorum/member_lists.ts";
import { foreignData, selfContradiction, withIdsCompared } from "../rules/identity/s03_identity.ts";
import { latchedClusters, likeliestCluster } from "../model/quorum/cluster_ids.ts";
import { leaderGroups } from "../rules/identity/s03_leaders.ts";
import { amongMembers, divergenceOf, type Fingerprints } from "../model/history/divergence.ts";
import { withForeignData } from "./foreign_data.ts";
import { withOwnClusters } from "./joiners.ts";
import { matchMembers } from "./match.ts";
import { withMaintenance } from "./maintenance.ts";
import { withCompleteIds } from "./partial_ids.ts";
import { judgeMembers } from "./member_health.ts";
import { currentViews, newestView, sortViews } from "./views.ts";
import { withoutQuorum } from "./without_quorum.ts";
import { withPossibleCopies } from "./moved_data.ts";
import { runningCopies } from "../rules/identity/s03_possible_copy.ts";

/** The part of a service that an observation needs. */
export type ObservedService = Pick<
  Service,
  "name" | "claims" | "caughtUp" | "completeId" | "compareClusterIds" | "lacksAskPeers"
>;

interface Answers {
  /** One entry for every host under `nodes:`. */
  readonly facts: Readonly<Record<string, NodeFacts>>;
  /** For each member whose node could not be checked, by id: whether it serves a read for the other members. */
  readonly peers: Readonly<Record<string, Tri>>;
  /** The manager's monotonic clock, in milliseconds. */
  readonly at: number;
  readonly inspection?: Inspection;
  /** The keys of the groups that have followed different leaders in several checks in a row (S3). */
  readonly lastingLeaders?: readonly string[];
  /** By node: the data that tests have not proven to be on its member's machine (S3). */
  readonly copies?: Readonly<Record<string, PossibleCopy>>;
  /** The nodes that this run has found empty, and whose join it has begun (S3). */
  readonly startedEmpty?: readonly string[];
  /** The data of another cluster that an operator has given up for a rebuild (S15). */
  readonly confirmed?: string | undefined;
}

/** The results of checks that are too expensive for every run: the network between the members, and hashes of their data. */
export type Inspection = Pick<Observation, "divergence" | "uncompared" | "blocked" | "notices">;

/** Builds the observation from the nodes' answers. Pure. */
export function observe(reader: ObservedService, nodes: readonly HostNode[], answers: Answers): Observation {
  return withForeignData(combine(reader, nodes, answers), {
    observeWith: (facts) =>
      combine(reader, nodes, { ...answers, facts: { ...answers.facts, [facts.node]: facts } }),
    isAt: (member, name) => nodes.some((node) => node.name === name && reader.claims(member, node)),
    confirmed: answers.confirmed,
  });
}

function combine(reader: ObservedService, nodes: readonly HostNode[], answers: Answers): Observation {
  const identified = withCompleteIds(answers.facts, reader.completeId);
  const facts = withPossibleCopies(
    withOwnClusters(identified, answers.startedEmpty ?? []),
    answers.copies ?? {},
  );
  const views = sortViews(facts, answers.lastingLeaders ?? [], reader.name);
  const servingId = views.trusted[0]?.identity?.clusterId;
  const hasQuorum = servingId !== undefined;

  // Without a quorum no list is trusted, and the newest one is only evidence (S2).
  const source = hasQuorum
    ? views.trusted[0]
    : newestView(views.accepted.filter((view) => view.members !== undefined));
  const clusterId = source?.identity?.clusterId;
  const list = withLearners(source?.members ?? [], views.accepted, servingId).map((member) =>
    atPresentHost(member, facts)
  );
  const { nodeOf, conflicts: matchConflicts } = matchMembers(list, clusterId, nodes, facts, reader);

  const { blocked, notices, uncompared, divergence: inspected } = answers.inspection ?? {};
  const divergence = hasQuorum
    ? amongMembers(inspected, list) ?? divergenceOf(list, fingerprintsOf(views.accepted, servingId))
    : undefined;
  const members = judgeMembers(reader, list, {
    nodes: facts,
    nodeOf,
    peers: answers.peers,
    views,
    hasQuorum,
    divergence,
  });
  const voters = members.filter(({ role }) => role === "voter");

  const ownId = servingId ?? likeliestOwnCluster(clusterId, facts);
  const startedVoters = voters.filter((voter) => !neverStarted(voter)).flatMap(({ node }) => node ?? []);
  const conflicts = [
    ...runningCopies(Object.values(facts)),
    ...views.conflicts,
    ...matchConflicts,
    ...Object.values(facts).flatMap((node) => selfContradiction(node, reader.name)),
    ...foreignData(ownId, Object.values(facts), formerClusters(facts), {
      service: reader.name,
      voters: startedVoters,
    }),
  ];
  return withMaintenance({
    service: reader.name,
    at: answers.at,
    members,
    clusterId,
    ...hasQuorum ? { state: "held" } : withoutQuorum(reader, nodes, facts, members),
    quorum: hasQuorum ? quorumOver(members, blocked) : quorumOf(voters.length, 0),
    nodes: facts,
    conflicts: conflicts.map((conflict) => withIdsCompared(conflict, reader.compareClusterIds)),
    ...divergence && { divergence },
    ...uncompared && { uncompared },
    ...blocked && { blocked },
    ...notices && { notices },
  });
}

/**
 * The id of the cluster that is most likely this service. Without a quorum, the newest member list may be that of a
 * stray cluster, so the clusters in the latches are candidates too.
 */
function likeliestOwnCluster(listedId: string | undefined, facts: Answers["facts"]): string | undefined {
  if (listedId === undefined) return undefined;
  const nodes = Object.values(facts);
  const former = formerClusters(facts);
  return likeliestCluster(nodes, [listedId, ...latchedClusters(nodes).filter((id) => !former.has(id))]);
}

/**
 * The keys of the groups that follow different leaders, which may only be an election. Empty if two clusters are
 * already proven.
 */
export function rivalLeaders({ nodes, conflicts }: Observation): readonly string[] {
  if (conflicts.some(({ reason }) => reason?.kind === "twoClusters" || reason?.kind === "twoLeaders")) {
    return [];
  }
  return leaderGroups(currentViews(nodes).filter(([, view]) => hasTrustedList(view)), nodes).map(({ key }) =>
    key
  );
}

/**
 * Corrects the peer URLs of a member that has moved to a new host. A static member list names the former host until the
 * server that holds the list has restarted.
 */
function atPresentHost(member: RecordedMember, facts: Answers["facts"]): RecordedMember {
  const move = Object.values(facts).find(({ data: { identity }, tookOver }) =>
    tookOver && typeof identity === "object" && identity.memberId === member.id
  )?.tookOver;
  return move === undefined
    ? member
    : { ...member, peerUrls: member.peerUrls.map((url) => move.from.includes(url) ? move.to : url) };
}

/** Adds the learners that only their own nodes report. `clusterId` is undefined without a quorum. */
function withLearners(
  list: readonly RecordedMember[],
  views: readonly ServiceView[],
  clusterId: string | undefined,
): readonly RecordedMember[] {
  return views.reduce((all, { learner, identity }) => {
    const isOurs = learner !== undefined && clusterId !== undefined && identity?.clusterId === clusterId;
    return isOurs && all.every((m) => m.id !== learner.id) ? [...all, learner] : all;
  }, list);
}

/** The fingerprints that the members of one cluster reported in their checks. */
export const fingerprintsOf = (
  views: readonly (ServiceView | undefined)[],
  clusterId: string | undefined,
  alsoApproximate = false,
): Fingerprints =>
  Object.fromEntries(
    views.flatMap((view) => {
      const { fingerprints, identity } = view ?? {};
      if (fingerprints === undefined || identity === undefined || identity.clusterId !== clusterId) return [];
      return [[identity.memberId, fingerprints.filter(({ approximate }) => alsoApproximate || !approximate)]];
    }),
  );

/** The members whose health is unknown although the cluster serves. A second round asks the healthy members about them (S4). */
export const toAskPeers = (seen: Observation): readonly Member[] =>
  seen.state === "held" ? seen.members.filter((m) => m.health === "unknown") : [];
