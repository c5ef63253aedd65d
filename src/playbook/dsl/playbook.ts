/**
 * Playbooks: for each case a pure function from facts to steps; and `extend`, which changes single steps of single
 * cases and whose ids the compiler checks.
 *
 * @module
 */
import { movingDataAside, oneAtATime } from "../../model/manual_work.ts";
import {
  type Case,
  caseNames,
  type Change,
  type Changes,
  type Due,
  type LaterCase,
  neededCases,
} from "../../model/change.ts";
import type { HookCall } from "../../model/failed_hook.ts";
import type { LeaveFacts } from "./join_leave_hooks.ts";
import { made, noList, NoSteps } from "./malformed.ts";
import type { StepContext } from "../contract/plugin.ts";
import { type BackupStepId, type BackupSubject, standardBackup } from "../standard/backup.ts";
import { type CertificateStep, type HostCases, hostCases } from "../standard/host_cases.ts";
import { type Task, taskSteps } from "./task.ts";
import { baseId, refuse, type Step, step } from "./step.ts";

export { type Hooks, type JoinFacts, type LeaveFacts, withHooks } from "./join_leave_hooks.ts";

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

/** What a case may look at: its change, the observation, the config. Nothing else: no clock, no disk, no network. */
export type Facts<K extends Entry, O> = Subjects[K] & CaseContext<O>;

/** What every case may look at, whatever its change. */
export interface CaseContext<O> extends StepContext {
  readonly service: string;
  readonly options: O;
}

export type CaseSteps<K extends Entry, O, Id extends string = string> = (
  facts: Facts<K, O>,
) => readonly Step<Id>[];
type Needed<O> = { readonly [K in Exclude<Case, LaterCase>]: CaseSteps<K, O> };
export type Cases<O> =
  & Needed<O>
  & { readonly [K in OptionalEntry]?: CaseSteps<K, O> }
  & {
    readonly tasks?: readonly Task<O>[];
    /** The steps of one hook alone, to repeat it. Set by `withHooks`. */
    readonly hookSteps?: (hook: HookCall["hook"], facts: LeaveFacts<O>) => readonly Step[];
  };

