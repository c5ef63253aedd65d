/**
 * Runs every case of an author's file on sample facts, before any host is contacted. This finds exceptions, incomplete
 * steps, orders that the rules forbid, and ids that no step has.
 *
 * @module
 */
import type { ConfigProblem } from "../../config/config.ts";
import { type Case, caseNames, type Changes } from "../../model/runs/change.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import { samplesOf } from "../../plan/sample.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { Cases } from "../../playbook/dsl/playbook.ts";
import type { Step } from "../../playbook/dsl/step.ts";
import { rowOf } from "../../playbook/standard/table.ts";
import { incomplete } from "../../rules/steps/complete_steps.ts";
import { needsLocks } from "../../rules/quorum/s06_maintenance.ts";
import type { Modules } from "./modules.ts";
import { spotOf, spotOfKey } from "./source_positions.ts";
import { contextOf, replacesItself, variantsOf } from "./samples.ts";
import { unknownIds } from "./validate_amendments.ts";
import { judgeSteps, type StepFault } from "./validate_steps.ts";

interface Rehearsal {
  /** The service with the author's playbook, unguarded: `bind` may throw what the author's file throws. */
  readonly bind: () => Service;
  /** The same service with another playbook, such as the one that `extend` was called on. */
  readonly bindTo: (playbook: unknown) => Service | undefined;
  /** Undefined for a plugin. */
  readonly playbook: Cases<unknown> | undefined;
  readonly target: Target;
  readonly path: string;
}

/** Returns at most one problem for each case. */
export function rehearse(rehearsal: Rehearsal, modules: Modules): readonly ConfigProblem[] {
  const { bind, bindTo, target, path } = rehearsal;
  let service: Service;
  try {
    service = bind();
  } catch (error) {
    return [modules.problemOf(error, path)];
  }
  const wrong = new Map<string, ConfigProblem>();
  for (const kind of caseNames) {
    const problem = misorderedList(rehearsal, kind, modules) ??
      rehearseCase(service, target, kind, modules, path) ??
      incompleteList(rehearsal, service, kind, modules);
    if (problem === undefined) continue;
    const key = `${problem.path}:${problem.line}:${problem.message}`;
    // The stack does not name the author's file if a phase returns no list, or if a built-in phase throws. Such a problem is
    // shown at the row of its case, unless several cases have it.
    const row = problem.line === 0 && !wrong.has(key) ? spotOfRow(modules.textOf(path), kind) : undefined;
    wrong.set(key, { ...problem, ...row });
  }
  const problems = [...wrong.values(), ...unknownIds(bindTo, target, modules, path)];
  const intendedPlugin = modules.pluginOf(path);
  if (problems.length === 0 || intendedPlugin === undefined || modules.suits(path, service.plugin)) {
    return problems;
  }
  // Any other problem would only be a consequence of this one.
  const message =
    `it is a playbook for ${intendedPlugin}, but the service ${target.service} uses the plugin ${service.plugin}`;
  return [modules.problem(path, undefined, { message })];
}

/** A cluster without members has no data to take a snapshot of. */
const hasSnapshotSource = (seen: Observation): boolean => seen.state === "held" && seen.members.length > 0;

const withRule = ({ problem, rule }: StepFault): string =>
  rule === undefined || rule === "playbook" ? problem.message : `${problem.message} (rule ${rule})`;

/** Checks the order in each list of a table's case, also in a variant that no sample selects. The problem points at the list. */
function misorderedList(
  { bindTo, playbook, target, path }: Rehearsal,
  kind: Case,
  modules: Modules,
): ConfigProblem | undefined {
  const backup = target.policy.backup !== false;
  const text = modules.textOf(path);
  for (const { variant, steps: forced } of rowOf(playbook?.[kind])?.lists ?? []) {
    const service = bindTo({ ...playbook, [kind]: forced });
    for (const { seen, change } of samplesOf(target, kind).filter((one) => !replacesItself(one.change))) {
      let steps: readonly Step[] | undefined;
      try {
        steps = service?.steps(change, { seen, ...contextOf(target, backup) });
      } catch {
        continue; // The variant may not apply to this sample. If it does, `rehearseCase` reports the error.
      }
      const fault = judgeSteps(
        steps,
        { backup: backup && hasSnapshotSource(seen), hosts: service?.hosts },
        modules,
        path,
      );
      if (fault?.rule === undefined) continue;
      const row = spotOfRow(text, kind);
      const spot = row && (variant === "" ? row : spotOfKey(text, variant, row.line));
      const { hint } = fault.problem;
      return modules.problem(path, spot, { message: withRule(fault), hint });
    }
  }
  return undefined;
}

export const spotOfRow = (text: string, kind: string): ReturnType<typeof spotOf> =>
  spotOf(text, new RegExp(`^\\s*(${kind}): [[{]`, "m"));

/**
 * Finds a case that lacks a necessary effect. Only tables are checked, because an author deletes or moves their phases
 * without seeing the effects.
 */
function incompleteList(
  { playbook, target, path }: Rehearsal,
  service: Service,
  kind: Case,
  modules: Modules,
): ConfigProblem | undefined {
  if (rowOf(playbook?.[kind]) === undefined) return undefined;
  const context = contextOf(target, target.policy.backup !== false);
  const [message] = samplesOf(target, kind).filter(({ change }) => !replacesItself(change))
    .flatMap(({ seen, change }) =>
      incomplete(change, seen, service.steps(change, { seen, ...context })) ?? []
    );
  const hint = "compare this case with the one that `quorate playbook` prints";
  return message === undefined
    ? undefined
    : modules.problem(path, spotOfRow(modules.textOf(path), kind), { message, hint });
}

function rehearseCase(
  service: Service,
  target: Target,
  kind: Case,
  modules: Modules,
  path: string,
): ConfigProblem | undefined {
  const backup = target.policy.backup !== false;
  for (const { about, seen, change } of variantsOf(service, target, kind)) {
    const hint = `found in the case ${about}, with sample members`;
    let steps: readonly Step[];
    try {
      if (change.case === "task") rehearseTask(service, change, seen);
      steps = service.steps(change, { seen, ...contextOf(target, backup) });
    } catch (error) {
      return { ...modules.problemOf(error, path), hint };
    }
    const fault = judgeSteps(
      steps,
      { backup: backup && hasSnapshotSource(seen), hosts: service.hosts },
      modules,
      path,
    );
    if (fault !== undefined) {
      return { ...fault.problem, message: withRule(fault), hint: fault.problem.hint ?? hint };
    }
    const isOnHost = change.case === "task" && (about === "rebootHost" || about === "runOnHost");
    const unlocked = isOnHost ? needsLocks(steps, change.node.name) : undefined;
    if (unlocked !== undefined) {
      return modules.problem(path, undefined, { message: unlocked.evidence, hint: unlocked.unblock });
    }
  }
  return undefined;
}

/** Throws what the task's `check` or `due` throws. */
function rehearseTask(
  { tasks = [] }: Service,
  { task, member, node }: Changes["task"],
  seen: Observation,
): void {
  const own = tasks.find(({ name }) => name === task);
  const host = seen.nodes[node.name];
  own?.check?.(node);
  if (host !== undefined) own?.due({ seen, member, node, host, output: undefined, nowMs: 0 });
}
