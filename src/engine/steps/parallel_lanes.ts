/**
 * Decides which steps of a change run in parallel. The list of steps is always a valid sequential order; a playbook
 * assigns steps to lanes, which are sequences that need not wait for each other.
 *  At most one lane may affect votes, because the quorum is projected for one effect at a time (S6). If several lanes
 * do, all steps run in list order.
 *
 * @module
 */
import type { StepName } from "../../model/runs/event.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { quiet, sideBySide, touchesVotes } from "../../playbook/dsl/effect_traits.ts";
import { baseId, type Step, titleOf } from "../../playbook/dsl/step.ts";

export interface NamedStep {
  readonly step: Step;
  readonly name: StepName;
}

/** Groups consecutive steps that may run in parallel into stages. Each stage waits for the one before it. */
export function stagesOf(steps: readonly Step[]): readonly (readonly NamedStep[])[] {
  const stages: NamedStep[][] = [];
  for (const [at, step] of steps.entries()) {
    const name = { id: step.id, title: titleOf(step), index: at + 1, total: steps.length };
    const last = stages.at(-1);
    if (last?.every((one) => runsBeside(one.step, step))) last.push({ step, name });
    else stages.push([{ step, name }]);
  }
  return stages;
}

/** The steps that may run at the same time as this one. */
export function stepsBeside(steps: readonly Step[], present: Step): readonly Step[] {
  const stages = stagesOf(steps).map((stage) => stage.map(({ step }) => step));
  const stage = stages.find((stage) => stage.includes(present)) ?? [];
  return stage.filter((step) => step !== present && (step.lane === undefined || step.lane !== present.lane));
}

function runsBeside(earlier: Step, later: Step): boolean {
  if (earlier.lane !== undefined && later.lane !== undefined) return true;
  if (earlier.lane !== undefined || later.lane !== undefined) return false;
  // Steps without a lane run in parallel only on different nodes.
  if (earlier.on.on !== "node" || later.on.on !== "node" || earlier.on.node === later.on.node) return false;
  // A download does not depend on the files that are written on another node meanwhile.
  if (earlier.action.do === "fetch" && quiet(later.effect)) return true;
  return baseId(earlier.id) === baseId(later.id) && sideBySide(earlier.effect) && sideBySide(later.effect);
}

/**
 * Splits a stage into lanes: sequences of steps that run in parallel with each other. Each lane keeps the order of the
 * step list.
 */
export function lanesOf(stage: readonly NamedStep[], seen: Observation): readonly (readonly NamedStep[])[] {
  const lanes = new Map<string, NamedStep[]>();
  for (const one of stage) {
    // A step that names no lane gets a lane of its own.
    const lane = one.step.lane ?? ` ${one.step.id}`;
    lanes.set(lane, [...lanes.get(lane) ?? [], one]);
  }
  const all = [...lanes.values()];
  const voting = all.filter((lane) => lane.some(({ step }) => touchesVotes(step.effect, seen)));
  return voting.length > 1 ? [stage] : all;
}
