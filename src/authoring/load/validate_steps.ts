/**
 * Validates the form and the order of the steps that an author's case returns. Each fault has its position in the file.
 *
 * @module
 */
import type { ConfigProblem } from "../../config/config.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { flawOf } from "../../playbook/dsl/validate_step.ts";
import { noList } from "../../playbook/dsl/malformed.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { baseId, type Step } from "../../playbook/dsl/step.ts";
import { misplaced } from "../../rules/steps/order.ts";
import { placeOfStep } from "./call_sites.ts";
import type { Modules } from "./modules.ts";
import { spotOf } from "./source_positions.ts";

export interface StepFault {
  readonly problem: ConfigProblem;
  /** The safety rule that it breaks, if any. */
  readonly rule?: Refusal["rule"];
}

/** The first fault. `backup`: a snapshot has to come before a change of members. `hosts`: those of the config. */
export function judgeSteps(
  steps: unknown,
  { backup, hosts }: { readonly backup: boolean; readonly hosts: Service["hosts"] },
  modules: Modules,
  path: string,
): StepFault | undefined {
  if (!Array.isArray(steps)) {
    return { problem: modules.problem(path, undefined, { message: noList(steps) }) };
  }
  for (const one of steps) {
    const flaw = flawOf(one) ?? unknownHost(one, hosts);
    if (flaw !== undefined) {
      const message = `step ${stepLabel(one)}: ${flaw}`;
      return { problem: problemAtStep(one, modules, path, { message }) };
    }
  }
  const list: readonly Step[] = steps;
  const fault = misplaced(list, backup);
  if (fault === undefined) return undefined;
  const description = { message: `step ${fault.step.id}: ${fault.what}`, hint: fault.unblock };
  return { rule: fault.rule, problem: problemAtStep(fault.step, modules, path, description) };
}

/**
 * Reports a step whose place or effect is on a host that the config does not have. Only its conditions may name a former
 * host.
 */
function unknownHost({ on, effect }: Step, hosts: Service["hosts"]): string | undefined {
  const names = [on, effect].flatMap((one) => "node" in one ? [one.node] : []);
  const name = names.find((one) => hosts?.has(one) === false);
  return name === undefined ? undefined : `the config has no node ${name}: add it under nodes`;
}

const stepLabel = (one: unknown): string =>
  typeof one === "object" && one !== null && "id" in one ? String(one.id) : String(one);

/** Where the step was created, or else where its id is written. */
function problemAtStep(
  one: unknown,
  modules: Modules,
  path: string,
  description: { readonly message: string; readonly hint?: string },
): ConfigProblem {
  const made = typeof one === "object" && one !== null ? placeOfStep(one) : undefined;
  const at = made === undefined ? undefined : modules.problemOf(made, path);
  if (at !== undefined && at.line > 0) return { ...at, ...description };
  const id = baseId(stepLabel(one)).replaceAll(/[^\w-]/g, "");
  const spot = id === ""
    ? undefined
    : spotOf(modules.textOf(path), new RegExp(`(?<![\\w$.-])(${id})(?=["'\`:]|\\s*\\()`));
  return modules.problem(path, spot, description);
}
