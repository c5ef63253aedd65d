/**
 * The steps of a change for a service whose options differ between nodes. The playbook is called with the options of each node, and
 * each step is taken from the result for the node on which it runs.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { refuse, type Step, step as makeStep } from "../dsl/step.ts";

/** The steps of the change with the options of this node. */
type StepsOn = (node: string) => readonly Step[];

interface PossibleVoter {
  readonly node: string;
  /** Undefined for a node that joins in this change. */
  readonly id: string | undefined;
}

export function subjectNodeOf(change: Change): string | undefined {
  if ("node" in change) return change.node?.name;
  return "nodes" in change ? change.nodes[0]?.name : undefined;
}

/** Refuses the change if the nodes' options lead to different lists of steps. */
export function placedSteps(
  steps: readonly Step[],
  stepsOn: StepsOn,
  change: Change,
  seen: Observation,
): readonly Step[] {
  const voters = possibleVoters(change, seen);
  const result: Step[] = [];
  for (const step of steps) {
    const placed = place(step, stepsOn, voters);
    const complete = placed && withInputOfSource(placed, stepsOn);
    if (complete === undefined) return [refusalFor(step)];
    result.push(complete);
  }
  const extra = stepOfOneNodeOnly(steps, stepsOn);
  return extra === undefined ? result : [refusalFor(extra)];
}

/** The nodes on which a step for any voter may run. Those that the change does not touch come first. */
function possibleVoters(change: Change, seen: Observation): readonly PossibleVoter[] {
  const subject = subjectNodeOf(change);
  const touched = "member" in change ? change.member.id : undefined;
  const healthy = seen.members
    .filter(({ role, health }) => role === "voter" && health === "healthy")
    .flatMap(({ id, node }) => node !== undefined && seen.nodes[node]?.reached ? [{ id, node }] : [])
    .toSorted((a, b) => Number(a.id === touched) - Number(b.id === touched));
  const joins = subject !== undefined && healthy.every(({ node }) => node !== subject);
  return joins ? [...healthy, { node: subject, id: undefined }] : healthy;
}

const variantOn = (node: string, step: Step, stepsOn: StepsOn): Step | undefined =>
  stepsOn(node).find(({ id }) => id === step.id);

/**
 * Takes the step from the options of the node that runs it. A step for any voter is pinned to one voter if it differs
 * between them. Undefined if that is not possible.
 */
function place(step: Step, stepsOn: StepsOn, voters: readonly PossibleVoter[]): Step | undefined {
  const where = step.on;
  if (where.on === "management") return step;
  if (where.on === "node") return variantOn(where.node, step, stepsOn);
  const excluded = where.on === "voter" ? where.not : undefined;
  const candidates = voters.filter(({ id }) => excluded === undefined || id !== excluded);
  const [preferred] = candidates;
  if (preferred === undefined) return step;
  const variants = candidates.map(({ node }) => variantOn(node, step, stepsOn));
  const [first] = variants;
  const areAllEqual = new Set(variants.map((variant) => JSON.stringify(variant))).size === 1;
  if (areAllEqual) return first;
  // The leader is only known when the step starts.
  if (where.on === "leader") return undefined;
  return first && { ...first, on: { on: "node", node: preferred.node } };
}

/** The command that prints a step's input runs on another node, so it needs the options of that node. */
function withInputOfSource(step: Step, stepsOn: StepsOn): Step | undefined {
  const { action } = step;
  if (action.do !== "run" || action.input?.on.on !== "node") return step;
  const source = variantOn(action.input.on.node, step, stepsOn)?.action;
  if (source?.do !== "run" || !source.input) return undefined;
  return { ...step, action: { ...action, input: source.input } };
}

/** Finds a step that the options of one node require on that node, but that `steps` lacks. */
function stepOfOneNodeOnly(steps: readonly Step[], stepsOn: StepsOn): Step | undefined {
  const nodes = new Set(steps.flatMap(({ on }) => on.on === "node" ? on.node : []));
  const required = [...nodes].flatMap((node) =>
    stepsOn(node).filter(({ on }) => on.on === "node" && on.node === node)
  );
  return required.find(({ id }) => steps.every((step) => step.id !== id));
}

function refusalFor({ id }: Step): Step {
  const action = refuse({
    rule: "playbook",
    evidence: `the step ${id} cannot be planned, because the options differ between the nodes`,
    unblock: advise(
      { correct: "the playbook", soThat: "it runs that step on a specific node" },
      "or",
      { set: "the same options", on: "all nodes" },
    ),
    reason: { kind: "wrongStep", step: id },
  });
  return makeStep("refuse", action);
}
