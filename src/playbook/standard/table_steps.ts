/**
 * Turns one list of a table's phases into the steps of a change. A custom phase may return anything, and its steps are validated
 * later. So this file reads their fields with `?.`.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Effect } from "../dsl/effect.ts";
import { noList } from "../dsl/malformed.ts";
import type { CaseContext } from "../dsl/playbook.ts";
import { refuse, type Step, step as makeStep } from "../dsl/step.ts";
import { inLane } from "./fence_latch_steps.ts";
import type { Operations } from "./operations.ts";
import type { PlanContext } from "./steps.ts";

/** Phases in order. Those of an inner list run in parallel. */
export type Order<P> = readonly (P | readonly P[])[];

type AnyContext = PlanContext<unknown>;
export type AnyPhase = (facts: never, context: AnyContext) => readonly Step[];

/** Adds the name of the case to its facts, so that phases can use the facts as a change. */
export const withCase = (facts: CaseContext<unknown>, kind: string): never =>
  ({ ...facts, case: kind }) as never;

/** `kind` is the name of the case. */
export function stepsOfPhases(
  operations: Pick<Operations<unknown, AnyContext>, "context" | "sharesProcess" | "transfer">,
  kind: string,
  order: Order<AnyPhase>,
  facts: CaseContext<unknown>,
): readonly Step[] {
  const context = operations.context(facts);
  const steps = concatenate(order, (phase) => callPhase(phase, kind, facts, context));
  // Nothing is prepared for a change whose snapshot cannot be taken.
  const noSnapshot = steps.find((step) => step?.id === "snapshot" && step.action?.do === "refuse");
  if (noSnapshot !== undefined) return [noSnapshot];
  // A recovery gives up the whole cluster, and has to fence every node.
  const isRecovery = kind === "recover" || kind === "restore";
  const shared = context.nodes.filter((node) => !isRecovery && operations.sharesProcess?.(node, context));
  return protectSharedNodes(shared, operations.transfer === undefined ? steps.map(withElection) : steps);
}

function concatenate(order: Order<AnyPhase>, stepsOf: (phase: AnyPhase) => readonly Step[]): readonly Step[] {
  const steps: Step[] = [];
  let followsGroup = false;
  for (const entry of order) {
    const isGroup = typeof entry !== "function";
    const added = isGroup
      ? entry.flatMap((phase, index) => inOwnLane(stepsOf(phase), index))
      : stepsOf(entry);
    if (added.length === 0) continue;
    // Consecutive steps with lanes run in parallel. That must not extend beyond the brackets of one group of phases.
    const continuesLanes = steps.at(-1)?.lane !== undefined && added[0]?.lane !== undefined;
    const crossesBracket = isGroup || followsGroup;
    steps.push(...continuesLanes && crossesBracket ? added.map(withoutLane) : added);
    followsGroup = isGroup;
  }
  return steps;
}

function callPhase(
  phase: AnyPhase,
  kind: string,
  facts: CaseContext<unknown>,
  context: AnyContext,
): readonly Step[] {
  let steps: readonly Step[];
  try {
    steps = phase(withCase(facts, kind), context);
  } catch (error) {
    // A phase in the wrong case throws, because facts that it needs are missing. The error keeps its stack, which may point
    // into the author's file.
    if (error instanceof TypeError && phase.name !== "" && error.message.includes("of undefined")) {
      error.message = `the phase ${phase.name} may not belong in ${kind}: ${error.message}`;
    }
    throw error;
  }
  if (Array.isArray(steps)) return steps;
  throw new TypeError(`the phase ${phase.name || "without a name"}: ${noList(steps)}`);
}

/** A phase that already runs all its steps in lanes keeps them. */
const inOwnLane = (steps: readonly Step[], index: number): readonly Step[] =>
  steps.every((step) => step?.lane !== undefined) ? steps : inLane(`phase ${index + 1}`, steps);

const withoutLane = ({ lane: _, ...step }: Step): Step => step;
const withoutUndo = ({ undo: _, ...step }: Step): Step => step;

/**
 * Lets a step stop or remove the leader. Otherwise S11 would wait forever for a leadership transfer that the service does
 * not have.
 */
const withElection = (step: Step): Step =>
  step?.effect?.does === "removes" ? { ...step, effect: { ...step.effect, elects: true } } : step;

/** Refuses steps that fence a shared node or set its data aside, and drops an undo that would do so. */
function protectSharedNodes(shared: readonly HostNode[], steps: readonly Step[]): readonly Step[] {
  if (shared.length === 0) return steps;
  const victimOf = (effect: Effect | undefined): HostNode | undefined => {
    if (effect?.does !== "fences" && effect?.does !== "setsAside") return undefined;
    return shared.find((node) => node.name === effect.node);
  };
  const [victim] = steps.flatMap(({ effect }) => victimOf(effect) ?? []);
  if (victim === undefined) {
    return steps.map((step) => victimOf(step.undo?.effect) ? withoutUndo(step) : step);
  }
  const why = `${victim.name} would have to be fenced, but its process also does other work`;
  const advice = advise(
    { use: "another host for that work" },
    "or",
    { replaceMember: [victim.name, "another node"] },
  );
  return [makeStep("refuse", refuse("playbook", why, advice))];
}
