/**
 * S3: a joiner is no witness for itself. A host's own settings can make an empty member elect itself, with the ids of the real
 * cluster. It then passes every health check, and clients that reach it get empty data. docs/design/joins.md has the argument.
 *
 * Source: Ceph 16.2 with `mon_initial_members`, which removes all other monitors from the map of a new store.
 *
 * @module
 */
import { advise } from "../model/advise.ts";
import type { Change } from "../model/change.ts";
import { decide } from "../model/decision.ts";
import type { JoinRecord } from "../model/join_record.ts";
import { hasTrustedList, listKey } from "../model/member_lists.ts";
import type { NodeFacts, ServiceView } from "../model/node.ts";
import type { Observation } from "../model/observation.ts";
import { isCounter } from "../model/position.ts";
import { markAside } from "../model/procedures.ts";
import type { Refusal } from "../model/refusal.ts";
import { RETRY } from "./retry_backoff.ts";
import type { RuleInput } from "./rule.ts";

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
 * them, because release 0.7.0 does not delete it. The members that have replaced them then confirm the join.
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

/**
 * Whether a joiner that reports its own quorum may be the real cluster all the same. Either it has joined, and an operator
 * has then removed the earlier voters: it has the cluster's id, and lacks nothing that was committed before the join. Or
 * the record is left from an earlier use of the host, and no node of this config knows the cluster that it names.
 */
function mayBeRealCluster({ join, view }: NodeFacts, nodes: readonly NodeFacts[]): boolean {
  if (join === undefined || view === undefined || witnessServes(join, nodes)) return false;
  if (!nodes.some((node) => mayKnowCluster(node, join.clusterId))) return true;
  if (view.identity?.clusterId !== join.clusterId || view.alwaysAlone === true) return false;
  const isBehind = Object.entries(join.committed).some(([counter, before]) => {
    const now = view.committed?.[counter];
    return isCounter(now) && BigInt(now) < BigInt(before);
  });
  return !isBehind;
}

/** Whether the data on this node is proven to be that of a cluster which it has started instead of joining. */
export function hasOwnCluster(facts: NodeFacts, nodes: readonly NodeFacts[]): boolean {
  const { join, view } = facts;
  if (reportsOwnQuorum(facts, nodes)) return !mayBeRealCluster(facts, nodes);
  if (!join?.servedAlone || join.keptIn !== undefined) return false;
  // Quorate does not set the data of a process with another role aside, so an operator has moved it.
  if (facts.sharesProcess && facts.data.state === "empty") return false;
  // An operator may have added the member by hand since.
  return view === undefined || !isConfirmed(view, nodes);
}

export const runsOwnCluster = ({ impostor, process }: NodeFacts): boolean =>
  impostor === "joiner" && process === "yes";

/**
 * Whether the data of that cluster is set aside now. Without a quorum it stays, because only the earlier voters can prove that
 * it is not the last copy. The directory of a process with another role, such as a Kafka broker, may have other data too.
 */
export const setsOwnClusterAside = (facts: NodeFacts, seen: Observation): boolean =>
  seen.state === "held" && !facts.sharesProcess;

export const servedAloneText = (node: string): string =>
  `${node} has started a cluster of its own instead of joining`;

/** The conflict for a joiner that serves without the earlier voters, and may or may not be the real cluster. */
export function joinerServesAlone(
  facts: NodeFacts,
  nodes: readonly NodeFacts[],
  service: string,
): readonly Refusal[] {
  if (!reportsOwnQuorum(facts, nodes)) return [];
  const { node } = facts;
  return [{
    rule: "S3",
    evidence:
      `${node} serves without the voters that it was to join, and none of them has confirmed the join`,
    ...decide(
      advise({ findOut: "what has become of those voters" }),
      "the writes of the cluster that you give up",
      ["you have removed them yourself", markAside(service, [node], "witnesses")],
      [
        "they still belong to the cluster",
        advise({ stop: "the service", on: node }, "and", { bringBack: "them" }),
      ],
    ),
    reason: { kind: "joinerServedAlone", node },
  }];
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

/** Refuses to start a node again that has served a cluster of its own. The same settings would have the same result. */
export function afterOwnCluster({ seen, request }: RuleInput, change: Change): Refusal | undefined {
  const joins = change.case === "add" || change.case === "replace" || change.case === "repairWiped";
  if (!joins) return undefined;
  const node = change.node.name;
  const { join, impostor, data, process } = seen.nodes[node] ?? {};
  if (!join?.servedAlone && impostor !== "joiner") return undefined;
  // A process with another role keeps that data in place, until an operator has moved it.
  if (request?.do === "retry" && impostor !== "joiner") return undefined;
  const state = process === "no" ? "so Quorate has stopped it" : "and its process may still run";
  return {
    rule: "S3",
    evidence: `${servedAloneText(node)}, ${state}. ` +
      `Clients may have written to that cluster; its data is in ${
        join?.keptIn ?? data?.place?.dataPath
      } on ${node}`,
    unblock: advise(
      { correct: `the setting on ${node} that lets an empty member form a cluster` },
      "and",
      { run: "quorate apply --retry" },
    ),
    reason: { kind: "joinerServedAlone", node },
    remedies: [RETRY],
  };
}
