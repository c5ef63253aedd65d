/**
 * A playbook has a pure function from facts to steps for each case. `extend` changes single steps of a playbook, and the compiler
 * checks their ids.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { oneAtATime } from "../../model/advice/manual_work.ts";
import { followProcedure } from "../../model/advice/procedures.ts";
import {
  type Case,
  caseNames,
  type Change,
  type Changes,
  type Due,
  type LaterCase,
  neededCases,
} from "../../model/runs/change.ts";
import type { HookCall } from "../../model/runs/hook_call.ts";
import type { CaseContext, LeaveFacts } from "./case_context.ts";
import { interrupts } from "./effect_traits.ts";
import { made, noList, NoSteps } from "./malformed.ts";
import { type BackupStepId, type BackupSubject, standardBackup } from "../standard/backup.ts";
import { type CertificateStep, type HostCases, hostCases } from "../standard/host_cases.ts";
import type { Task } from "./task.ts";
import { baseId, refuse, type Step, step } from "./step.ts";

export type { CaseContext };

/** How a running member is restarted, or stopped for a while: at an operator's request, or for new certificates. */
interface MemberCases {
  readonly restartMember: Pick<Due, "member" | "node">;
  readonly stopMember: Pick<Due, "member" | "node">;
}
type Subjects = Changes & MemberCases & HostCases & { readonly backup: BackupSubject };
/** A function of a playbook. */
type Entry = keyof Subjects;
type OptionalEntry = LaterCase | keyof MemberCases | keyof HostCases | "backup";
const entries: readonly Entry[] = [
  ...caseNames,
  "restartMember",
  "stopMember",
  "rebootHost",
  "runOnHost",
  "forget",
  "certificates",
  "backup",
];

/** The input of a case: its change, the observation and the config. It must not use the clock, the disk or the network. */
export type Facts<K extends Entry, O> = Subjects[K] & CaseContext<O>;

export type CaseSteps<K extends Entry, O, Id extends string = string> = (
  facts: Facts<K, O>,
) => readonly Step<Id>[];
type Needed<O> = { readonly [K in Exclude<Case, LaterCase>]: CaseSteps<K, O> };
export type Cases<O> =
  & Needed<O>
  & { readonly [K in OptionalEntry]?: CaseSteps<K, O> }
  & {
    readonly tasks?: readonly Task<O>[];
    /** The steps of one hook alone. Set by `withHooks`. */
    readonly hookSteps?: (call: HookCall, facts: LeaveFacts<O>) => readonly Step[];
    /** The hooks that the playbook has. Set by `withHooks`. */
    readonly hookNames?: readonly string[];
  };

/** Whether a value has a function for every required case. Only the compiler checks their signatures. */
export function isCases(value: unknown): value is Cases<unknown> {
  if (typeof value !== "object" || value === null) return false;
  const fields = new Map<string, unknown>(Object.entries(value));
  return caseNames.every((name) =>
    typeof fields.get(name) === "function" || (fields.get(name) === undefined && !neededCases.includes(name))
  );
}

/** Checks the cases against the options, and keeps each case's own step ids for {@linkcode extend}. */
export const playbook = <O>() => <const C extends Cases<O>>(cases: C): C => Object.freeze(cases);

/** A playbook that uses `overrides` for the services that meet `condition`, and the cases of `base` for all others. */
export function overrideIf<O, C extends Cases<O>>(
  base: C,
  condition: (facts: CaseContext<O>) => boolean,
  overrides: { readonly [K in Entry]?: CaseSteps<K, O> },
): C {
  const cases: typeof overrides = base;
  const entry = <K extends Entry>(kind: K) => {
    const usual = cases[kind];
    const special = overrides[kind];
    return usual && special
      ? [[kind, (facts: Facts<K, O>) => (condition(facts) ? special : usual)(facts)] as const]
      : [];
  };
  return Object.freeze({ ...base, ...Object.fromEntries(entries.flatMap(entry)) });
}

/** The id without its node. An amendment of `start` applies to `start:n4`, and to that step on every other node. */
type Base<Id extends string> = Id extends `${infer B}:${string}` ? B : Id;
type IdOf<C> = C extends (...args: never[]) => readonly Step<infer I>[] ? Base<I> : never;
type IdIn<C, K extends Entry> =
  | (K extends keyof C ? IdOf<C[K]> : never)
  | (K extends keyof HostCases ? IdOf<typeof hostCases[K]> : never)
  | (K extends "backup" ? BackupStepId : never);
