/**
 * S5 two health signals, and S4 unreachable is not dead. A member is healthy if it serves a linearizable read and answers
 * a status request, and if it can acknowledge a write: the other members may commit what it answers. An SSH failure proves nothing about it: the members that hold the quorum are asked instead, and if
 * they cannot tell, its health is unknown. Their word never counts for the margin.
 *
 * Source: etcd's `/health` is true on a learner and on a stray cluster; ceph PR 42690 (a monitor evicted because the
 * manager could not reach it).
 *
 * @module
 */
import type { NodeFacts, RecordedMember, ServiceView, WriteFault } from "../model/node.ts";
import type { Member } from "../model/observation.ts";
import type { Unproven } from "../model/proof.ts";
import { diskFault } from "./node_fit.ts";
import type { Tri } from "../model/tri.ts";

/** Judges one member by its own node where that could be asked, otherwise by its peers' answer. `answer` is undefined until they are asked. */
export function healthOf(
  m: RecordedMember,
  node: NodeFacts | undefined,
  answer: Tri | undefined,
): Member["health"] {
  const view = node?.view, peers = answer ?? "unknown";
  if (node?.reached === true && view?.identity?.memberId === m.id) {
    // A learner serves no linearizable reads ("rpc not supported for learner"): its status has to do.
    if (m.role === "learner") return word(view.local);
    if (view.linearizable === "yes" && view.local === "yes") return "healthy";
    if (view.linearizable === "no" || view.local === "no") return "unhealthy";
  }
  // No process is proof only on a node that is known to be this member's, not where just its address points.
  if (node?.reached === true && node.process === "no" && isItsNode(m, node)) return "unhealthy";
  // Between two crashes, a process may follow the leader for a moment. Its peers would vouch for it.
  if (node?.activity?.crashLoop !== undefined && isItsNode(m, node)) return "unhealthy";
  // A server that does not serve may not say who it is. If its peers cannot tell either, its own word stands.
  if (
    answer === "unknown" && view?.linearizable === "no" && view.identity === undefined && node &&
    isItsNode(m, node)
  ) {
    return "unhealthy";
  }
  // The peers are asked with the same config and credentials, so their failure is no second piece of evidence.
  if (peers === "no" && view?.toQuery !== undefined && view.leaderless !== "yes") return "unknown";
  return word(peers);
}

/** Why a voter that answers does not count. Its disk comes first: while that is full, no restart helps. */
export function writeFaultOf(
  m: RecordedMember,
  node: NodeFacts | undefined,
  views: readonly ServiceView[],
): WriteFault | undefined {
  if (m.role !== "voter") return undefined;
  // A member on a full disk may fail its own node's query, and answer its peers a moment later.
  const isOwn = node !== undefined && (node.view?.identity?.memberId ?? m.id) === m.id;
  return (isOwn
    ? diskFault(node) ?? node.view?.writeFaults?.[m.id] ??
      (node.view?.durable === "no" ? STORES_NOTHING : undefined)
    : undefined) ??
    views.find((v) => v.writeFaults?.[m.id])?.writeFaults?.[m.id];
}

const STORES_NOTHING: WriteFault = { why: "it answers clients, but stores no write" };

/**
 * What a healthy voter has not proven on its own node; undefined if it counts. The other members see only that it answers. The check
 * itself makes a write, so an idle cluster gives the proof too.
 */
export function unprovenOf(m: RecordedMember, node: NodeFacts | undefined): Unproven | undefined {
  if (node?.reached !== true) {
    return { lacks: "check", why: node?.trouble?.detail ?? "its node was not checked" };
  }
  // Open files stay writable, as after a recursive `chown`. An election needs a new file in ZooKeeper and in Kafka.
  if (node.unwritable !== undefined) {
    return { lacks: "newFile", why: `cannot write its data in ${node.unwritable}` };
  }
  if (node.disk === undefined) return { lacks: "disk", why: "its disk could not be measured" };
  const { view } = node;
  const hasStored = view?.local === "yes" && (view.identity?.memberId ?? m.id) === m.id &&
    (view.durable ?? (view.identity === undefined ? view.linearizable : "yes")) === "yes";
  if (hasStored) return undefined;
  const why = view?.trouble ??
    (node.notRoot ? "only root can test that" : "its own node shows no stored write");
  return { lacks: "write", why };
}

const isItsNode = (m: RecordedMember, f: NodeFacts): boolean =>
  [f.data.identity, f.latch].some((i) => typeof i !== "string" && i.memberId === m.id) || m.name === "";
const word = (t: Tri): Member["health"] => (t === "yes" ? "healthy" : t === "no" ? "unhealthy" : "unknown");

/** S4: dead only where that is proven; a member of whom nothing is known is not dead. */
export const dead = (m: Member): boolean => m.health === "unhealthy";
