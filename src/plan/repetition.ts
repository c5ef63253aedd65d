/**
 * Finds a plan that repeats a change without progress. It has the same limit as a run.
 *
 * @module
 */
import { advise } from "../model/advice/advise.ts";
import { type Change, subjectOf } from "../model/runs/change.ts";
import { completedKey, SAME_CHANGE_LIMIT } from "../model/runs/change_key.ts";
import { memberOn, type Observation } from "../model/facts/observation.ts";
import type { PlannedChange } from "../model/runs/plan.ts";
import type { Refusal } from "../model/problems/refusal.ts";

interface Repetition {
  /** The position of the first change that only repeats an earlier one. */
  readonly from: number;
  readonly refusal: Refusal;
}

/** `seen` is the state that is expected after the `planned` changes. */
export function repetitionOf(
  planned: readonly PlannedChange[],
  next: Change,
  seen: Observation,
): Repetition | undefined {
  const key = completedKey(next);
  const positions = planned.flatMap(({ change }, position) => completedKey(change) === key ? [position] : []);
  const [, from] = positions;
  if (from === undefined || positions.length < SAME_CHANGE_LIMIT) return undefined;
  return { from, refusal: withoutProgress(next, seen) };
}

function withoutProgress(change: Change, seen: Observation): Refusal {
  const subject = subjectOf(change);
  const reason = { kind: "wrongStep", step: change.case } as const;
  if (change.case === "add" && memberOn(seen, change.node.name)?.role === "learner") {
    return {
      rule: "playbook",
      evidence: `${subject} is a learner, and no step of the playbook gives it a vote`,
      unblock: advise(
        { unless: "the service promotes learners automatically", add: ["`promote`", "the plugin"] },
        { if: `${subject} is never to vote`, set: "`isNonVoter` for it in the plugin" },
        "and",
        { removeMember: "it" },
      ),
      reason,
    };
  }
  return {
    rule: "playbook",
    evidence:
      `${change.case} of ${subject} makes no progress: by the effects of its steps, it is needed again afterwards`,
    unblock: advise(
      { add: ["the missing step or effect", "the playbook"] },
      { note: `\`quorate explain ${change.case}\` shows the steps` },
    ),
    reason,
  };
}
