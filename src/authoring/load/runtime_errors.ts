/**
 * Limits errors in an author's file at run time to its own service. An exception, or steps that break the rules, become a
 * refusal that names the file and the line. Neither may be mistaken for a fact about the cluster (S24).
 *
 * @module
 */
import type { ConfigProblem } from "../../config/config.ts";
import { asAdvice } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Change } from "../../model/runs/change.ts";
import { isPromise } from "../../playbook/dsl/malformed.ts";
import type { Service, StepContext } from "../../playbook/contract/plugin.ts";
import { NOTHING_KNOWN } from "../empty_reading.ts";
import { refuse, type Step, step } from "../../playbook/dsl/step.ts";
import { placeOfStep } from "./call_sites.ts";
import type { Modules } from "./modules.ts";
import { judgeSteps } from "./validate_steps.ts";
import type { ServiceTask } from "../../playbook/dsl/task.ts";
import { systemd } from "../../supervisors/systemd/mod.ts";
import { sh } from "../../playbook/dsl/command.ts";
import type { NodeTest } from "../../playbook/contract/node_tests.ts";

type Kind = Extract<Refusal["rule"], "playbook" | "plugin">;

const placeText = ({ path, line, column }: ConfigProblem): string =>
  line === 0 ? path : `${path}:${line}:${column}`;

/** The refusal for a problem. */
const refusalOf = (rule: Refusal["rule"], what: string, problem: ConfigProblem): Refusal => ({
  rule,
  evidence: `${placeText(problem)}: ${what}: ${problem.message}`,
  unblock: problem.hint !== undefined ? asAdvice(problem.hint) : advise(
    { correct: "the file" },
    { note: `\`quorate check ${problem.path}\` runs every case without touching a host` },
  ),
  reason: { kind: "fileFault", place: placeText(problem) },
});

/** A list with one step, which refuses the change. */
const no = (refusal: Refusal): readonly Step[] => [
  step("refuse", refuse(refusal), { title: "refuse the playbook's steps" }),
];

/** A service whose steps come from an author's playbook. */
export const guardPlaybook = (service: Service, modules: Modules, path: string): Service => ({
  ...service,
  steps: (change, context) =>
    stepsOf("playbook", service, change, context, modules, path)
      .map((one) => placeOfStep(one) === undefined ? one : { ...one, custom: true }),
  tasks: guardTasks(service, modules, path),
});

/** An exception in a task refuses only that task. */
function guardTasks({ tasks = [] }: Service, modules: Modules, path: string): readonly ServiceTask[] {
  return tasks.map((task) => {
    let thrown: Refusal | undefined;
    const attempt = <T>(call: () => T): T | undefined => {
      try {
        return call();
      } catch (error) {
        thrown = refusalOf("playbook", `the task ${task.name} threw`, modules.problemOf(error, path));
        return undefined;
      }
    };
    return {
      ...task,
      check: task.check && ((node) => attempt(() => task.check?.(node))),
      due: (facts) => [attempt(() => task.due(facts)), thrown].findLast((one) => one !== undefined),
      // Faulty steps are reported when the change asks for them.
      steps: (due, context) => attempt(() => task.steps(due, context).filter((one) => one.effect.does)) ?? [],
    };
  });
}

function stepsOf(
  kind: Kind,
  service: Service,
  change: Change,
  context: StepContext,
  modules: Modules,
  path: string,
): readonly Step[] {
  let steps: readonly Step[];
  try {
    steps = service.steps(change, context);
  } catch (error) {
    return no(refusalOf(kind, `the case ${change.case} threw`, modules.problemOf(error, path)));
  }
  const backup = context.backup && context.seen.state === "held";
  const wrong = judgeSteps(steps, { backup, hosts: service.hosts }, modules, path);
  if (wrong === undefined) return steps;
  return no(refusalOf(wrong.rule ?? kind, `in the case ${change.case}`, wrong.problem));
}

/**
 * For each function of `T`, the answer that is used if the function throws. A function without such an answer is a type
 * error.
 */
type Fallbacks<T> = {
  readonly [K in keyof T as NonNullable<T[K]> extends (...args: never) => unknown ? K : never]-?: NonNullable<
    T[K]
  >;
};

