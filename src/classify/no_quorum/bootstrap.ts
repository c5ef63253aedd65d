/**
 * Decides whether to form the first cluster of a service, or to finish a bootstrap that was interrupted.
 *
 * @module
 */
import type { Verdict } from "../../model/runs/change.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { type Member, neverStarted } from "../../model/facts/observation.ts";
import { distinct, type Refusal } from "../../model/problems/refusal.ts";
import { bootstrapObjections } from "../../rules/identity/s01_bootstrap.ts";
import { changedBootstrapMembers, resumeBootstrap } from "../../rules/identity/s01_unfinished_bootstrap.ts";
import { due, type Finding, hostNode, type Input, isDesired, lacks, refused } from "../input.ts";
import { nodeObjection } from "../objections.ts";

/** S1: every sign that the service has existed before. A bootstrap would then create a second, empty cluster. */
export const signsOfEarlierCluster = ({ target, seen, memory, judge }: Input): readonly Refusal[] =>
  bootstrapObjections(target, seen, memory, !lacks(judge, "cannotRestore"));

/** The verdict for a service that is not known to have had a quorum. */
export function bootstrapOrRefuse(input: Input): Verdict {
  const { target, seen } = input;
  const resumed = resumeBootstrap(target, seen);
  const reached = target.desired.filter(({ name }) => seen.nodes[name]?.reached);
  const refusals = [
    ...signsOfEarlierCluster(input),
    ...resumed.refusals,
    ...distinct(reached.map((node) => nodeObjection(node, seen.nodes[node.name], "start"))),
  ];
  if (refusals.length > 0) return { kind: "refused", refusals };
  return {
    kind: "change",
    change: { case: "bootstrap", nodes: resumed.startable, token: resumed.token ?? input.token },
  };
}

/**
 * Finds a bootstrap that has reached its quorum, but whose intent is still on some nodes. The change starts the
 * remaining members, and writes all latches.
 */
export function findUnfinishedBootstrap(input: Input): readonly Finding[] {
  const unfinished = input.seen.members.flatMap((member) => {
    const node = hostNode(input, member.node);
    const facts = node && input.seen.nodes[node.name];
    if (node === undefined || facts === undefined || typeof facts.intent === "string") return [];
    return canFinish(input, member, facts, facts.intent.members)
      ? [{ node, member, facts, intent: facts.intent }]
      : [];
  });
  const intent = unfinished[0]?.intent;
  if (intent === undefined) return [];
  const hasUnstarted = unfinished.some(({ facts }) => neverRan(facts));
  // A member that has started and is unhealthy is repaired first.
  if (!hasUnstarted && unfinished.some(({ member }) => member.health !== "healthy")) return [];
  const refusal = hasUnstarted ? changedBootstrapMembers(input.target, intent) : undefined;
  if (refusal !== undefined) return [refused(refusal)];
  return [due({ case: "bootstrap", nodes: unfinished.map(({ node }) => node), token: intent.token })];
}

function canFinish(input: Input, member: Member, facts: NodeFacts, founders: readonly string[]): boolean {
  if (!isInBootstrap(facts) || !isDesired(input, facts.node)) return false;
  // A bootstrap creates only named voters. Any other member was added later, and needs a normal join.
  if (member.role !== "voter" || neverStarted(member)) return false;
  // This member has started before, and has lost its data. Starting it as a new member would make it forget its votes,
  // so it needs a repair.
  if (facts.started !== "none" && facts.data.state !== "present") return false;
  if (!neverRan(facts)) return true;
  // A first start uses the member list of the bootstrap, so that list must still be current.
  const { members } = input.seen;
  return members.length === founders.length &&
    members.every(({ node }) => node !== undefined && founders.includes(node));
}

/** Whether an unfinished bootstrap continues with this node. It does not if an operator has started the member since. */
export function isInBootstrap({ intent, started, data, latch }: NodeFacts): boolean {
  if (typeof intent === "string") return false;
  if (started !== "none") return true;
  return data.state !== "present" && data.state !== "damaged" && typeof latch === "string";
}

/** Whether a bootstrap has prepared this node, and was interrupted before the first start. */
export const neverRan = ({ intent, started, data, process, latch }: NodeFacts): boolean =>
  typeof intent !== "string" && started === "none" && data.state === "empty" && process === "no" &&
  typeof latch === "string";
