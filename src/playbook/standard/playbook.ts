/**
 * Makes a playbook from the operations of a plugin.
 *
 * @module
 */
import type { HostNode } from "../../model/node.ts";
import type { Effect } from "../dsl/effect.ts";
import type { CaseContext, Cases, CaseSteps } from "../dsl/playbook.ts";
import { refuse, type Step, step } from "../dsl/step.ts";
import { casesOf } from "./cases.ts";
import { defaultOperations, type OperationName, type Operations } from "./operations.ts";
import type { PlanContext } from "./steps.ts";

type IdOf<F> = F extends (...args: never[]) => readonly (infer S)[] ? S extends Step ? S["id"] : never
  : never;
type Defaults = ReturnType<typeof defaultOperations>;
type IdsOf<Own> = {
  readonly [K in OperationName]: IdOf<K extends keyof Own ? Own[K] : Defaults[K & keyof Defaults]>;
};
type Table<Own> = ReturnType<typeof casesOf<PlanContext<unknown>, IdsOf<Own>>>;
type Entries<Own> = Exclude<keyof Table<Own>, "transfer" extends keyof Own ? never : "task">;

/** The standard cases, each with the ids of its steps. `F`: the type of the plugin's facts. `Own`: its operations. */
export type StandardPlaybook<F, Own> = {
  readonly [K in Entries<Own>]: CaseSteps<K, F, IdOf<Table<Own>[K]>>;
};

/**
 * Makes a playbook that runs the operations of a plugin in the standard order. To override a case, or to add `upgrade`, spread
 * the result into `playbook`. examples/metad/playbook.ts is a complete example. Throws TypeError for a missing or unknown
 * operation.
 */
export function standardPlaybook<F, C extends PlanContext<unknown>, const Own>(
  operations: Own & Operations<F, C>,
): StandardPlaybook<F, Own>;
export function standardPlaybook(
  operations: Operations<unknown, PlanContext<unknown>>,
): Partial<Cases<unknown>> {
  const defaults = defaultOperations(operations);
  validate(operations, Object.keys(defaults));
  const has = (name: OperationName): boolean => operations[name] !== undefined;
  const cases = Object.entries(casesOf({ ...defaults, ...operations }, operations, has))
    // A playbook without the case `task` tells the rules that the service elects its leaders.
    .filter(([kind]) => kind !== "task" || has("transfer"));
  return Object.freeze(Object.fromEntries(cases.map(([kind, stepsOf]) => [
    kind,
    (facts: CaseContext<unknown>): readonly Step[] => {
      const context = operations.context(facts);
      // The facts of a case include its change.
      const steps: readonly Step[] = stepsOf({ ...facts, case: kind } as never, context);
      const shared = context.nodes.filter((n) => operations.sharesProcess?.(n, context));
      return sparing(shared, has("transfer") ? steps : steps.map(withElection));
    },
  ])));
}

const REQUIRED: readonly string[] = ["context", "layout", "snapshot", "remove", "configureNew"];
const FLAGS: readonly string[] = ["parallel", "removesDeadAfterSync"];

/** A custom plugin may be loaded without a compiler. A misspelt operation would silently get its default. */
function validate(operations: object, optional: readonly string[]): void {
  const own = new Map<string, unknown>(Object.entries(operations));
  const known = [...REQUIRED, ...optional, "sharesProcess"];
  for (const name of new Set([...own.keys(), ...REQUIRED])) {
    if (FLAGS.includes(name)) continue;
    if (!known.includes(name)) {
      throw new TypeError(`there is no operation ${name}; the operations are ${known.join(", ")}`);
    }
    if (typeof own.get(name) !== "function") throw new TypeError(`the operation ${name} must be a function`);
  }
}

/** S11 would wait for ever for a transfer that the service does not have, and its leader could never be removed. */
const withElection = (one: Step): Step =>
  one.effect.does === "removes" ? { ...one, effect: { ...one.effect, elects: true } } : one;

/** Refuses steps that fence a shared node or set its data aside, and drops an undo that would do so. */
function sparing(shared: readonly HostNode[], steps: readonly Step[]): readonly Step[] {
  const victimOf = (e: Effect | undefined): HostNode | undefined =>
    e?.does === "fences" || e?.does === "setsAside" ? shared.find((n) => n.name === e.node) : undefined;
  const victim = steps.map(({ effect }) => victimOf(effect)).find((n) => n !== undefined);
  if (victim === undefined) {
    return steps.map((one) => {
      const { undo, ...rest } = one;
      return victimOf(undo?.effect) === undefined ? one : rest;
    });
  }
  const why = `${victim.name} would have to be fenced, but its process also does other work`;
  return [
    step("refuse", refuse("playbook", why, `move that work off ${victim.name}, or replace the member`)),
  ];
}
