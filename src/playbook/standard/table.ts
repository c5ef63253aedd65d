/**
 * Makes a playbook from a table, which lists the phases of each case in the order in which they run.
 *
 * @module
 */
import { type Case, caseNames, type LaterCase, neededCases } from "../../model/runs/change.ts";
import type { Options } from "../contract/options.ts";
import { type CaseContext, type Cases, type CaseSteps, type Facts, overrideIf } from "../dsl/playbook.ts";
import { type AnyPhase, type Order, stepsOfPhases, withCase } from "./table_steps.ts";
import type { Step } from "../dsl/step.ts";
import type { Task } from "../dsl/task.ts";
import type { Operations } from "./operations.ts";
import type { PlanContext } from "./steps.ts";

/** A row of a table: a case, or the request to restart or stop a member. */
export type TableCase = Case | "restartMember" | "stopMember";
export const tableCases: readonly TableCase[] = [...caseNames, "restartMember", "stopMember"];

/** The facts of one of these cases. `F` is the type of the plugin's facts. */
export type PhaseFacts<K extends TableCase, F = unknown> = K extends unknown
  ? Facts<K, F> & { readonly case: K }
  : never;

/** A part of the cases `K`: a pure function that returns steps. `C` is the context of the plugin's operations. */
export type Phase<K extends TableCase, F = unknown, C = PlanContext<unknown>> = (
  facts: PhaseFacts<K, F>,
  context: C,
) => readonly Step[];

/** The conditions of the variants of a case. The first that holds selects its variant. */
type Variants<F, C> = {
  readonly [K in TableCase]?: Readonly<Record<string, (facts: PhaseFacts<K, F>, context: C) => boolean>>;
};

type Row<K extends TableCase, F, C, V> =
  | Order<Phase<K, F, C>>
  | (K extends keyof V ? { readonly [Name in keyof V[K]]: Order<Phase<K, F, C>> } : never);
type Needed = Exclude<Case, LaterCase>;

/** Each case has a list of phases, or one list for each variant. `null`: the service does not have this case. */
export type Table<F, C, V> =
  & { readonly [K in Needed]: Row<K, F, C, WithStandard<V>> }
  & { readonly [K in Exclude<TableCase, Needed>]?: Row<K, F, C, WithStandard<V>> | null }
  & { readonly tasks?: readonly Task<F>[] };

/** The step ids in a row, a list or a phase. They stay in the types, so that the compiler can check `extend`. */
export type IdsIn<T> = T extends (...args: never[]) => readonly (infer S)[] ? S extends Step ? S["id"] : never
  : T extends readonly (infer One)[] ? IdsIn<One>
  : T extends object ? { [Name in keyof T]: IdsIn<T[Name]> }[keyof T]
  : never;

/** The playbook of the table `T`. */
export type TablePlaybook<F, T> = {
  readonly [K in keyof T as T[K] extends null ? never : K]: K extends TableCase ? CaseSteps<K, F, IdsIn<T[K]>>
    : readonly Task<F>[];
};

/** One of several set-ups of a plugin, each of which has its own table. */
export interface SetUp<F> {
  /** Whether a service has this set-up. */
  readonly fits: (facts: CaseContext<F>) => boolean;
  /** The error for a service that does not have this set-up. */
  readonly otherwise: string;
  /** Options with this set-up, for `quorate check` without a config. */
  readonly sampleOptions?: Options;
}

/** What all tables of a plugin, or of one of its set-ups, have in common. */
export interface TableSpec<F, C extends PlanContext<unknown>, V> {
  readonly operations: Pick<Operations<F, C>, "context" | "sharesProcess" | "transfer">;
  /** Additional variants of cases, or replacements for the standard variants of `replace` and `repairConfig`. */
  readonly variants?: V & Variants<F, C>;
  readonly setUp?: SetUp<F>;
}

const standardVariants = {
  replace: { dead: (change) => change.dead, healthy: (change) => !change.dead },
  repairConfig: { withRestart: (change) => !change.latchOnly, withoutRestart: (change) => change.latchOnly },
} satisfies Variants<unknown, unknown>;
type WithStandard<V> = Omit<typeof standardVariants, keyof V> & V;

type AnyContext = PlanContext<unknown>;
export type AnySpec = TableSpec<unknown, AnyContext, Variants<unknown, AnyContext>>;

/** A list of a table. `variant` is empty if the case has only one list. */
interface TableList {
  readonly variant: string;
  readonly order: Order<AnyPhase>;
  /** Runs the case with the phases of this list, even if the condition of its variant does not hold. */
  readonly steps: (facts: CaseContext<unknown>) => readonly Step[];
}

