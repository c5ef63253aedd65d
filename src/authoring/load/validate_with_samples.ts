/**
 * Runs every case of an author's file on sample facts, before any host is contacted. This finds exceptions, incomplete
 * steps, orders that the rules forbid, and ids that no step has.
 *
 * @module
 */
import { CERTIFICATE_STEPS, type RequestedWork } from "../../model/request.ts";
import type { Problem } from "../../config/config.ts";
import { nearest } from "../../model/did_you_mean.ts";
import { type Case, caseNames, type Change, type Changes, isCase } from "../../model/change.ts";
import type { Observation, Target } from "../../model/observation.ts";
import { ofTasks, type Sample, samplesOf } from "../../plan/sample.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { Cases } from "../../playbook/dsl/playbook.ts";
import { baseId, type Step, step, wait } from "../../playbook/dsl/step.ts";
import { BACKUP, backupStepIds } from "../../playbook/standard/backup.ts";
import { rowOf } from "../../playbook/standard/table.ts";
import { incomplete } from "../../rules/complete_steps.ts";
import { needsLocks } from "../../rules/quorum/s06_maintenance.ts";
import { extended } from "./call_sites.ts";
import type { Modules } from "./modules.ts";
import { spotOf, spotOfKey } from "./source_positions.ts";
import { judgeSteps, type Wrong } from "./validate_steps.ts";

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
export function rehearse(rehearsal: Rehearsal, modules: Modules): readonly Problem[] {
  const { bind, bindTo, target, path } = rehearsal;
  let service: Service;
  try {
    service = bind();
  } catch (error) {
    return [modules.problemOf(error, path)];
  }
  const wrong = new Map<string, Problem>();
  for (const kind of caseNames) {
    const problem = misorderedList(rehearsal, kind, modules) ??
      rehearseCase(service, target, kind, modules, path) ??
      incompleteList(rehearsal, service, kind, modules);
    if (problem === undefined) continue;
    const key = `${problem.path}:${problem.line}:${problem.message}`;
    // No stack names the file if a phase returns no list, or if a built-in phase throws. A problem of several cases has no row.
    const row = problem.line === 0 && !wrong.has(key) ? spotOfRow(modules.textOf(path), kind) : undefined;
    wrong.set(key, { ...problem, ...row });
  }
  const problems = [...wrong.values(), ...unknownIds(bindTo, target, modules, path)];
  const meant = modules.pluginOf(path);
  if (problems.length === 0 || meant === undefined || modules.suits(path, service.plugin)) return problems;
  // Any other problem would only be a consequence of this one.
  const message =
    `it is a playbook for ${meant}, but the service ${target.service} uses the plugin ${service.plugin}`;
  return [modules.problem(path, undefined, { message })];
}

export const contextOf = (target: Target, backup: boolean) => ({
  desired: target.desired,
  backup,
  joinTimeoutMs: target.policy.joinTimeoutMs,
});

/** A config of one node has no other to replace it by. */
const replacesItself = (change: Change): boolean =>
  change.case === "replace" && change.oldNode?.name === change.node.name;

/** There is nothing to take a snapshot of before the first member. */
const hasSnapshotSource = (seen: Observation): boolean => seen.state === "held" && seen.members.length > 0;

const withRule = ({ problem, rule }: Wrong): string =>
  rule === undefined || rule === "playbook" ? problem.message : `${problem.message} (rule ${rule})`;

/** Checks the order in each list of a table's case, also in a variant that no sample selects. The problem points at the list. */
function misorderedList(
  { bindTo, playbook, target, path }: Rehearsal,
  kind: Case,
  modules: Modules,
): Problem | undefined {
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
      const bad = judgeSteps(
        steps,
        { backup: backup && hasSnapshotSource(seen), hosts: service?.hosts },
        modules,
        path,
      );
      if (bad?.rule === undefined) continue;
      const row = spotOfRow(text, kind);
      const spot = row && (variant === "" ? row : spotOfKey(text, variant, row.line));
      const { hint } = bad.problem;
      return modules.problem(path, spot, { message: withRule(bad), hint });
    }
  }
  return undefined;
}

export const spotOfRow = (text: string, kind: string): ReturnType<typeof spotOf> =>
  spotOf(text, new RegExp(`^\\s*(${kind}): [[{]`, "m"));