/** Whether a value has a function for every case; what these take and give is for the compiler to see. */
export function isCases(value: unknown): value is Cases<unknown> {
  if (typeof value !== "object" || value === null) return false;
  const has = new Map<string, unknown>(Object.entries(value));
  return caseNames.every((name) =>
    typeof has.get(name) === "function" || (has.get(name) === undefined && !neededCases.includes(name))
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

/** `start:n4` is addressed by `start`: an amendment applies to that step on every node. */
type Base<Id extends string> = Id extends `${infer B}:${string}` ? B : Id;
type IdOf<C> = C extends (...a: never[]) => readonly Step<infer I>[] ? Base<I> : never;
type IdIn<C, K extends Entry> =
  | (K extends keyof C ? IdOf<C[K]> : never)
  | (K extends keyof HostCases ? IdOf<typeof hostCases[K]> : never)
  | (K extends "backup" ? BackupStepId : never);
type OptionsOf<C> = C extends Cases<infer O> ? O : never;

/** What an amendment adds: before, after, or in place of one step. */
export interface Amendment<K extends Entry, O, Id extends string, New extends string> {
  readonly before?: { readonly [I in Id]?: (facts: Facts<K, O>) => readonly Step<New>[] };
  readonly after?: { readonly [I in Id]?: (facts: Facts<K, O>) => readonly Step<New>[] };
  readonly replace?: { readonly [I in Id]?: (own: Step, facts: Facts<K, O>) => readonly Step<New>[] };
}

/**
 * Changes single steps of single cases. An id that the case does not have is a compile error, also in a second
 * `extend` over the result of the first.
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
  & {
    readonly [K in Exclude<Case, LaterCase>]: CaseSteps<
      K,
      OptionsOf<C>,
      IdIn<C, K> | (K extends keyof New ? New[K] & string : never)
    >;
  }
  & {
    readonly [K in OptionalEntry]?: CaseSteps<
      K,
      OptionsOf<C>,
      IdIn<C, K> | (K extends keyof New ? New[K] & string : never)
    >;
  };
export function extend(
  base: Cases<unknown>,
  amend: { readonly [K in Entry]?: Amendment<K, unknown, string, string> },
): Cases<unknown> {
  if (!isCases(base) || typeof amend !== "object") {
    throw new TypeError("extend takes a playbook, and what changes in it: extend(playbook, { … })");
  }
  const amended = <K extends Entry>(kind: K, steps: CaseSteps<K, unknown>): CaseSteps<K, unknown> => {
    const a: Amendment<K, unknown, string, string> | undefined = amend[kind];
    if (a === undefined) return steps;
    return (facts) =>
      steps(facts).flatMap((own) => {
        const id = baseId(own.id);
        return [
          ...stepsAt(id, a.before?.[id], facts) ?? [],
          ...stepsAt(id, a.replace?.[id], own, facts) ?? [own],
          ...stepsAt(id, a.after?.[id], facts) ?? [],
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

/** What an amendment gives, if anything: it may have been written without a compiler. */
function stepsAt<A extends readonly unknown[]>(
  id: string,
  amendment: ((...about: A) => readonly Step[]) | undefined,
  ...about: A
): readonly Step[] | undefined {
  if (amendment === undefined) return undefined;
  if (typeof amendment !== "function") throw new NoSteps(id, "write a function: (f) => [step(…)]");
  const before = made.steps;
  const steps = amendment(...about) ?? undefined;
  if (steps === undefined && made.steps === before) return undefined;
  if (!Array.isArray(steps)) throw new NoSteps(id, noList(steps));
  return steps;
}

const without = (kind: Case): readonly Step[] => [
  step(
    "refuse",
    refuse({
      rule: "playbook",
      evidence: `the playbook has no case ${kind}, and ${
        kind === "rebuild" ? "a member needs it" : "the config asks for another version"
      }`,
      unblock: `add the case ${kind} to the playbook, or ${
        kind === "rebuild"
          ? `${movingDataAside("its node")}: ${oneAtATime()}`
          : "remove version: from the service"
      }`,
      reason: { kind: "stepForbids", step: kind },
    }),
  ),
];

/** The steps of one change. */
export function stepsOf<O>(
  cases: Cases<O>,
  change: Change,
  rest: CaseContext<O>,
): readonly Step[] {
  if (change.case === "task" && (change.requested?.do === "restart" || change.requested?.do === "stop")) {
    return cases[`${change.requested.do}Member`]?.({ ...change, ...rest }) ?? [];
  }
  if (change.case === "task" && change.requested !== undefined) {
    const { requested: work } = change;
    const about = { node: change.node, ...rest };
    if (work.do === "rebootHost") return (cases.rebootHost ?? hostCases.rebootHost)({ ...work, ...about });
    if (work.do === "runOnHost") return (cases.runOnHost ?? hostCases.runOnHost)({ ...work, ...about });
    if (work.do === "forget") return (cases.forget ?? hostCases.forget)({ ...work, ...about });
    if (work.do === "hook") {
      const node = change.node.name === work.name ? change.node : undefined;
      return cases.hookSteps?.(work.hook, { ...rest, name: work.name, node }) ?? [];
    }
    if (work.do === "certificates") {
      const steps = work.steps as readonly CertificateStep[];
      return (cases.certificates ?? hostCases.certificates)({ ...work, ...about, steps });
    }
  }
  if (change.case === "task") return taskSteps(cases, { ...change, ...rest });
  const all: { readonly [K in Case]?: CaseSteps<K, O> } = cases;
  const of = <K extends Case>(kind: K, about: Subjects[K]) => all[kind]?.({ ...about, ...rest });
  return all[change.case] === undefined ? without(change.case) : of(change.case, change) as readonly Step[];
}