/** A service that an author's plugin describes. After an exception, this bound service refuses every change. */
export function guardPlugin(service: Service, modules: Modules, path: string): Service {
  let broken: Refusal | undefined;
  let warning: Refusal | undefined;
  const guard = <T extends object>(hooks: T, fallbacks: Fallbacks<T>, prefix = ""): T => {
    const guarded = Object.entries(fallbacks).flatMap(([name, fallback]) => {
      const hook: unknown = Reflect.get(hooks, name);
      if (typeof hook !== "function" || typeof fallback !== "function") return [];
      return [[name, (...args: readonly unknown[]): unknown => {
        try {
          const answer: unknown = hook.apply(hooks, args);
          if (isPromise(answer)) {
            throw new TypeError("the function is async, but must return its result synchronously");
          }
          return answer;
        } catch (error) {
          const thrower = name === "on" ? prefix : `${prefix}${name}`;
          const refusal = refusalOf("plugin", `${thrower} threw`, modules.problemOf(error, path));
          // `recordIn` only saves a check, and it runs in the middle of a change. So its exception must not stop that
          // change.
          if (name === "recordIn") warning ??= refusal;
          else broken ??= refusal;
          return fallback(...args);
        }
      }]];
    });
    return { ...hooks, ...Object.fromEntries(guarded) };
  };
  const { comparison, diagnostics, effective, supervisor, survey, unit, dataDir } = service;
  const load = survey?.load &&
    guard(survey.load, { command: () => sh`false`, read: () => ({}) }, "survey.load.");
  const safe = guard<Omit<Service, "steps">>(service, {
    placeOn: () => ({ unit, dataDir }),
    check: () => "ask broken 0 false",
    read: () => NOTHING_KNOWN,
    prelude: () => "exit 1\n",
    claims: () => false,
    electionMs: () => NaN,
    newIds: () => undefined,
    judge: () => ({ is: "failed", why: "the plugin threw" }),
    forbids: () => undefined,
    listedAt: () => undefined,
    peerHandshake: () => undefined,
    derived: () => undefined,
    admitsOlder: () => "unknown",
    caughtUp: () => "unknown",
    completeId: ({ memberId }) => memberId,
    compareClusterIds: () => undefined,
    recordIn: () => undefined,
    askPeers: () => "",
    readPeers: () => ({}),
    drift: () => ({ settings: {} }),
    configured: () => ({}),
    joiner: (node) => ({ node, configured: {}, found: {}, hasOwnFile: false }),
    neededFirst: () => [],
    outdated: () => false,
    forecast: () => undefined,
    writes: () => ({}),
    leaderPorts: () => [],
    writtenFiles: () => [],
    sampleSettings: () => ({}),
    sampleDetails: () => ({}),
    ports: () => [],
    newClient: () => undefined,
    fatalLine: () => undefined,
    logSearch: () => undefined,
    flawOfStoredData: () => Promise.reject(new Error("the plugin threw")),
    namedMembers: () => [],
    exchanged: () => false,
    upgrades: () => [],
    oldestPeer: () => undefined,
    backupData: () => undefined,
    backupReadBack: () => undefined,
    consequences: () => ({ objection: broken }),
    cannotRestore: () => broken,
    lateShell: () => "false",
    probeShell: () => undefined,
  });
  const guardTest = (test: NodeTest, index: number): NodeTest => {
    const name = test.name ?? `nodeTests[${index}]`;
    if (test.when === "settings") {
      return guard(test, { ask: () => "", read: () => ({ untested: "the plugin threw" }) }, `${name}.`);
    }
    return guard(test, { on: () => undefined }, name);
  };
  const { placeOn } = safe;
  return {
    ...safe,
    tasks: guardTasks(service, modules, path),
    ...(service.installerIds &&
      {
        installerIds: guard(service.installerIds, { of: () => "", toJoin: () => undefined }, "installerIds."),
      }),
    ...(service.selfJoin &&
      { selfJoin: guard(service.selfJoin, { displaced: () => undefined }, "selfJoin.") }),
    ...(service.renaming && {
      renaming: guard(
        service.renaming,
        { nameOn: () => "", command: () => sh`false`, follow: () => {} },
        "renaming.",
      ),
    }),
    ...(comparison && { comparison: guard(comparison, { ask: () => "", read: () => [] }, "comparison.") }),
    namedMembers: (node, seen) =>
      (safe.namedMembers?.(node, seen) ?? []).map((named) =>
        guard(named, { read: () => undefined }, "namedMembers.")
      ),
    logSearch(recorded, current) {
      const search = safe.logSearch?.(recorded, current);
      return search &&
        guard(search, { isInLog: () => "unknown", readLogs: () => Promise.resolve("unknown") }, "logSearch.");
    },
    ...(diagnostics &&
      { diagnostics: guard(diagnostics, { ask: () => "", read: () => [] }, "diagnostics.") }),
    ...(effective &&
      {
        effective: guard(effective, {
          ask: () => "",
          read: () => undefined,
          nameOf: (key) => key,
        }, "effective."),
      }),
    nodeTests: (service.nodeTests ?? []).map(guardTest),
    ...(placeOn && {
      placeOn(node) {
        const place = placeOn(node);
        return place?.nodeTests ? { ...place, nodeTests: place.nodeTests.map(guardTest) } : place;
      },
    }),
    ...(supervisor && { supervisor: guard(supervisor, { read: () => systemd.read({}) }, "supervisor.") }),
    survey: survey && guard({ ...survey, ...load && { load } }, {
      ask: () => "",
      readDisk: () => Promise.reject(new Error("the plugin threw")),
      // After an exception, nothing proves that the unreachable hosts are down. So they all count as answering.
      read: (_, silent) => ({
        log: "unknown",
        why: broken?.evidence ?? "",
        answering: silent.map((n) => n.name),
      }),
    }, "survey."),
    read: (asks, node) => {
      const reading = safe.read(asks, node);
      const text = (broken ?? warning)?.evidence;
      if (text === undefined) return reading;
      return {
        ...reading,
        ...(broken && { disk: "unknown" }),
        notices: [...reading.notices, { code: "tool", certainty: "proven", text }],
      };
    },
    forbids: (change, seen) => {
      const forbidden = safe.forbids(change, seen);
      return broken ?? forbidden;
    },
    steps: (change, context) => {
      const steps = stepsOf("plugin", service, change, context, modules, path);
      return broken === undefined ? steps : no(broken);
    },
  };
}
