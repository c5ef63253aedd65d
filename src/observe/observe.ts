/**
 * Combines the answers of all nodes into one observation. Where their views disagree, that is a conflict, never an
 * average.
 *
 * @module
 */
import { quorumOver } from "../model/network.ts";
import type { HostNode, NodeFacts, RecordedMember, ServiceView } from "../model/node.ts";
import { formerClusters, type Member, neverStarted, type Observation } from "../model/observation.ts";
import { quorumOf } from "../model/quorum.ts";
import type { Tri } from "../model/tri.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import { hasTrustedList, listsDiffer } from "../model/member_lists.ts";
import {
  foreignData,
  latchedClusters,
  likeliestCluster,
  sameIdsOtherData,
  selfContradiction,
  twoClusters,
  withIdsCompared,
} from "../rules/s03_identity.ts";
import { leaderGroups, twoLeaders } from "../rules/s03_leaders.ts";
import { healthOf, unprovenOf, writeFaultOf } from "../rules/s05_health.ts";
import { amongMembers, divergenceOf, type Fingerprints } from "../model/divergence.ts";
import { matchMembers } from "./match.ts";
import { withMaintenance } from "./maintenance.ts";
import { withCompleteIds } from "./partial_ids.ts";
import { withoutQuorum } from "./without_quorum.ts";

/** What of a plugin's service observing needs. */
export type Reader = Pick<
  Service,
  "name" | "claims" | "caughtUp" | "completeId" | "compareClusterIds" | "lacksAskPeers"
>;

interface Seen {
  /** One entry for every host under `nodes:`. */
  readonly facts: Readonly<Record<string, NodeFacts>>;
  /** What members that hold quorum say of members whose own nodes could not be asked: member id → a read went through. */
  readonly peers: Readonly<Record<string, Tri>>;
  /** The manager's monotonic clock, in milliseconds. */
  readonly at: number;
  readonly inspection?: Inspection;
  /** The keys of the groups that have followed different leaders in several checks in a row (S3). */
  readonly lastingLeaders?: readonly string[];
}

/** The results of checks that are too expensive for every run: the network between the members, and hashes of their data. */
export type Inspection = Pick<Observation, "divergence" | "blocked" | "notices">;

/**
 * Views that count: a package's pristine default is no cluster (S1), and one that a person gave up is this service no more,
 * even if it serves (S19).
 */
const viewsOf = (facts: Seen["facts"], former = formerClusters(facts)) =>
  Object.entries(facts).flatMap(([node, { view }]) =>
    view !== undefined && view.pristine !== "yes" && !former.has(view.identity?.clusterId ?? "")
      ? [[node, view] as const]
      : []
  );

