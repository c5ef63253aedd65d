/**
 * S5: a member is healthy if it serves a linearizable read, answers a status request, and can store a write. The write is tested
 * separately, because the other members can commit a request that this member only forwards.
 *
 * S4: an SSH failure proves nothing about a member. Quorate then asks the members that hold the quorum. If they cannot tell, the
 * member's health is unknown. Their answer never counts for the margin.
 *
 * Source: etcd's `/health` is true on a learner and on a stray cluster; ceph PR 42690 (a monitor evicted because the
 * manager could not reach it).
 *
 * @module
 */
import type { NodeFacts, RecordedMember, ServiceView, WriteFault } from "../../model/facts/node.ts";
import type { Member } from "../../model/facts/observation.ts";
import type { Unproven } from "../../model/facts/proof.ts";
import type { Tri } from "../../model/facts/tri.ts";
import { diskFault } from "../hosts/node_fit.ts";

/**
 * Decides the health of one member: from its own node if that could be checked, and otherwise from its peers' answer.
 * `answer` is undefined until the peers are asked.
 */
export function healthOf(
  member: RecordedMember,
  facts: NodeFacts | undefined,
  answer: Tri | undefined,
): Member["health"] {
  const view = facts?.view;
  const peers = answer ?? "unknown";
  if (facts?.reached === true && view?.identity?.memberId === member.id) {
    // A learner serves no linearizable reads ("rpc not supported for learner"): the status of a non-voter decides.
    if (member.role !== "voter") return asHealth(view.local);
    if (view.linearizable === "yes" && view.local === "yes") return "healthy";
    if (view.linearizable === "no" || view.local === "no") return "unhealthy";
  }
  // A missing process proves something only on the member's own node. A matching address does not identify that node.
  if (facts?.reached === true && facts.process === "no" && isItsNode(member, facts)) return "unhealthy";
  // A member in a crash loop is unhealthy, although it may follow the leader for a moment, and its peers would then
  // report it as healthy.
  if (facts?.activity?.crashLoop !== undefined && isItsNode(member, facts)) return "unhealthy";
  // A server that does not serve may not report its id. If its peers cannot tell either, its failed read decides.
  const failsWithoutId = view?.linearizable === "no" && view.identity === undefined;
  if (answer === "unknown" && failsWithoutId && facts && isItsNode(member, facts)) return "unhealthy";
  // The peers are queried with the same config and credentials that failed on this node, so their failure is not
  // independent evidence.
  if (peers === "no" && view?.toQuery !== undefined && view.leaderless !== "yes") return "unknown";
  return asHealth(peers);
}

/**
 * Why a voter that answers still does not count. A fault of its disk is reported first, because no restart helps while
 * the disk is full.
 */
export function writeFaultOf(
  member: RecordedMember,
  facts: NodeFacts | undefined,
  views: readonly ServiceView[],
): WriteFault | undefined {
  if (member.role !== "voter") return undefined;
  // Use the node's disk facts even if its member did not report an id. A member on a full disk may fail that query, and
  // answer its peers a moment later.
  const isOwn = facts !== undefined && (facts.view?.identity?.memberId ?? member.id) === member.id;
  const ownFault = isOwn ? faultOnOwnNode(member, facts) : undefined;
  return ownFault ?? views.find((view) => view.writeFaults?.[member.id])?.writeFaults?.[member.id];
}

function faultOnOwnNode({ id }: RecordedMember, facts: NodeFacts): WriteFault | undefined {
  const fault = diskFault(facts) ?? facts.view?.writeFaults?.[id];
  if (fault !== undefined) return fault;
  return facts.view?.durable === "no" ? STORES_NOTHING : undefined;
}

const STORES_NOTHING: WriteFault = { why: "it answers clients, but stores no write" };

/**
 * The evidence that a healthy voter still lacks from its own node. Undefined if it counts for the margin. Its peers see
 * only that it answers. The check makes a write of its own, so the proof also works in an idle cluster.
 */
export function unprovenOf(
  member: RecordedMember,
  facts: NodeFacts | undefined,
  leader?: ServiceView,
): Unproven | undefined {
  if (facts?.reached !== true) {
    return { lacks: "check", why: facts?.trouble?.detail ?? "its node was not checked" };
  }
  // Open files stay writable after a recursive `chown`, so the member still serves. But in ZooKeeper and Kafka, an
  // election has to create a new file.
  if (facts.unwritable !== undefined) {
    return { lacks: "newFile", why: `cannot write its data in ${facts.unwritable}` };
  }
  if (facts.disk === undefined) return { lacks: "disk", why: "its disk could not be measured" };
  const { view } = facts;
  if (view !== undefined && showsStoredWrite(member, view)) return lagOf(view, leader);
  const why = view?.trouble ??
    (facts.notRoot ? "only root can test that" : "its own node shows no stored write");
  return { lacks: "write", why };
}

/**
 * Marks a member as unproven if it is behind the leader. If it only seems to lag because it was checked a moment before
 * the leader, src/engine/view/refresh.ts checks it again.
 */
function lagOf({ storageProof, index }: ServiceView, leader: ServiceView | undefined): Unproven | undefined {
  if (storageProof !== "index" || index === undefined || leader?.index === undefined) return undefined;
  if (index >= leader.index) return undefined;
  return { lacks: "write", why: `it stays behind the leader, at index ${index} of ${leader.index}` };
}

/**
 * Whether this is the member's own node: its data or latch has the member's id. A member that has never started can be
 * matched only by its address.
 */
const isItsNode = (member: RecordedMember, facts: NodeFacts): boolean =>
  [facts.data.identity, facts.latch].some((identity) =>
    typeof identity !== "string" && identity.memberId === member.id
  ) || member.name === "";

function asHealth(isHealthy: Tri): Member["health"] {
  if (isHealthy === "unknown") return "unknown";
  return isHealthy === "yes" ? "healthy" : "unhealthy";
}

function showsStoredWrite({ id }: RecordedMember, view: ServiceView): boolean {
  if (view.local !== "yes" || (view.identity?.memberId ?? id) !== id) return false;
  if (view.durable !== undefined) return view.durable === "yes";
  // The plugin has no test for writes, so an answer with the member's id, or a linearizable read, is the best evidence.
  return view.identity !== undefined || view.linearizable === "yes";
}

/** Whether the member is proven to be down. A member of unknown health does not count as dead (S4). */
export const isDead = (member: Member): boolean => member.health === "unhealthy";
