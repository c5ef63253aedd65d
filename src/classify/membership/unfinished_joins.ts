/**
 * Finds members that are registered but do not vote yet, or have never started (S8, S25). Each join is finished or undone.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { caseKey } from "../../model/runs/change_key.ts";
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { type Member, memberOn, neverStarted } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { isDead } from "../../rules/quorum/s05_health.ts";
import { graceIsOver } from "../../rules/membership/s08_learner_first.ts";
import { runsUnlikePeers } from "../../rules/membership/s12_joiner_settings.ts";
import { dataOwner } from "../repairs/data_fault.ts";
import { backoff, due, type Finding, hostNode, type Input, isDesired, refused } from "../input.ts";
import { nodeObjection } from "../objections.ts";
import { removal } from "./removal.ts";
import { cannotStartAgain } from "../repairs/start_objection.ts";

export const isJoining = (member: Member): boolean => member.role === "learner" || neverStarted(member);

export const findUnfinishedJoins = (input: Input): readonly Finding[] =>
  input.seen.members.filter(isJoining).map((member) => finishOrUndo(input, member));

function finishOrUndo(input: Input, member: Member): Finding {
  const { seen, memory, target, wallMs } = input;
  const node = hostNode(input, member.node);
  if (node === undefined && needsNoFence(input, member)) return removalOfAbandoned(input, member);
  if (node === undefined || !isDesired(input, node.name)) return removal(input, member);
  const facts = seen.nodes[node.name];
  // No write depends on a learner's data. So the learner is removed, its data is set aside, and it joins again.
  const hasBadData = facts?.data.state === "damaged" || facts?.impostor || member.diverged;
  // Such a join is not repeated automatically, and its learner would block all other joins (S8).
  if (facts?.join?.servedAlone && input.request?.do !== "retry") return removal(input, member);
  if (member.role === "learner" && hasBadData) return removal(input, member);

  const refusal = cannotContinue(node, facts) ?? unknownProcess(node, facts) ??
    runsUnlikePeers(input.judge, node, seen) ??
    backoff(input, caseKey("add", node.name));
  if (refusal !== undefined) {
    return graceIsOver(member, memory, target.policy.joinTimeoutMs, wallMs)
      ? removal(input, member)
      : refused(namingLearner(member, refusal));
  }
  const removedId = removedMemberOn(input, facts);
  if (removedId === undefined) return due({ case: "add", node });
  const why = `${node.name} cannot join on the data of the removed member ${removedId}. ` +
    `That data is set aside, and ${node.name} joins again`;
  return removal(input, member, why);
}

/** Says that an unreachable host has a learner, because its address may be wrong, and the host may not exist. */
function namingLearner(member: Member, refusal: Refusal): Refusal {
  if (member.role !== "learner" || refusal.reason?.kind !== "unreachable") return refusal;
  const state = neverStarted(member) ? "has never started" : "has not finished its join";
  return {
    ...refusal,
    evidence: `the learner ${member.id} ${state}, and blocks all other joins; ${refusal.evidence}`,
    unblock: advise(refusal.unblock, { to: "give up this join", removeMember: refusal.reason.node }),
  };
}

/**
 * Whether a dead learner may be removed although its host is not in the config, as after a replacement that was
 * reverted (S17). It has no vote, and the service never accepts its id again.
 */
function needsNoFence({ seen, judge, target: { policy } }: Input, member: Member): boolean {
  // If the operator has set `policy.removeUnfenced` to either value, that setting decides.
  if (policy.removeUnfenced || policy.onlyListedHosts) return false;
  return member.role === "learner" && isDead(member) && judge.newIds?.(seen) === "always";
}

/**
 * Removes an abandoned learner. An operator may be about to start it, so it stays for `policy.joinTimeout`, unless it
 * blocks another join (S8).
 */
function removalOfAbandoned(input: Input, member: Member): Finding {
  const { seen, memory, target, wallMs } = input;
  const blocksJoin = target.desired.some(({ name }) => {
    const own = memberOn(seen, name);
    const facts = seen.nodes[name];
    return own === undefined || (isDead(own) && facts?.reached === true && dataOwner(facts) !== own.id);
  });
  if (blocksJoin || graceIsOver(member, memory, target.policy.joinTimeoutMs, wallMs)) {
    return due({ case: "remove", member });
  }
  return refused({
    rule: "S8",
    evidence: `the learner ${member.id} (${
      member.peerUrls.join(", ")
    }) does not answer, and is on no node in the config`,
    unblock: advise({
      nothing: "Quorate removes it after `policy.joinTimeout`, or as soon as another node has to join",
    }),
    reason: { kind: "joinUnderWay", member: member.id },
    actionable: false,
  });
}

function cannotContinue(node: HostNode, facts: NodeFacts | undefined): Refusal | undefined {
  if (facts?.process !== "no") return nodeObjection(node, facts);
  // The first start enables the unit. If it is disabled after that, an operator has stopped the member.
  const hasRun = facts.data.state === "present" || facts.data.state === "blank";
  return hasRun ? cannotStartAgain(node, facts) : nodeObjection(node, facts, "start");
}

/** The id of the removed member whose data the node still has. On that data, the node would start as the removed member. */
function removedMemberOn({ seen }: Input, facts: NodeFacts | undefined): string | undefined {
  if (facts?.data.state !== "present" || facts.sharesProcess) return undefined;
  const { identity } = facts.data;
  if (typeof identity !== "object" || identity.clusterId !== seen.clusterId) return undefined;
  return seen.members.some(({ id }) => id === identity.memberId) ? undefined : identity.memberId;
}

/** Refuses if it is unknown whether the member's process runs, because the remaining steps of the join depend on that. */
function unknownProcess(node: HostNode, facts: NodeFacts | undefined): Refusal | undefined {
  if (facts?.process !== "unknown") return undefined;
  return {
    rule: "S24",
    evidence: `it is unknown whether the service runs on ${node.name}`,
    unblock: advise({ findOut: "why its processes cannot be listed" }, ":", { see: "quorate status" }),
    reason: { kind: "unreadable", node: node.name, what: "processes" },
  };
}
