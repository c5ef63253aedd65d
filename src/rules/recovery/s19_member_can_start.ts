/**
 * S19: whether a member can rejoin a quorum with the data on its node. `apply` and `recover` use the same function, so that
 * neither refers the operator to the other for something that the other refuses.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../../model/node.ts";
import { formerClusters, type Observation } from "../../model/observation.ts";
import { heldByPerson, unfit } from "../node_fit.ts";

/** Why the member on this node neither runs nor may be started; undefined if it runs, or `apply` would start it. */
export function cannotRun(seen: Observation, n: Pick<HostNode, "name">): string | undefined {
  const f = seen.nodes[n.name];
  const not = unfit(n, f);
  if (not !== undefined || f === undefined) return not?.evidence;
  // A running service reports its member id, even if its disk cannot be read.
  const says = f.process === "yes" ? f.view?.identity?.memberId : undefined;
  const isLatchedAs = (id: string): boolean => typeof f.latch === "string" || f.latch.memberId === id;
  if (says !== undefined && f.data.state === "unknown" && isLatchedAs(says)) return undefined;
  if (f.data.state !== "present") return withoutData(f);
  if (typeof f.data.identity === "string") return `the member id of the data on ${n.name} cannot be read`;
  const { clusterId, memberId } = f.data.identity;
  if (formerClusters(seen.nodes).has(clusterId)) {
    return `${n.name} holds data of cluster ${clusterId}, which was replaced in an earlier recovery`;
  }
  if (typeof f.latch !== "string" && !isLatchedAs(memberId)) {
    return `the data on ${n.name} is from member ${memberId}, but the node's latch names member ${f.latch.memberId}`;
  }
  if (f.process === "yes") return undefined;
  const twin = typeof f.latch === "string" ? twinOf(seen, f) : undefined;
  if (twin !== undefined) {
    return `the data on ${n.name} has the same member id, ${memberId}, as that on ${twin}`;
  }
  return mayBeGivenUp(seen, f) ?? (f.process === "no" ? heldByPerson(n, f, "stopped")?.evidence : undefined);
}

/** Another node that could run as the same member. Each of the two would cast that member's vote. A package's default proves no id. */
function twinOf({ nodes }: Observation, { node, data: { identity: own } }: NodeFacts): string | undefined {
  return Object.values(nodes).find(({ node: other, fenced, data: { state, identity, common } }) =>
    other !== node && fenced !== "yes" && state === "present" && !common && typeof identity === "object" &&
    typeof own === "object" && identity.clusterId === own.clusterId && identity.memberId === own.memberId
  )?.node;
}

function withoutData({ node, data, joining, latch }: NodeFacts): string {
  switch (data.state) {
    case "damaged":
      return `the data on ${node} is damaged: ${data.why}`;
    case "blank":
      return joining === true
        ? `the member on ${node} exited before it had joined`
        : `the data on ${node} has no Raft history. Either the disk was wiped, or the data was restored and never started`;
    case "empty":
      // Only a latch proves that the member has ever run there.
      return typeof latch === "string" ? `${node} has no data` : `${node} has lost its data`;
    default:
      return `the data on ${node} cannot be checked: ${data.why ?? "it could not be read"}`;
  }
}

/**
 * This node was fenced so that another node could start a new cluster. Only the latch of that node shows whether it did. Until
 * that latch can be read, a start here could create a second cluster.
 */
function mayBeGivenUp(seen: Observation, { node, fenced, decider }: NodeFacts): string | undefined {
  if (fenced === "no" || decider === undefined) return undefined;
  const other = seen.nodes[decider];
  return other?.reached === true && other.latch !== "unknown"
    ? undefined
    : `${node} was fenced so that ${decider} could start a new cluster, but Quorate cannot check on ${decider} whether that cluster started`;
}

export { hasFailed, hasMoved, isMute, movedText } from "../../model/member_process.ts";
