/**
 * S3: a joiner is no witness for itself. A host's own settings can make an empty member elect itself, with the ids of the real
 * cluster. It then passes every health check, and clients that reach it get empty data. docs/design/membership.md has
 * the argument.
 *
 * Source: Ceph 16.2 with `mon_initial_members`, which removes all other monitors from the map of a new store.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { decide, WHICH_CLUSTER } from "../../model/advice/decision.ts";
import type { JoinRecord } from "../../model/quorum/join_record.ts";
import { hasTrustedList, listKey } from "../../model/quorum/member_lists.ts";
import type { NodeFacts, ServiceView } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { isCounter } from "../../model/history/position.ts";
import { dataAside, markAside } from "../../model/advice/procedures.ts";
import { isSplit } from "../../model/problems/problem.ts";
import type { Decision, Refusal } from "../../model/problems/refusal.ts";

/** The views with a trusted member list, on the nodes that have no unconfirmed join. */
const witnessViews = (nodes: readonly NodeFacts[]): readonly ServiceView[] =>
  nodes.flatMap(({ join, view }) => join === undefined && view && hasTrustedList(view) ? [view] : []);

/**
 * In some services only the leader can prove the quorum. If a joiner leads there, no other member has a trusted list. A
 * member then confirms the join by naming the joiner as its leader, if it is also in the quorum that the joiner reports.
 */
function followsWithoutReading({ join, view }: NodeFacts, leader: ServiceView): boolean {
  if (join !== undefined || view?.identity === undefined || leader.identity === undefined) return false;
  const cannotRead = view.linearizable === "unknown" && view.couldRead !== true;
  const follows = view.local === "yes" && view.identity.clusterId === leader.identity.clusterId &&
    view.leaderId === leader.identity.memberId;
  return cannotRead && follows && leader.inQuorum?.includes(view.identity.memberId) === true;
}

/** Whether a member that is no joiner has the member of this view in its own quorum. */
export function isConfirmed(view: ServiceView, nodes: readonly NodeFacts[]): boolean {
  const { identity, leaderId } = view;
  if (nodes.some((other) => followsWithoutReading(other, view))) return true;
  return identity !== undefined && witnessViews(nodes).some((witness) => {
    if (witness.identity?.clusterId !== identity.clusterId) return false;
    if (witness.inQuorum !== undefined) return witness.inQuorum.includes(identity.memberId);
    const hasOtherLeader = leaderId !== undefined && witness.leaderId !== undefined &&
      witness.leaderId !== leaderId;
    return !hasOtherLeader && witness.members?.some(({ id }) => id === identity.memberId) === true;
  });
}

/** Whether one of the earlier voters of this join is in a quorum. */
const witnessServes = ({ witnesses }: JoinRecord, nodes: readonly NodeFacts[]): boolean =>
  witnessViews(nodes).some(({ identity }) => witnesses.includes(identity?.memberId ?? ""));

/**
 * Whether the joiner reports a quorum whose member list lacks all other earlier voters. The record may have outlasted
 * them, because its run was killed. The members that have replaced them then confirm the join.
 */
function reportsOwnQuorum({ join, view }: NodeFacts, nodes: readonly NodeFacts[]): boolean {
  if (join === undefined || view === undefined || view.pristine === "yes") return false;
  const ids = view.members?.map(({ id }) => id) ?? [];
  if (!hasTrustedList(view) || ids.some((id) => join.witnesses.includes(id))) return false;
  const peers = nodes.filter((other) => ids.includes(other.view?.identity?.memberId ?? ""));
  return witnessServes(join, nodes) || !isConfirmed(view, peers);
}

/** Whether this node has, or may have, a trace of that cluster. */
const mayKnowCluster = ({ reached, view, data, latch }: NodeFacts, clusterId: string): boolean =>
  !reached ||
  [view?.identity, data.identity, latch].some((ids) =>
    ids === "unknown" || (typeof ids === "object" && ids.clusterId === clusterId)
  );

/** Whether the member lacks something that the cluster had before the join: its id, or a committed position. */
function lacksClusterData({ clusterId, committed }: JoinRecord, view: ServiceView): boolean {
  const isBehind = Object.entries(committed).some(([counter, before]) => {
    const now = view.committed?.[counter];
    return isCounter(now) && BigInt(now) < BigInt(before);
  });
  return isBehind || view.identity?.clusterId !== clusterId;
}