interface Origin {
  readonly spec: AnySpec;
  readonly lists: readonly TableList[];
  readonly setUp: SetUp<unknown> | undefined;
}
const origins = new WeakMap<object, Origin>();

/** The row from which a case of a playbook was made; undefined if the case is another function. */
export const rowOf = (stepsOfCase: unknown): Origin | undefined =>
  typeof stepsOfCase === "function" ? origins.get(stepsOfCase) : undefined;

/**
 * Returns the function that makes a playbook from a table. That function throws TypeError if the table lacks a case or a variant,
 * or has something else in place of a phase. plugins/ceph-mon/playbook.ts is a complete example.
 */
export function defineTable<F, C extends PlanContext<unknown>, V = Record<never, never>>(
  spec: TableSpec<F, C, V>,
): <const T extends Table<F, C, V>>(table: T) => TablePlaybook<F, T>;
export function defineTable(spec: AnySpec): unknown {
  return (table: object): object => {
    const { tasks, ...rows }: Readonly<Record<string, unknown>> = { ...table };
    const unknown = Object.keys(rows).find((name) => !tableCases.some((kind) => kind === name));
    if (unknown !== undefined) {
      throw new TypeError(`there is no case ${unknown}; the cases are ${tableCases.join(", ")}`);
    }
    const missing = neededCases.filter((kind) => !rows[kind]);
    if (missing.length > 0) throw new TypeError(`the table lacks the case ${missing.join(", ")}`);
    const cases = tableCases.filter((kind) => rows[kind]).map((
      kind,
    ) => [kind, caseOf(spec, kind, rows[kind])]);
    return Object.freeze({ ...Object.fromEntries(cases), ...tasks === undefined ? {} : { tasks } });
  };
}

export function caseOf(spec: AnySpec, kind: TableCase, row: unknown): TableList["steps"] {
  const conditions: Readonly<Record<string, (facts: never, context: AnyContext) => boolean>> =
    { ...standardVariants, ...spec.variants }[kind] ?? {};
  const lists = listsIn(kind, row, Object.keys(conditions)).map(([variant, list]): TableList => {
    const order = orderIn(`${kind} ${variant}`.trim(), list);
    const steps: TableList["steps"] = (facts) => {
      if (spec.setUp?.fits(facts) === false) throw new TypeError(spec.setUp.otherwise);
      return stepsOfPhases(spec.operations, kind, order, facts);
    };
    return { variant, order, steps };
  });
  const steps: TableList["steps"] = (facts) => {
    const list = lists.find(({ variant }) =>
      variant === "" || conditions[variant]?.(withCase(facts, kind), spec.operations.context(facts))
    );
    if (list === undefined) throw new TypeError(`no variant of ${kind} applies`);
    return list.steps(facts);
  };
  origins.set(steps, { spec, lists, setUp: spec.setUp });
  return steps;
}

/** A table may be loaded without a compiler, so its form is checked here and in `orderIn`. */
function listsIn(
  kind: TableCase,
  row: unknown,
  variants: readonly string[],
): readonly (readonly [variant: string, list: unknown])[] {
  if (Array.isArray(row) || typeof row !== "object" || variants.length === 0) return [["", row]];
  const given: Readonly<Record<string, unknown>> = { ...row };
  if (Object.keys(given).toSorted().join() !== variants.toSorted().join()) {
    throw new TypeError(`${kind} needs one list of phases, or one for each of ${variants.join(", ")}`);
  }
  return variants.map((variant) => [variant, given[variant]]);
}

function orderIn(name: string, list: unknown): Order<AnyPhase> {
  if (!Array.isArray(list)) throw new TypeError(`${name} must be a list of phases, such as [stage, join]`);
  const position = list.flat().findIndex((phase) => typeof phase !== "function") + 1;
  if (position === 0) return list;
  throw new TypeError(
    `entry ${position} of ${name} is not a phase: use one of the plugin's phases, or a function (f) => [step(…)]`,
  );
}

type FactsOf<P> = P extends Cases<infer F> ? F : never;

/** The playbook of a plugin with two set-ups: `special` for the services that have its set-up, and `usual` for all others. */
export function bySetUp<A extends Cases<never>, B extends Cases<never>>(
  usual: A,
  special: B,
): {
  readonly [K in keyof A]: K extends TableCase & keyof B ? CaseSteps<K, FactsOf<A>, IdsIn<A[K] | B[K]>>
    : A[K];
};
export function bySetUp(usual: Cases<unknown>, special: Cases<unknown>): Cases<unknown> {
  const fits = rowOf(special.add)?.setUp?.fits;
  if (fits === undefined) throw new TypeError("the second playbook must be made from a table with `setUp`");
  return overrideIf(usual, fits, special);
}
