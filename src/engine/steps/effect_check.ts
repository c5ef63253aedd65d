/**
 * Compares what a command has changed with the effect that its step declares (S13).
 *
 * @module
 */
import type { Observation } from "../../model/facts/observation.ts";
import { effectTraits } from "../../playbook/dsl/effect_traits.ts";
import { type Step, titleOf } from "../../playbook/dsl/step.ts";
import {
  undeclaredAdvice,
  undeclaredChanges,
  undeclaredStop,
} from "../../rules/steps/s13_undeclared_effect.ts";
import type { Execution, StepEnd } from "./step_context.ts";

export interface SentCommand {
  readonly on: string;
  readonly text: string;
  /** The observation on which the rules have allowed the command. */
  readonly before: Observation;
}

/**
 * Returns a failure if the step has had an effect that it did not declare. It checks commands that change the members
 * or the leader, and the commands of custom steps and tasks.
 */
export async function checkEffect(
  { run, view, declared }: Execution,
  step: Step,
  { on, text, before }: SentCommand,
): Promise<StepEnd | undefined> {
  const { effect } = step;
  const { clusterId } = before;
  const scope = effectTraits(effect.does)?.scope;
  if (declared === undefined || before.state !== "held" || clusterId === undefined) return undefined;
  const mayDoAnything = step.custom || step.hook !== undefined ||
    (declared.isTask && effect.does === "nothing" && effect.tries === undefined);
  if (!mayDoAnything && scope !== "members" && scope !== "leader") return undefined;
  // Discard the cached facts. The cache assumes that a step has only its declared effect, so it would hide any other
  // effect.
  if (mayDoAnything) view.invalidate();
  const after = await view.see(mayDoAnything ? "all" : { service: [], host: [], files: [] });
  // Only systemd distinguishes a stop from a crash.
  const knowsStops = mayDoAnything && run.service.supervisor === undefined;
  const found = [
    ...undeclaredChanges(before, after, effect),
    ...knowsStops ? undeclaredStop(before, after, on, declared.effects) : [],
  ];
  if (found.length === 0) return undefined;
  const what = `${found.join(", and ")} during the step "${titleOf(step)}", which must not do that`;
  await declared.onViolation({ clusterId, step: step.id, text: what });
  const next = undeclaredAdvice(run.target.service);
  return { kind: "failed", failure: { on, command: text, what, next, cause: "undeclaredEffect" } };
}