/** Only for tables, whose phases an author deletes or moves without seeing their effects. */
function incompleteList(
  { playbook, target, path }: Rehearsal,
  service: Service,
  kind: Case,
  modules: Modules,
): Problem | undefined {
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

/** Every variant of a case, named by `about`. `task` also has the service's tasks, its backup, and the requests. */
export const variantsOf = (service: Service, target: Target, kind: Case): readonly Sample[] =>
  samplesOf(target, kind)
    .flatMap((one) => [...ofTasks(one, service), ...ofBackup(one, service), ...ofRequests(one)])
    .filter(({ change }) => !replacesItself(change))
    .map(({ about, ...sample }) => ({
      ...sample,
      about: about === BACKUP || REQUEST_CASES.has(about) ? about : `${kind} ${about}`.trim(),
    }));

function rehearseCase(
  service: Service,
  target: Target,
  kind: Case,
  modules: Modules,
  path: string,
): Problem | undefined {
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
    const bad = judgeSteps(
      steps,
      { backup: backup && hasSnapshotSource(seen), hosts: service.hosts },
      modules,
      path,
    );
    if (bad !== undefined) return { ...bad.problem, message: withRule(bad), hint: bad.problem.hint ?? hint };
    const isOnHost = change.case === "task" && (about === "rebootHost" || about === "runOnHost");
    const unlocked = isOnHost ? needsLocks(steps, change.node.name) : undefined;
    if (unlocked !== undefined) {
      return modules.problem(path, undefined, { message: unlocked.evidence, hint: unlocked.unblock });
    }
  }
  return undefined;
}

const ofBackup = ({ seen, change }: Sample, { backupData }: Service): readonly Sample[] =>
  change.case === "task" && backupData ? [{ about: BACKUP, seen, change: { ...change, task: BACKUP } }] : [];

function ofRequests({ seen, change }: Sample): readonly Sample[] {
  if (change.case !== "task") return [];
  return [...REQUEST_CASES].map(([about, work]) => {
    const requested = work.do === "certificates" ? { ...work, nodes: [change.node] } : work;
    return { about, seen, change: { ...change, requested } };
  });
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

/** Where an amendment puts steps. `extend` reads only these keys, so the steps under a misspelt key would be lost. */
const PLACES = ["before", "after", "replace"];

/**
 * Amendments that name an id which no form of the case has, or that have an unknown key. Playbooks are loaded without a
 * type check, which would have found them.
 */
function unknownIds(
  bindTo: Rehearsal["bindTo"],
  target: Target,
  modules: Modules,
  path: string,
): readonly Problem[] {
  const reached = modules.reach(path);
  return extended().flatMap(({ base, ids, places, at }) => {
    const made = modules.problemOf(at, path);
    const service = made.line > 0 && reached.has(made.path) ? bindTo(base) : undefined;
    if (service === undefined) return [];
    const unknown = (key: string, known: readonly string[], message: string): Problem =>
      modules.problem(made.path, spotOfKey(made.text ?? "", key, made.line), {
        message,
        expected: `one of ${known.join(", ")}`,
        didYouMean: nearest(key, known),
      });
    const misplaced = places.filter(({ case: kind, place }) => isCase(kind) && !PLACES.includes(place))
      .map(({ case: kind, place }) => unknown(place, PLACES, `${kind} cannot be amended by ${place}`));
    return [
      ...misplaced,
      ...ids.flatMap(({ case: kind, id }): readonly Problem[] => {
        const requested = REQUEST_CASES.get(kind);
        const known = requested ? idsOf(service, target, "task", { requested }) : kind === BACKUP
          // The policy and the number of members decide which of the standard steps a backup has.
          ? new Set([...backupStepIds, ...idsOf(service, target, "task", { task: BACKUP, disturbs: false })])
          : isCase(kind)
          ? idsOf(service, target, kind)
          : undefined;
        if (known === undefined) {
          return [unknown(kind, [...caseNames, ...REQUEST_CASES.keys(), BACKUP], `there is no case ${kind}`)];
        }
        return known.has(id) ? [] : [unknown(id, [...known], `no step of ${kind} has the id ${id}`)];
      }),
    ];
  });
}

/** The cases of requests, each with a sample. */
const REQUEST_CASES = new Map<string, RequestedWork>([
  ["restartMember", { do: "restart" }],
  ["stopMember", { do: "stop", on: [], entries: {} }],
  ["rebootHost", { do: "rebootHost", boot: "1" }],
  ["runOnHost", { do: "runOnHost", command: "true", timeoutMs: 1_000 }],
  ["forget", { do: "forget", cluster: "1", unit: "a", process: "a", dataDir: "/a" }],
  ["certificates", {
    do: "certificates",
    nodes: [],
    steps: CERTIFICATE_STEPS.map((id) => step(id, wait({ ask: "quorum" }))),
  }],
]);

function idsOf(
  service: Service,
  target: Target,
  kind: Case,
  task: Partial<Changes["task"]> = {},
): ReadonlySet<string> {
  const ids = samplesOf(target, kind).flatMap(({ seen, change: sample }) => {
    const change = sample.case === "task" ? { ...sample, ...task } : sample;
    try {
      return service.steps(change, { seen, ...contextOf(target, true) }).map((s) => baseId(s.id));
    } catch {
      return []; // the run of that case reports the exception
    }
  });
  return new Set(ids);
}