type OptionsOf<C> = C extends Cases<infer O> ? O : never;
/** The case `K` of the playbook `C`, with the step ids that `New` adds to it. */
type ExtendedCase<C, K extends Entry, New> = CaseSteps<
  K,
  OptionsOf<C>,
  IdIn<C, K> | (K extends keyof New ? New[K] & string : never)
>;

/** What an amendment adds: before, after, or in place of one step. */
export interface Amendment<K extends Entry, O, Id extends string, New extends string> {
  readonly before?: { readonly [I in Id]?: (facts: Facts<K, O>) => readonly Step<New>[] };
  readonly after?: { readonly [I in Id]?: (facts: Facts<K, O>) => readonly Step<New>[] };
  readonly replace?: { readonly [I in Id]?: (own: Step, facts: Facts<K, O>) => readonly Step<New>[] };
}

/**
 * Changes single steps of single cases. An id that the case does not have is a compile error, also in a second
 * `extend` over the result of the first.
 *
 * Each case takes the keys `before`, `after` and `replace`, with the step ids that `quorate explain CASE` shows. A node
 * also joins outside `add`, so prefer the hook `beforeJoin` for what every join needs.
 *
 * These cases belong to commands, whose `--dry-run -v` shows the steps:
 *
 * - `restartMember` has the step `restart`. It also runs for renewed certificates.
 * - `stopMember` has the step `stop`, for `maintain` and `reboot`.
 * - `rebootHost` has `reboot`, and `runOnHost` has `command`. They hold no lock, so your steps need the effect
 *   `nothing`. A step after `reboot` does not wait for the host. If services share a host, the steps before those two
 *   run for each service, and the rest only for the service whose name sorts last.
 * - `forget` has the step `forget`, on each node with an identity record.
 * - `certificates` has `mark-rotation`, `sign-server`, `sign-peer`, `sign-client`, `install`, and `restart` for members
 *   with expired files. They also run without a quorum. `f.nodes` has the nodes, and `f.node` is the first.
 * - `backup` has `snapshot`, `follower`, `verify`, `fetch-snapshot`, `read-contents` and `clean-up`; an unverified
 *   backup omits `follower` and `verify`. `f.node` is the follower, and your steps need the effect `nothing`. If a step
 *   fails, the backup is discarded, and only `clean-up` runs.
 */
export function extend<
  const C extends Cases<never>,
  const New extends { readonly [K in Entry]?: string } = Record<never, string>,
>(
  base: C,
  amend: {
    readonly [K in Entry]?: Amendment<
      K,
      OptionsOf<C>,
      IdIn<C, K>,
      K extends keyof New ? New[K] & string : string
    >;
  },
):
  & { readonly [K in Exclude<Case, LaterCase>]: ExtendedCase<C, K, New> }
  & { readonly [K in OptionalEntry]?: ExtendedCase<C, K, New> };
export function extend(
  base: Cases<unknown>,
  amend: { readonly [K in Entry]?: Amendment<K, unknown, string, string> },
): Cases<unknown> {
  if (!isCases(base) || typeof amend !== "object") {
    throw new TypeError("extend takes a playbook, and what changes in it: extend(playbook, { … })");
  }
  const amended = <K extends Entry>(kind: K, steps: CaseSteps<K, unknown>): CaseSteps<K, unknown> => {
    const amendment: Amendment<K, unknown, string, string> | undefined = amend[kind];
    if (amendment === undefined) return steps;
    return (facts) =>
      steps(facts).flatMap((original) => {
        const id = baseId(original.id);
        return [
          ...stepsAt(id, amendment.before?.[id], facts) ?? [],
          ...stepsAt(id, amendment.replace?.[id], original, facts) ?? [original],
          ...stepsAt(id, amendment.after?.[id], facts) ?? [],
        ];
      });
  };
  const cases: { readonly [K in Entry]?: CaseSteps<K, unknown> } = {
    ...hostCases,
    backup: standardBackup,
    ...base,
  };
  const entry = <K extends Entry>(kind: K) => {
    const steps = cases[kind];
    return steps === undefined ? [] : [[kind, amended<K>(kind, steps)] as const];
  };
  return Object.freeze({ ...base, ...Object.fromEntries(entries.flatMap(entry)) });
}