/** Compares all vantages. Pure. */
export function observe(reader: Reader, nodes: readonly HostNode[], answers: Seen): Observation {
  const seen = { ...answers, facts: withCompleteIds(answers.facts, reader.completeId) };
  const former = formerClusters(seen.facts);
  const byNode = viewsOf(seen.facts, former);
  const latched = latchedClusters(Object.values(seen.facts));
  const latchesOf = (view: ServiceView): number =>
    latched.filter((id) => id === view.identity?.clusterId).length;
  // Two clusters are a conflict (S3). The report is then about the one with the most latches, whatever the order of the nodes.
  // A member that started alone on an empty disk may have the same cluster id.
  const isAlone = (view: ServiceView): number => Number(view.alwaysAlone === true);
  const truths = byNode.filter(([, v]) => hasTrustedList(v))
    .sort(([, a], [, b]) => latchesOf(b) - latchesOf(a) || isAlone(a) - isAlone(b));
  const hasOwnId = (view: ServiceView): boolean =>
    view.identity?.clusterId === truths[0]?.[1].identity?.clusterId;
  const byIds = [
    ...twoClusters(truths, Object.values(seen.facts)),
    ...sameIdsOtherData(truths, Object.values(seen.facts)),
  ];
  const groups = byIds.length > 0 ? [] : leaderGroups(truths, seen.lastingLeaders ?? []);
  const strangers = groups.slice(1).flatMap(({ nodes }) => nodes);
  const rivals = new Set(
    truths.filter(([node, v]) => !hasOwnId(v) || strangers.includes(node)).map(([, v]) => v),
  );
  const trusted = truths.map(([, v]) => v).filter((v) => !rivals.has(v));
  const views = byNode.map(([, v]) => v).filter((v) => !rivals.has(v));
  const clusterId = trusted[0]?.identity?.clusterId;
  const held = clusterId !== undefined;

  // Without quorum a local list is evidence only: the one with the highest applied index is the least old (S2).
  const source = held ? trusted[0] : newest(views.filter((v) => v.members !== undefined));
  const list = withLearners(source?.members ?? [], views, clusterId).map((m) => atPresentHost(m, seen.facts));
  const cluster = clusterId ?? source?.identity?.clusterId;
  // Without a quorum, the newest list may be that of a stray cluster.
  const all = Object.values(seen.facts);
  const own = held || cluster === undefined ? cluster : likeliestCluster(all, [
    cluster,
    ...latchedClusters(all).filter((id) => !formerClusters(seen.facts).has(id)),
  ]);
  const matched = matchMembers(list, cluster, nodes, seen.facts, reader.claims);
  const leaderId = newest(views.filter((v) => v.leaderId !== undefined && v.local === "yes"))?.leaderId;
  const leaderView = views.find((v) => v.identity?.memberId === leaderId) ??
    standIn(trusted, list.filter((m) => m.role === "voter").length);

  const inQuorum = new Set(trusted.flatMap((v) => v.inQuorum ?? []));
  const ofCluster = trusted.filter((v) => v.identity?.clusterId === cluster);
  const { blocked, notices } = seen.inspection ?? {};
  const divergence = !held ? undefined : amongMembers(seen.inspection?.divergence, list) ??
    divergenceOf(list, fingerprintsOf(views, clusterId));
  const members = list.map((member): Member => {
    const node = matched.nodeOf.get(member.id);
    const facts = node === undefined ? undefined : seen.facts[node];
    const view = facts?.view?.identity?.memberId === member.id ? facts.view : undefined;
    const answers = view?.local === "yes" && inQuorum.has(member.id) ? "yes" : seen.peers[member.id];
    const health = facts?.view !== undefined && rivals.has(facts.view)
      ? "unhealthy"
      : healthOf(member, facts, answers);
    const writeFault = held && health === "healthy" ? writeFaultOf(member, facts, ofCluster) : undefined;
    const isCounted = held && member.role === "voter" && health === "healthy" && writeFault === undefined;
    const unproven = isCounted ? unprovenOf(member, facts, leaderView) : undefined;
    return {
      ...member,
      node,
      leader: member.id === leaderId,
      health,
      ...(writeFault && { health: "unhealthy", writeFault }),
      ...(unproven && { unproven }),
      ...(health === "unknown" && reader.lacksAskPeers && { needsAskPeers: true }),
      caughtUp: member.role !== "learner"
        ? "no"
        : view === undefined || leaderView === undefined
        ? "unknown"
        : reader.caughtUp(view, leaderView),
      version: view?.version,
      ...(divergence?.minority.includes(member.id)
        ? { health: "unhealthy", caughtUp: "no", diverged: true }
        : {}),
    };
  });
  return withMaintenance({
    service: reader.name,
    at: seen.at,
    members,
    clusterId: cluster,
    ...held ? { state: "held" } : withoutQuorum(reader, nodes, seen.facts, members),
    quorum: held
      ? quorumOver(members, blocked)
      : quorumOf(members.filter((m) => m.role === "voter").length, 0),
    nodes: seen.facts,
    conflicts: [
      ...byIds,
      ...groups.length > 0 ? twoLeaders(groups) : listsDiffer(truths),
      ...matched.conflicts,
      ...Object.values(seen.facts).flatMap(selfContradiction),
      ...foreignData(own, Object.values(seen.facts), former, {
        service: reader.name,
        voters: members.flatMap((m) => m.role === "voter" && !neverStarted(m) ? m.node ?? [] : []),
      }),
    ].map((conflict) => withIdsCompared(conflict, reader.compareClusterIds)),
    ...(divergence === undefined ? {} : { divergence }),
    ...(blocked === undefined ? {} : { blocked }),
    ...(notices === undefined ? {} : { notices }),
  });
}

/** The keys of the groups that follow different leaders, unless two clusters are proven already. It may be an election. */
export function rivalLeaders({ nodes, conflicts }: Observation): readonly string[] {
  if (conflicts.some(({ reason }) => reason?.kind === "twoClusters" || reason?.kind === "twoLeaders")) {
    return [];
  }
  return leaderGroups(viewsOf(nodes).filter(([, v]) => hasTrustedList(v))).map(({ key }) => key);
}

/** A static list names the former host of a member until its owner has restarted. */
function atPresentHost(member: RecordedMember, facts: Seen["facts"]): RecordedMember {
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
    views.flatMap((v) =>
      v?.fingerprints === undefined || v.identity === undefined || v.identity.clusterId !== clusterId
        ? []
        : [[v.identity.memberId, v.fingerprints.filter((f) => alsoApproximate || !f.approximate)]]
    ),
  );

/**
 * Who tells how far the log is when the leader's own node cannot be asked: of so many voters that every majority has one
 * of them, the newest has all that was committed.
 */
const standIn = (truths: readonly ServiceView[], voters: number): ServiceView | undefined =>
  truths.length > voters - quorumOf(voters, 0).needed ? newest(truths) : undefined;

const newest = (views: readonly ServiceView[]): ServiceView | undefined =>
  views.reduce<ServiceView | undefined>(
    (best, v) =>
      best === undefined || (v.term ?? 0n) > (best.term ?? 0n) ||
        ((v.term ?? 0n) === (best.term ?? 0n) && (v.index ?? 0n) > (best.index ?? 0n))
        ? v
        : best,
    undefined,
  );

/**
 * Members of whom nothing decisive was heard, although there is a quorum to ask about them (S4): the second round of
 * an observation asks healthy members' nodes.
 */
export const toAskPeers = (seen: Observation): readonly Member[] =>
  seen.state === "held" ? seen.members.filter((m) => m.health === "unknown") : [];
