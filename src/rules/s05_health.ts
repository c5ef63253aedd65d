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
import type { NodeFacts, RecordedMember, ServiceView, WriteFault } from "../model/node.ts";
import type { Member } from "../model/observation.ts";
import type { Unproven } from "../model/proof.ts";
import type { Tri } from "../model/tri.ts";
import { diskFault } from "./node_fit.ts";

/** Judges one member by its own node where that could be asked, otherwise by its peers' answer. `answer` is undefined until they are asked. */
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
  // Between two crashes, a process may follow the leader for a moment. Its peers would vouch for it.
  if (facts?.activity?.crashLoop !== undefined && isItsNode(member, facts)) return "unhealthy";
  // A server that does not serve may not report its id. If its peers cannot tell either, its failed read decides.
  const failsWithoutId = view?.linearizable === "no" && view.identity === undefined;
  if (answer === "unknown" && failsWithoutId && facts && isItsNode(member, facts)) return "unhealthy";
  // The peers are asked with the same config and credentials, so their failure is no second piece of evidence.
  if (peers === "no" && view?.toQuery !== undefined && view.leaderless !== "yes") return "unknown";
  return asHealth(peers);
}

/** Why a voter that answers does not count. Its disk comes first: while that is full, no restart helps. */
export function writeFaultOf(
  member: RecordedMember,
  facts: NodeFacts | undefined,
  views: readonly ServiceView[],
): WriteFault | undefined {
  if (member.role !== "voter") return undefined;
  // A member on a full disk may fail its own node's query, and answer its peers a moment later.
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
 * What a healthy voter has not proven on its own node; undefined if it counts. The other members see only that it answers. The check
 * itself makes a write, so an idle cluster gives the proof too.
 */
export function unprovenOf(
  member: RecordedMember,
  facts: NodeFacts | undefined,
  leader?: ServiceView,
): Unproven | undefined {
  if (facts?.reached !== true) {
    return { lacks: "check", why: facts?.trouble?.detail ?? "its node was not checked" };
  }
  // Open files stay writable, as after a recursive `chown`. An election needs a new file in ZooKeeper and in Kafka.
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

/** A member that was only checked a moment before the leader is checked again (src/engine/facts/refresh.ts). */
function lagOf({ storageProof, index }: ServiceView, leader: ServiceView | undefined): Unproven | undefined {
  if (storageProof !== "index" || index === undefined || leader?.index === undefined) return undefined;
  if (index >= leader.index) return undefined;
  return { lacks: "write", why: `it stays behind the leader, at index ${index} of ${leader.index}` };
}

/** The node's data or latch has the member's id. A member that has never started has only its address. */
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

/** S4: a member of unknown health is not dead. */
export const isDead = (member: Member): boolean => member.health === "unhealthy";
