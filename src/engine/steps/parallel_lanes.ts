/**
 * Decides which steps of a change run in parallel. The list of steps is always a valid sequential order; a playbook
 * assigns lanes to steps that need not wait for each other.
 *
 * At most one lane may affect votes, because the quorum is projected for one effect at a time (S6). If several lanes do,
 * all steps run in list order.
 *
 * @module
 */
import type { StepName } from "../../model/event.ts";
import type { Observation } from "../../model/observation.ts";
import { quiet, sideBySide, touchesVotes } from "../../playbook/dsl/effect_traits.ts";
import { baseId, type Step, titleOf } from "../../playbook/dsl/step.ts";

export interface Named {
  readonly step: Step;
  readonly name: StepName;
}

/** Steps in a row that may run at the same time, as far as their lanes allow; each stretch waits for the one before. */
export function stretchesOf(steps: readonly Step[]): readonly (readonly Named[])[] {
  const stretches: Named[][] = [];
  for (const [at, step] of steps.entries()) {
    const name = { id: step.id, title: titleOf(step), index: at + 1, total: steps.length };
    const last = stretches.at(-1);
    if (last?.every((one) => runsBeside(one.step, step))) last.push({ step, name });
    else stretches.push([{ step, name }]);
  }
  return stretches;
}

/** With lanes, or else the same step on several nodes, and what follows a fetch. */
const runsBeside = (a: Step, b: Step): boolean =>
  a.lane !== undefined || b.lane !== undefined
    ? a.lane !== undefined && b.lane !== undefined
    : a.on.on === "node" && b.on.on === "node" && a.on.node !== b.on.node &&
      ((baseId(a.id) === baseId(b.id) && sideBySide(a.effect) && sideBySide(b.effect)) ||
        // Bringing a file here takes nothing from another node, on which files are written meanwhile.
        (a.action.do === "fetch" && quiet(b.effect)));

/** The lanes of a stretch, each in the order of the list. */
export function lanesOf(stretch: readonly Named[], seen: Observation): readonly (readonly Named[])[] {
  const lanes = new Map<string, Named[]>();
  for (const one of stretch) {
    // A step without a lane runs beside those of its stretch.
    const lane = one.step.lane ?? ` ${one.step.id}`;
    lanes.set(lane, [...lanes.get(lane) ?? [], one]);
  }
  const all = [...lanes.values()];
  const voting = all.filter((lane) => lane.some(({ step }) => touchesVotes(step.effect, seen)));
  return voting.length > 1 ? [stretch] : all;
}