/** The steps of an amendment, if it returns any. The result is checked, because the playbook may not have been type-checked. */
function stepsAt<A extends readonly unknown[]>(
  id: string,
  amendment: ((...args: A) => readonly Step[]) | undefined,
  ...args: A
): readonly Step[] | undefined {
  if (amendment === undefined) return undefined;
  if (typeof amendment !== "function") throw new NoSteps(id, "write a function: (f) => [step(…)]");
  const before = made.steps;
  const steps = amendment(...args) ?? undefined;
  // A function that has made steps, but returns nothing, lacks its `return`.
  if (steps === undefined && made.steps === before) return undefined;
  if (!Array.isArray(steps)) throw new NoSteps(id, noList(steps));
  return steps;
}

/** A playbook may lack the cases for a rebuild and for a change of the version. */
function refuseMissingCase(kind: Case): Step {
  const isRebuild = kind === "rebuild";
  const need = isRebuild ? "a member needs it" : "the config asks for another version";
  const alternative = isRebuild
    ? followProcedure("move-data-aside", `for the data of that member: ${oneAtATime()}`)
    : advise({ unset: ["version:", "the service"] });
  const action = refuse({
    rule: "playbook",
    evidence: `the playbook has no case ${kind}, and ${need}`,
    unblock: advise({ add: [`the case ${kind}`, "the playbook"] }, "or", alternative),
    reason: { kind: "stepForbids", step: kind },
  });
  return step("refuse", action);
}

/** The steps of one change. */
export function stepsOf<O>(cases: Cases<O>, change: Change, context: CaseContext<O>): readonly Step[] {
  if (change.case === "task") return stepsOfTask(cases, change, context);
  const byName: { readonly [K in Case]?: CaseSteps<K, O> } = cases;
  if (byName[change.case] === undefined) return [refuseMissingCase(change.case)];
  const call = <K extends Case>(kind: K, subject: Subjects[K]) => byName[kind]?.({ ...subject, ...context });
  return call(change.case, change) as readonly Step[];
}

/** The case `task` also carries an operator's requests, each of which has its own entry in the playbook. */
function stepsOfTask<O>(cases: Cases<O>, change: Changes["task"], context: CaseContext<O>): readonly Step[] {
  const { requested: work } = change;
  const onHost = { node: change.node, ...context };
  switch (work?.do) {
    case "restart":
    case "stop":
      return cases[`${work.do}Member`]?.({ ...change, ...context }) ?? [];
    case "rebootHost":
      return (cases.rebootHost ?? hostCases.rebootHost)({ ...work, ...onHost });
    case "runOnHost":
      return (cases.runOnHost ?? hostCases.runOnHost)({ ...work, ...onHost });
    case "forget":
      return (cases.forget ?? hostCases.forget)({ ...work, ...onHost });
    case "hook": {
      const node = change.node.name === work.name ? change.node : undefined;
      const call = { hook: work.hook, node: work.name, ...work.change && { change: work.change } };
      return cases.hookSteps?.(call, { ...context, name: work.name, node }) ?? [];
    }
    case "certificates": {
      const steps = work.steps as readonly CertificateStep[];
      return (cases.certificates ?? hostCases.certificates)({ ...work, ...onHost, steps });
    }
    default:
      return taskSteps(cases, { ...change, ...context });
  }
}

/**
 * The steps of a task. A task that disturbs a member is preceded by the playbook's case `task`, which transfers leadership.
 * A service without that case elects another leader automatically.
 */
function taskSteps<O>(cases: Cases<O>, facts: Changes["task"] & Facts<"task", O>): readonly Step[] {
  const own = cases.tasks?.find(({ name }) => name === facts.task)?.steps(facts) ?? [];
  if (!facts.disturbs) return own;
  const withElection = (step: Step): Step =>
    cases.task === undefined && interrupts(step.effect)
      ? { ...step, effect: { ...step.effect, elects: true } }
      : step;
  return [...cases.task?.(facts) ?? [], ...own.map(withElection)];
}
