/**
 * Handles an interrupted join of a second voter. Where members join as voters, the new one can exit right after it was
 * added. The first then has no quorum, and the second has no data yet that would identify it as a member.
 *
 * @module
 */
import type { Verdict } from "../../model/runs/change.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { type Member, voters } from "../../model/facts/observation.ts";
import { plain } from "../../model/problems/refusal.ts";
import { hostNode, type Input } from "../input.ts";
import { cannotStartAgain } from "../repairs/start_objection.ts";
import { serviceObjection } from "../../rules/plugin_objection.ts";

/** Starts the second of two voters, or says why the plugin cannot. Undefined if the cluster is not in this state. */
export function secondOrLost(input: Input): Verdict | undefined {
  const { seen } = input;
  const factsOf = (member: Member | undefined) => seen.nodes[member?.node ?? ""];
  const all = voters(seen);
  const second = all.find((member) => exitedWhileJoining(factsOf(member)));
  const first = all.find((member) => member !== second);
  const node = hostNode(input, second?.node);
  const facts = factsOf(second);
  if (all.length !== 2 || first === undefined || node === undefined || facts === undefined) return undefined;
  if (!awaitsJoiner(first, factsOf(first), facts) || cannotStartAgain(node, facts) !== undefined) {
    return undefined;
  }

  const change = { case: "restart", nodes: [node] } as const;
  const objection = serviceObjection(input, change);
  if (objection === undefined) return { kind: "change", change };
  return { kind: "quorumLost", lost: [node.name], refusal: plain(objection) };
}

const exitedWhileJoining = (facts: NodeFacts | undefined): boolean =>
  facts?.joining === true && facts.data.state === "blank" && facts.process === "no";

/** Whether the first voter runs on its own data, and the joiner's store was created for the same cluster. */
function awaitsJoiner(first: Member, facts: NodeFacts | undefined, joiner: NodeFacts): boolean {
  const identity = facts?.view?.identity;
  if (facts?.process !== "yes" || facts.data.state !== "present" || identity?.memberId !== first.id) {
    return false;
  }
  return typeof joiner.data.identity === "object" && joiner.data.identity.clusterId === identity.clusterId;
}
