/**
 * S19: whether a member can rejoin a quorum with the data on its node. `apply` and `recover` use the same function, so
 * that neither command recommends the other for a case that the other would refuse.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { formerClusters, type Observation } from "../../model/facts/observation.ts";
import { heldByPerson, unfit } from "../hosts/node_fit.ts";
import { copyText } from "../identity/s03_possible_copy.ts";
import { whyHistoryForbidsStart } from "../data/s32_rollback.ts";

/** Why the member on this node neither runs nor may be started; undefined if it runs, or `apply` would start it. */
export function cannotRun(seen: Observation, node: Pick<HostNode, "name">): string | undefined {
  const facts = seen.nodes[node.name];
  const refusal = unfit(node, facts);
  if (refusal !== undefined || facts === undefined) return refusal?.evidence;
  if (facts.possibleCopy !== undefined) return copyText(node.name, facts.possibleCopy);
  // A running service reports its member id, even if its disk cannot be read.
  const runningId = facts.process === "yes" ? facts.view?.identity?.memberId : undefined;
  const isLatchedAs = (id: string): boolean => typeof facts.latch === "string" || facts.latch.memberId === id;
  if (runningId !== undefined && facts.data.state === "unknown" && isLatchedAs(runningId)) return undefined;
  if (facts.data.state !== "present") return withoutData(facts);
  if (typeof facts.data.identity === "string") {
    return `the member id of the data on ${node.name} cannot be read`;
  }
  const { clusterId, memberId } = facts.data.identity;
  if (formerClusters(seen.nodes).has(clusterId)) {
    return `${node.name} holds data of cluster ${clusterId}, which was replaced in an earlier recovery`;
  }
  if (typeof facts.latch !== "string" && !isLatchedAs(memberId)) {
    return `the data on ${node.name} is from member ${memberId}, but the node's identity record names member ${facts.latch.memberId}`;
  }
  if (facts.process === "yes") return undefined;
  const laterHistory = whyHistoryForbidsStart(seen, node.name);
  if (laterHistory !== undefined) return laterHistory;
  const twin = typeof facts.latch === "string" ? twinOf(seen, facts) : undefined;
  if (twin !== undefined) {
    return `the data on ${node.name} has the same member id, ${memberId}, as that on ${twin}`;
  }
  return mayHaveBeenReplaced(seen, facts) ??
    (facts.process === "no" ? heldByPerson(node, facts, "stopped")?.evidence : undefined);
}

/** Another node whose data has the same member id. Both would cast that member's vote. A package's default id (`common`) proves nothing. */
function twinOf({ nodes }: Observation, { node, data: { identity: own } }: NodeFacts): string | undefined {
  if (typeof own === "string") return undefined;
  return Object.values(nodes).find((other) => {
    const { state, identity, common } = other.data;
    if (other.node === node || other.fenced === "yes" || state !== "present" || common) return false;
    return typeof identity === "object" && identity.clusterId === own.clusterId &&
      identity.memberId === own.memberId;
  })?.node;
}

function withoutData({ node, data, joining, latch, impostor }: NodeFacts): string {
  if (impostor === "joiner") return `the data on ${node} is that of a cluster of its own`;
  switch (data.state) {
    case "damaged":
      return `the data on ${node} is damaged: ${data.why}`;
    case "blank":
      return joining === true
        ? `the member on ${node} exited before it had joined`
        : `the data on ${node} has no Raft history. Either the disk was wiped, or the data was restored and never started`;
    case "empty":
      // Say "lost" only if a latch proves that the member has run on this node.
      return typeof latch === "string" ? `${node} has no data` : `${node} has lost its data`;
    default:
      return `the data on ${node} cannot be checked: ${data.why ?? "it could not be read"}`;
  }
}

/**
 * Why this node must not start if a recovery has fenced it. Only the latch on the recovery's node shows whether a new
 * cluster was started. Until that latch can be read, a start here could create a second cluster.
 */
function mayHaveBeenReplaced(seen: Observation, { node, fenced, decider }: NodeFacts): string | undefined {
  if (fenced === "no" || decider === undefined) return undefined;
  const other = seen.nodes[decider];
  if (other?.reached === true && other.latch !== "unknown") return undefined;
  return `${node} was fenced so that ${decider} could start a new cluster, but Quorate cannot check on ${decider} whether that cluster started`;
}
