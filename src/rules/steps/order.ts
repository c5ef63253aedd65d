/**
 * Checks the order of a playbook's steps before the first one runs. Custom and built-in playbooks follow the same rules.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { type Effect, preflightNodeOf } from "../../playbook/dsl/effect.ts";
import { changesMembership, votesByItself } from "../../playbook/dsl/effect_traits.ts";
import type { Step } from "../../playbook/dsl/step.ts";

/** A step that breaks one of the ordering rules. */
interface Misplaced {
  readonly rule: Refusal["rule"];
  readonly step: Step;
  readonly what: string;
  readonly unblock: AdviceText;
}

/** A step, and its position among the other steps. */
interface Position {
  readonly step: Step;
  /** The steps that are listed before it, including those that run in parallel with it. */
  readonly listedBefore: readonly Step[];
  /** The steps that are certain to have finished when this step starts. `pending` has all other steps. */
  readonly finished: readonly Step[];
  readonly pending: readonly Step[];
}

/** Refuses the first misplaced step. `backup`: the policy requires a snapshot before a membership change. */
export function badOrder(steps: readonly Step[], backup: boolean): Refusal | undefined {
  const violation = misplaced(steps, backup);
  return violation && {
    rule: violation.rule,
    evidence: `step ${violation.step.id} of the playbook: ${violation.what}`,
    unblock: violation.unblock,
    reason: { kind: "wrongStep", step: violation.step.id },
  };
}

/** The first step that is in a wrong place, or has the id of an earlier one. */
export function misplaced(steps: readonly Step[], backup: boolean): Misplaced | undefined {
  const checks = [duplicateId, unpreparedJoin, earlyPromotion, latePreflight, missingFence, earlySetAside];
  if (backup) checks.push(missingSnapshot);
  for (const [index, step] of steps.entries()) {
    const position = positionOf(step, index, steps);
    for (const check of checks) {
      const violation = check(position);
      if (violation !== undefined) return { ...violation, step };
    }
  }
  return undefined;
}

/**
 * Works out which steps precede a step. Consecutive steps that have lanes form a group, in which the lanes run in
 * parallel and the steps of each lane run in order.
 */
function positionOf(step: Step, index: number, steps: readonly Step[]): Position {
  const listedBefore = steps.slice(0, index);
  const groupStart = step.lane === undefined
    ? index
    : listedBefore.findLastIndex(({ lane }) => lane === undefined) + 1;
  const hasFinished = (other: Step, at: number): boolean =>
    at < groupStart || (at < index && other.lane === step.lane);
  return {
    step,
    listedBefore,
    finished: steps.filter(hasFinished),
    pending: steps.filter((other, at) => !hasFinished(other, at)),
  };
}

type Violation = Omit<Misplaced, "step"> | undefined;

function duplicateId({ step, listedBefore }: Position): Violation {
  if (!listedBefore.some(({ id }) => id === step.id)) return undefined;
  return {
    rule: "playbook",
    what: "an earlier step has the same id",
    unblock: advise({ give: ["each step", "its own id"] }),
  };
}

/**
 * Objects if a member is registered before its node is prepared, because a registered member that cannot start counts
 * against the quorum.
 */
function unpreparedJoin({ step: { effect }, finished }: Position): Violation {
  if (effect.does !== "registersLearner" && !votesByItself(effect)) return undefined;
  if (hasEffect(finished, "unfences", effect.node) || hasEffect(finished, "configures", effect.node)) {
    return undefined;
  }
  return {
    rule: "S12",
    what: `no earlier step prepares ${effect.node}`,
    unblock: advise("first", { add: ["a step that prepares the node, such as stageNode,", "the playbook"] }),
  };
}

/** Objects if a member is promoted before it is started, because a voter that does not run counts against the quorum. */
function earlyPromotion({ step: { effect }, pending }: Position): Violation {
  if (effect.does !== "promotes" || !hasJoin(pending, effect.node)) return undefined;
  return {
    rule: "S8",
    what: `${effect.node} would get its vote before it has joined and is in sync`,
    unblock: advise({ moveSteps: ["this step", "after the steps that register and start the node"] }),
  };
}

/** Objects if a member is removed before the new node has passed its preflight, which shows that it can start. */
function latePreflight({ step, listedBefore }: Position): Violation {
  const node = preflightNodeOf(step.effect);
  if (node === undefined || !listedBefore.some(({ effect }) => changesMembership(effect))) return undefined;
  return {
    rule: "S12",
    what: `the preflight of ${node} runs only after the members have been changed`,
    unblock: advise({ moveSteps: ["this step", "before the steps that register or remove a member"] }),
  };
}

/** Objects if data is moved before its node is fenced, so that the process has stopped and cannot start again. */
function missingFence({ step: { effect }, finished }: Position): Violation {
  if (effect.does !== "setsAside" && effect.does !== "succeeds") return undefined;
  if (hasEffect(finished, "fences", effect.node)) return undefined;
  return {
    rule: "S16",
    what: `no earlier step fences ${effect.node}`,
    unblock: advise("first", { add: ["a step that fences the node", "the playbook"] }),
  };
}

/** Objects if a leaving member's data is set aside before its removal, because the quorum may still need that data. */
function earlySetAside({ step: { effect }, pending }: Position): Violation {
  if (effect.does !== "setsAside" || effect.rebuilds) return undefined;
  // A node that joins again in this change has already lost its data, so setting the leftovers aside early is safe.
  if (hasJoin(pending, effect.node)) return undefined;
  const isStillMember = pending.some(({ effect: later }) =>
    later.does === "removes" && later.member === effect.whose
  );
  if (!isStillMember) return undefined;
  return {
    rule: "S15",
    what: `the data on ${effect.node} would be set aside while its member is still in the member list`,
    unblock: advise({ moveSteps: ["this step", "after the step that removes the member"] }),
  };
}

/**
 * Objects unless the playbook lists the snapshot before the membership change. `src/rules/data/s18_snapshot.ts` may later postpone or
 * reuse that snapshot.
 */
function missingSnapshot({ step, listedBefore, finished }: Position): Violation {
  if (!changesMembership(step.effect)) return undefined;
  const download = listedBefore.find(({ action }) => action.do === "fetch");
  if (download !== undefined && finished.includes(download)) return undefined;
  return {
    rule: "S18",
    what: "no earlier step fetches a snapshot",
    unblock: advise(
      { moveSteps: ["the snapshot steps", "before this step"] },
      "or",
      { set: "policy.backup: false" },
    ),
  };
}

const hasEffect = (steps: readonly Step[], does: Effect["does"], node: string): boolean =>
  steps.some(({ effect }) => effect.does === does && "node" in effect && effect.node === node);

const hasJoin = (steps: readonly Step[], node: string): boolean =>
  hasEffect(steps, "registersLearner", node) ||
  steps.some(({ effect }) => effect.does === "starts" && effect.as === "existing" && effect.node === node);
