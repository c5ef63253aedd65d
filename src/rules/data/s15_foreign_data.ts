/**
 * S15: when `rebuild` may stop another cluster on a node, and set its data aside.
 *
 * **The quorum.** The other nodes are observed without this one. They must show one cluster, without any conflict, in which a
 * majority of all voters is healthy. If the node has a vote, it counts as down. So the stop takes no vote that the quorum has.
 * One healthy voter is not enough, because nothing would tell which of two single members is the service.
 *
 * **This cluster's writes.** Each acknowledged write is on a majority, and each voter of the healthy majority has just served a
 * linearizable read. So none depends on this node. The whole rule is checked again right before the stop, and the renaming
 * waits for a quorum. After a rollback (S32), or while the members' data differs (S27), the node may have what the cluster lacks,
 * so its data stays.
 *
 * **The other cluster's writes.** They are kept, under a name that is never pruned, but no client reads them again. So only an
 * operator at a terminal decides, and only if both of these hold:
 *
 * 1. The other cluster has no further member, which would lose a vote. Its list names only this node, or else it has never had
 *    a quorum, and the other entries are the addresses of this cluster's voters.
 * 2. Nothing suggests that it is the original of this cluster, or an operator's recovery of it. Equal ids and different ids both
 *    prove nothing (docs/design/copies.md), so any one of these signs refuses:
 *    - A counter of the data is higher than this cluster's, or cannot be compared.
 *    - An identity record or the management node knows the other cluster, or knows this one as a copy.
 *    - The other cluster has served, and this one has neither identity records nor a member on the node.
 *
 * A restore by hand leaves no record. Once it is adopted and has passed its original's counters, no sign is left. The operator's
 * confirmation, which shows the counters and the clients, and the kept data cover that case.
 *
 * @module
 */
import { whoseData } from "../../model/advice/decision.ts";
import { LEAVE_SERVICE } from "../../model/advice/usual_advice.ts";
import { foreignDataText } from "../../model/facts/foreign_data.ts";
import { type NodeFacts, runsWithoutData } from "../../model/facts/node.ts";
import { type ForeignData, memberOn, originalClusters, voters } from "../../model/facts/observation.ts";
import { isCounter } from "../../model/history/position.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { RuleInput } from "../rule.ts";

type Found = Omit<ForeignData, "objection">;

/** Judges what the nodes show. `listsOnlyThisCluster`: each other entry of the data's list is at a healthy voter's address. */
export function keepsForeignData(found: Found, listsOnlyThisCluster: boolean): Refusal | undefined {
  const why = whyQuorumIsUnproven(found) ?? whyNodeIsUnfit(found.facts) ??
    whyItHasMembers(found, listsOnlyThisCluster) ?? whyItMayBeOriginal(found);
  return why === undefined ? undefined : dataStays(found, why);
}

/** Judges what only the management node knows. */
export function keepsRememberedData({ seen, memory, target }: RuleInput, found: Found): Refusal | undefined {
  const { clusterId, without, neverJoined } = found;
  if (seen.rollback !== undefined) return dataStays(found, "this cluster was rolled back");
  if (seen.divergence !== undefined) return dataStays(found, "the data of this cluster's members differs");
  if (clusterId !== undefined && clusterId !== without.clusterId && clusterId === memory.clusterId) {
    return dataStays(found, `${ORIGINAL}: this management node has recorded that cluster as the service`);
  }
  return target.recordedCopyName === undefined || neverJoined ? undefined : dataStays(found, IS_COPY);
}

const ORIGINAL = "it may be the original of this cluster";
const IS_COPY = `${ORIGINAL}, which is recorded as a copy`;

const dataStays = (found: Found, why: string): Refusal => ({
  rule: "S15",
  evidence: `${foreignDataText(found)}. \`rebuild\` leaves it in place, because ${why}`,
  ...whoseData(found.facts, LEAVE_SERVICE),
  reason: { kind: "holdsData", node: found.node, cluster: found.clusterId },
});

function whyQuorumIsUnproven({ node, without }: Found): string | undefined {
  const [conflict] = without.conflicts;
  if (conflict !== undefined) return `the other nodes disagree too: ${conflict.evidence}`;
  const healthy = voters(without).filter((voter) => voter.health === "healthy" && voter.node !== node);
  if (healthy.length < without.quorum.needed) return `a majority is not proven to be healthy without ${node}`;
  return healthy.length < 2 ? "this cluster has only one voter, so either may be the service" : undefined;
}

/** The steps stop the service's unit, and rename its configured directories. */
function whyNodeIsUnfit(facts: NodeFacts): string | undefined {
  const { process, unit, data, latch, intent } = facts;
  if (process === "unknown") return "the processes cannot be listed";
  if (process === "yes" && unit.active !== "active" && unit.active !== "activating") {
    return "its process does not run in the service's unit";
  }
  if (facts.sharesProcess) return "its process has another role too";
  if (facts.misplaced !== undefined || runsWithoutData(facts)) return "it is not in the data directory";
  if (data.state === "damaged" || (data.state === "unknown" && !data.unreadable)) {
    return `the data directory cannot be checked: ${data.why}`;
  }
  if (latch === "unknown" || intent === "unknown") return "Quorate's files on the node cannot be read";
  return intent === "none" ? undefined : "a bootstrap is unfinished there";
}

function whyItHasMembers(
  { otherMembers, neverJoined }: Found,
  listsOnlyThisCluster: boolean,
): string | undefined {
  if (neverJoined && listsOnlyThisCluster) return undefined;
  if (otherMembers === undefined) return "its member list cannot be read";
  return otherMembers.length === 0 ? undefined : `that cluster also lists ${otherMembers.join(", ")}`;
}

function whyItMayBeOriginal(found: Found): string | undefined {
  const { node, facts: { latch, possibleCopy }, neverJoined, position, clusterPosition, without } = found;
  if (typeof latch === "object" && (latch.clusterId !== without.clusterId || latch.voters.length < 2)) {
    return `${ORIGINAL}: the identity record on ${node} shows that Quorate has managed it`;
  }
  if (possibleCopy !== undefined) return "it has the ids of a member on another machine";

  const counters = Object.entries(position).flatMap(([name, own]) => {
    const ours = clusterPosition[name];
    return isCounter(own) && isCounter(ours) ? [{ name, own, ours }] : [];
  });
  const ahead = counters.find(({ own, ours }) => BigInt(own) > BigInt(ours));
  if (ahead !== undefined) {
    return `${ORIGINAL}: its ${ahead.name} is ${ahead.own}, and this cluster's is only ${ahead.ours}`;
  }
  // A member that began empty, and has never joined, has no position.
  if (counters.length === 0 && (!neverJoined || Object.keys(position).length > 0)) {
    return "its position cannot be compared with this cluster's";
  }
  if (neverJoined) return undefined;
  if (originalClusters(without.nodes).length > 0) return IS_COPY;
  const isRecorded = voters(without).some((voter) =>
    typeof without.nodes[voter.node ?? ""]?.latch === "object"
  );
  return isRecorded || memberOn(without, node) !== undefined
    ? undefined
    : `${ORIGINAL}, which is not adopted yet, and does not list ${node}`;
}
