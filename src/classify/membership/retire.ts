/**
 * Finds former members that could still start. Such a node has the data or the latch of a member that was removed (S17), or of a
 * cluster that a recovery has replaced (S19). `retire` fences the node, and sets its data aside. It does the same to a
 * stopped clone of a member's machine.
 *
 * @module
 */
import { caseKey } from "../../model/runs/change_key.ts";
import type { HostNode, Identity, NodeFacts } from "../../model/facts/node.ts";
import { formerClusters, memberOn } from "../../model/facts/observation.ts";
import { inMaintenance } from "../../rules/hosts/node_fit.ts";
import { originalOf } from "../../rules/data/s15_clone.ts";
import { forbidsSetAside } from "../../rules/data/s15_set_aside.ts";
import { stopsForGood } from "../../rules/hosts/s29_dependents.ts";
import { dataOwner } from "../repairs/data_fault.ts";
import { foreignJoin } from "./foreign_join.ts";
import { backoff, dueUnless, type Finding, type Input, isDesired } from "../input.ts";
import { nodeObjection } from "../objections.ts";

export const findRetirees = (input: Input): readonly Finding[] =>
  input.target.nodes.flatMap((node) => retirementOf(input, node) ?? []);

/** The running members of a replaced cluster. A majority of them would serve clients beside the current cluster. */
export function findReplacedClusters(input: Input): readonly Finding[] {
  const running = input.target.nodes.filter(({ name }) => {
    const facts = input.seen.nodes[name];
    return facts !== undefined && facts.process !== "no" && isOfReplacedCluster(input, facts);
  });
  return running.flatMap((node) => retirementOf(input, node) ?? []).filter(({ kind }) => kind === "change");
}

function retirementOf(input: Input, node: HostNode): Finding | undefined {
  const { seen, target } = input;
  const facts = seen.nodes[node.name];
  // The node of a current member is repaired, not retired.
  if (!facts?.reached || memberOn(seen, node.name) !== undefined) return undefined;
  // `findImpostors` sets such data aside, under a name that is never pruned.
  if (facts.impostor === "joiner") return undefined;
  // A clone is left alone until the config asks for a member on it.
  const isWantedClone = isDesired(input, node.name) && originalOf(seen, node.name) !== undefined;
  const staleId = isWantedClone ? dataOwner(facts) : formerMemberId(input, facts);
  if (staleId === undefined) return undefined;

  let refusal = nodeObjection(node, facts);
  // The following exceptions do not apply to a replaced cluster, because it could serve alongside the current one.
  if (!isOfReplacedCluster(input, facts)) {
    // A process with another role, such as a Kafka broker, keeps running, so only its latch has to be deleted.
    if (facts.sharesProcess && facts.latch === "none") return undefined;
    const joining = foreignJoin(input, node);
    if (joining !== undefined) return joining;
    // A successor is not retired for the return of the member that it has replaced.
    if (isDesired(input, node.name)) refusal ??= input.judge.selfJoin?.displaced(node, seen);
    refusal ??= inMaintenance(node.name, facts) ?? stopsForGood(target, seen, node.name);
  }
  // A fenced node does no harm. If its data cannot be set aside, an early refusal lets other changes continue.
  if (facts.fenced === "yes") refusal ??= forbidsSetAside(seen, node.name);
  refusal ??= backoff(input, caseKey("retire", node.name));
  return dueUnless(refusal, { case: "retire", node, staleId });
}

/**
 * The id of the former member on this node. Undefined if anything on the node names a current member, because a member
 * that has joined again may still have its old latch.
 */
function formerMemberId({ seen }: Input, facts: NodeFacts): string | undefined {
  const replaced = formerClusters(seen.nodes);
  const identities = identitiesOn(facts);
  const isCurrent = ({ clusterId, memberId }: Identity): boolean =>
    !replaced.has(clusterId) && seen.members.some(({ id }) => id === memberId);
  if (identities.some(isCurrent)) return undefined;
  return identities.find(({ clusterId }) => replaced.has(clusterId) || clusterId === seen.clusterId)
    ?.memberId;
}

function isOfReplacedCluster({ seen }: Input, facts: NodeFacts): boolean {
  const replaced = formerClusters(seen.nodes);
  return identitiesOn(facts).some(({ clusterId }) => replaced.has(clusterId));
}

const identitiesOn = ({ view, data, latch }: NodeFacts): readonly Identity[] =>
  [view?.identity, data.identity, latch].filter((identity) => typeof identity === "object");
