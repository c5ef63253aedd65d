/**
 * S8: one member joins at a time, as a learner. It is promoted only when it has started and is
 * in sync: a voter that never starts counts against the quorum for ever.
 *
 * Source: etcd's learner design; talos#13710; cluster-api#13221, #14199.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { joinKey } from "../../model/runs/change_key.ts";
import { type Member, memberText, type Memory, type Observation } from "../../model/facts/observation.ts";
import type { Objection, Refusal } from "../../model/problems/refusal.ts";

/** Refuses a join while another member is a learner, or has never started. */
export function oneLearner(seen: Observation, node: string): Refusal | undefined {
  const waiting = seen.members.find((member) =>
    (member.role === "learner" || member.name === "") && member.node !== node
  );
  if (waiting === undefined) return undefined;
  return {
    rule: "S8",
    evidence: `${node} has to wait: ${memberText(waiting)} has joined but is not a voter yet`,
    unblock: advise({ nothing: "a later run promotes or removes the joining member" }),
    reason: { kind: "joinUnderWay", member: waiting.id, node },
    actionable: false,
  };
}

/** Refuses to promote a learner that the newest observation does not show in sync. The next check may show that. */
export function promoteInSync(member: Member | undefined, node: string): Objection | undefined {
  if (member !== undefined && member.name !== "" && member.caughtUp === "yes") return undefined;
  return {
    rule: "S8",
    evidence: member === undefined
      ? `${node} is not a member yet, so it cannot be promoted`
      : `the learner on ${node} (${member.id}) is not in sync with the leader yet`,
    unblock: advise(
      { wait: `while ${node} loads the leader's snapshot` },
      ";",
      { if: "it does not catch up", findCause: node },
    ),
    reason: member === undefined
      ? { kind: "notRecorded", node }
      : { kind: "notInSync", node, member: member.id },
    passes: member !== undefined,
  };
}

/**
 * Whether a stuck join was first seen more than `graceMs` ago. Its member is then removed, because it blocks all other joins.
 * That member has never voted, so the removal is safe. If the stored time is lost, the grace period starts again.
 */
export function graceIsOver(member: Member, memory: Memory, graceMs: number, wallMs: number): boolean {
  const since = memory.attempts[joinKey(member.id)]?.lastMs;
  return since !== undefined && wallMs - since > graceMs;
}