/**
 * The proof of the run that has found the node empty, and has started it. If no witness serves, a joiner with all that the
 * cluster had may have joined, and an operator may have removed the witnesses since.
 */
function isProvenAfterStart({ join, view }: NodeFacts, nodes: readonly NodeFacts[]): boolean {
  if (join === undefined || view === undefined) return false;
  if (witnessServes(join, nodes)) return true;
  if (!nodes.some((node) => mayKnowCluster(node, join.clusterId))) return false;
  return view.alwaysAlone === true || lacksClusterData(join, view);
}

/** Whether the cluster of this join has a quorum that includes one of the witnesses. */
const witnessesHoldQuorum = ({ clusterId, witnesses }: JoinRecord, nodes: readonly NodeFacts[]): boolean =>
  witnessViews(nodes).some(({ identity, inQuorum = [] }) =>
    identity?.clusterId === clusterId && [identity.memberId, ...inQuorum].some((id) => witnesses.includes(id))
  );

/**
 * The proof of a later run. A restore by hand also gives another id and a lower position, but it needs a new process. The
 * process that was started empty can have got the cluster's data only by joining.
 */
function isProvenLater({ join, view, activity }: NodeFacts, nodes: readonly NodeFacts[]): boolean {
  if (join === undefined || view === undefined || activity === undefined) return false;
  const wasStartedEmpty = join.processes?.includes(activity.run) === true;
  return wasStartedEmpty && lacksClusterData(join, view) && witnessesHoldQuorum(join, nodes);
}

/**
 * Whether the data on this node is proven to be that of a cluster which it has started instead of joining.
 * `isJustStarted`: this run has found the node empty, and has begun its join.
 */
export function hasOwnCluster(
  facts: NodeFacts,
  nodes: readonly NodeFacts[],
  isJustStarted: boolean,
): boolean {
  const { join, view } = facts;
  // An operator has confirmed the stop of one process. Any later one may have other data, and needs a new confirmation.
  const isStillGivenUp = facts.fenced === "yes" && facts.process === "no";
  const isStopBegun = join?.servedAlone === true && join.keptIn === undefined &&
    (!join.isGivenUp || isStillGivenUp);
  if (reportsOwnQuorum(facts, nodes)) {
    return isStopBegun || (isJustStarted && isProvenAfterStart(facts, nodes)) || isProvenLater(facts, nodes);
  }
  if (!isStopBegun) return false;
  // Quorate does not set the data of a process with another role aside, so an operator has moved it.
  if (facts.sharesProcess && facts.data.state === "empty") return false;
  // An operator may have added the member by hand since.
  return view === undefined || !isConfirmed(view, nodes);
}

/** Whether the joiner on this node serves without the earlier voters. No wait for its join can then succeed. */
export function joinerServesApart({ nodes }: Observation, node: string): boolean {
  const facts = nodes[node];
  return facts !== undefined && reportsOwnQuorum(facts, Object.values(nodes));
}

export const runsOwnCluster = ({ impostor, process }: NodeFacts): boolean =>
  impostor === "joiner" && process === "yes";

/**
 * Whether the data of that cluster is set aside now. Without a quorum it stays, because only the earlier voters can prove that
 * it is not the last copy. The directory of a process with another role, such as a Kafka broker, may have other data too.
 */
export const setsOwnClusterAside = (facts: NodeFacts, seen: Observation): boolean =>
  seen.state === "held" && !facts.sharesProcess;

/**
 * Adds a conflict for each joiner that serves without the earlier voters, and may or may not have the real data. If those
 * voters serve too, it takes the place of the other conflicts, whose advice knows nothing of the join.
 */
export function withLoneJoiners(
  conflicts: readonly Refusal[],
  nodes: readonly NodeFacts[],
  service: string,
): readonly Refusal[] {
  const lone = nodes.filter((facts) => reportsOwnQuorum(facts, nodes));
  const [only, ...further] = lone;
  if (only?.join === undefined || further.length > 0 || !witnessesHoldQuorum(only.join, nodes)) {
    const undecided = lone.map((facts): Refusal => ({
      rule: "S3",
      evidence: loneJoinerText(facts),
      ...joinerOrWitnesses(facts, nodes, service),
      reason: { kind: "joinerServedAlone", node: facts.node },
    }));
    return [...conflicts, ...undecided];
  }
  const decision = joinerOrWitnesses(only, nodes, service);
  const split: Refusal = conflicts.find(isSplit) ?? {
    rule: "S3",
    evidence: "two clusters serve at once",
    ...decision,
    reason: { kind: "twoLeaders", nodes: [only.node] },
  };
  return [{ ...split, ...decision, evidence: `${split.evidence}. ${loneJoinerText(only)}` }];
}

