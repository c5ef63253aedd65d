/**
 * Finds what keeps one member of a lost cluster from voting, and what an operator can remove.
 *
 * @module
 */
import { expiredOn } from "../../model/facts/certificate_expiry.ts";
import { hasFailed, isMute } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { distinct, preconditionsOf, type Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { failedLoginOf } from "../../model/advice/usual_advice.ts";
import { full, heldByPerson } from "../../rules/hosts/node_fit.ts";
import { isFrozen } from "../../rules/quorum/s24_unknown_quorum.ts";
import { nodeObjection } from "../objections.ts";
import type { Obstacle } from "./candidate.ts";
import { toWork } from "./own_errors.ts";

/**
 * The obstacles that keep this node's member from voting. `isMissing`: the member does not run, and `apply` will not
 * start it.
 */
export function obstaclesOf(seen: Observation, facts: NodeFacts, isMissing: boolean): readonly Obstacle[] {
  const { node } = facts;
  if (!facts.reached) return [unreachedHost(seen, node)];
  const known = knownObstacles(seen, facts, isMissing);
  if (known.length > 0) return known;
  if (isMissing || hasFailed(facts)) return [{ kind: "failed", node, preconditions: toWork([node]) }];
  if (isMute(facts) && facts.unit.active !== "activating") {
    return [{ kind: "mute", node, remedies: [{ do: "unit", node, verb: "restart" }] }];
  }
  return [];
}

function knownObstacles(seen: Observation, facts: NodeFacts, isMissing: boolean): readonly Obstacle[] {
  const { node, data, staleAddress: address, decider } = facts;
  const host = { name: node };
  const hold = isMissing ? heldByPerson(host, facts, "stopped") : undefined;
  const found = distinct([nodeObjection(host, facts), full(host, facts), hold]).map((refusal) =>
    fromRefusal(node, refusal)
  );

  const member = displacedMember(facts);
  if (member !== undefined) {
    found.push({ kind: "wrongData", node, member, preconditions: [{ kind: "dataMounted", node }] });
  }
  if (isMissing && (data.state === "unknown" || typeof data.identity === "string")) {
    found.push(dataObstacle(facts));
  }
  if (address !== undefined) {
    found.push({ kind: "moved", node, address, preconditions: [{ kind: "hasAddress", node, address }] });
  }
  const paths = expiredOn(facts);
  if (paths.length > 0) {
    found.push({ kind: "expired", node, paths, preconditions: [{ kind: "certificateValid", node, paths }] });
  }
  // This node was fenced for a recovery on `decider`. Only that host shows whether a new cluster has started.
  if (isMissing && decider !== undefined && !seen.nodes[decider]?.reached) {
    found.push(unreachedHost(seen, decider));
  }
  if (isFrozen(facts)) {
    found.push({ kind: "frozen", node, remedies: [{ do: "unit", node, verb: "restart" }] });
  }
  return found;
}

function fromRefusal(node: string, refusal: Refusal): Obstacle {
  const { reason, remedies } = refusal;
  if (reason?.kind === "inMaintenance") {
    return { kind: "maintenance", node, remedies: [quorate("maintain", node, "--done")] };
  }
  const common = { node, preconditions: preconditionsOf(refusal), remedies };
  if (remedies?.[0]?.do === "unit") return { ...common, kind: "unit", verb: remedies[0].verb };
  return { ...common, kind: "refused", refusal };
}

export function unreachedHost({ nodes }: Observation, node: string): Obstacle {
  const trouble = failedLoginOf(nodes[node]);
  const host = { node, preconditions: [{ kind: "hostUp", node }] } as const;
  return trouble === undefined ? { ...host, kind: "hostDown" } : { ...host, kind: "noAccess", trouble };
}

/** The obstacle of a node whose data Quorate could not identify. */
export function dataObstacle({ node, data }: NodeFacts): Obstacle {
  if (data.state === "unknown" && !data.unreadable) {
    return { kind: "unmounted", node, preconditions: [{ kind: "dataMounted", node }] };
  }
  return { kind: "unreadable", node, preconditions: [{ kind: "readable", node, what: "data" }] };
}

/** The member that the latch names, if the data has another id. Either the id was edited, or two disks were swapped. */
export function displacedMember({ data: { identity }, latch }: NodeFacts): string | undefined {
  if (typeof identity !== "object" || typeof latch !== "object") return undefined;
  return latch.memberId === identity.memberId ? undefined : latch.memberId;
}