const loneJoinerText = ({ node }: NodeFacts): string =>
  `${node} serves without the voters that it was to join. It may have started empty, or have restored or ` +
  "newer data, so Quorate has not stopped it";

function joinerOrWitnesses(facts: NodeFacts, nodes: readonly NodeFacts[], service: string): Decision {
  const { node, join, view } = facts;
  const earlier = nodes.filter(({ node: name, data: { identity } }) =>
    name !== node && typeof identity === "object" && identity.clusterId === join?.clusterId &&
    !view?.members?.some(({ id }) => id === identity.memberId)
  );
  const keepJoiner = markAside(service, [node], "witnesses");
  const giveUpJoiner = dataAside([facts]);
  const areEarlierServing = join !== undefined && witnessesHoldQuorum(join, nodes);
  return decide(
    WHICH_CLUSTER,
    "the writes of the cluster that you give up",
    [
      `it is the one on ${node}`,
      earlier.length > 0 ? advise(dataAside(earlier), "and", keepJoiner) : keepJoiner,
    ],
    [
      "it is that of the earlier voters",
      areEarlierServing ? giveUpJoiner : advise({ bringBack: "them" }, "and", giveUpJoiner),
    ],
  );
}

/**
 * Whether this server follows the joiner's quorum, but is no longer in its list, like a removed ZooKeeper server. It can confirm
 * no join. With another list or leader, it would be evidence of another quorum.
 */
const isRemovedFrom = ({ view: own }: NodeFacts, { view }: NodeFacts): boolean =>
  own?.identity !== undefined && own.leaderId !== undefined && view !== undefined && !hasTrustedList(own) &&
  own.identity.clusterId === view.identity?.clusterId && own.leaderId === view.leaderId &&
  listKey(own) === listKey(view);

/**
 * The refusal if each serving member has a list, but also an unconfirmed join. They cannot confirm each other, because they
 * may have formed a cluster together. `others`: the desired nodes that do not serve.
 */
export function onlyJoinersServe(
  answering: readonly NodeFacts[],
  others: readonly string[],
  service: string,
): Refusal | undefined {
  const serving = answering.filter(({ join, view }) => join && view && hasTrustedList(view));
  const isExplained = (facts: NodeFacts): boolean =>
    serving.includes(facts) || serving.every((joiner) => isRemovedFrom(facts, joiner));
  if (serving.length === 0 || !answering.every(isExplained)) return undefined;
  const nodes = serving.map(({ node }) => node);
  const names = nodes.join(", ");
  const all = answering.map(({ node }) => node).join(", ");
  const refusal = {
    rule: "S24",
    evidence: `a quorum is reported, but no earlier voter has confirmed the join of ${names}`,
    ...decide(
      advise({ check: `with the service's own client whether your data is on ${names}` }),
      "the writes of the cluster that you give up",
      ["it is", markAside(service, nodes, "witnesses")],
      ["it is not", advise({ stop: "the service", on: all }, "and", { bringBack: "the earlier voters" })],
    ),
    reason: { kind: "membersUnread", nodes },
  } as const;
  const ids = serving.map(({ view }) => view?.identity?.memberId);
  const hasOtherVoter = serving.some(({ view }) =>
    view?.members?.some(({ id, role }) => role === "voter" && !ids.includes(id))
  );
  const [other] = others;
  if (!hasOtherVoter || other === undefined) {
    return {
      ...refusal,
      preconditions: nodes.map((node) => ({ kind: "changedByHand", what: "witnesses", node })),
    };
  }
  // The answer of one earlier voter settles the question, so that comes first.
  const firstStep = advise({ findCause: other }, "and", { fix: "it" });
  return {
    ...refusal,
    evidence: `${refusal.evidence}: Quorate sees no serving member on ${others.join(", ")}`,
    firstStep,
    unblock: advise(firstStep, { if: "the earlier voters are gone for good", do: refusal.unblock }),
    loses: null,
  };
}
