/**
 * Hooks add steps to every case in which a node joins or leaves, whatever the plugin calls its steps.
 *
 * @module
 */
import type { Case } from "../../model/change.ts";
import type { HostNode } from "../../model/node.ts";
import { noList } from "./malformed.ts";
import type { CaseContext, JoinFacts, LeaveFacts } from "./case_context.ts";
import type { Cases, Facts } from "./playbook.ts";
import type { Step } from "./step.ts";

/** Each hook returns steps for one node. A step id without a colon gets `:NODE` appended. */
export interface Hooks<O> {
  /** Before all other steps of the change, so before the preflight and the test of the network. */
  readonly beforeJoin?: (facts: JoinFacts<O>) => readonly Step[];
  /** After all other steps. If it fails, `status` reports that, and only `apply --retry` repeats it. */
  readonly afterJoin?: (facts: JoinFacts<O>) => readonly Step[];
  /** Before the member is removed from the member list. */
  readonly beforeLeave?: (facts: LeaveFacts<O>) => readonly Step[];
  /** After all other steps. If it fails, `status` reports that, and only `apply --retry` repeats it. */
  readonly afterLeave?: (facts: LeaveFacts<O>) => readonly Step[];
}

const NAMES: readonly string[] = ["beforeJoin", "afterJoin", "beforeLeave", "afterLeave"];

type OptionsOf<C> = C extends Cases<infer O> ? O : never;
type Leaver = Pick<LeaveFacts<unknown>, "name" | "node">;

/** The nodes that join and leave in one change. */
interface Movement {
  readonly joiners?: readonly HostNode[];
  readonly leaver?: Leaver;
  /** The leaver is no longer in the member list, so it is too late for `beforeLeave`. */
  readonly isRemoved?: true;
}

/**
 * Adds steps to every join (`bootstrap`, `add`, `replace`, `repairWiped`, `recover`, `restore`) and to every leave (`remove`,
 * `replace`, and `afterLeave` of `retire`). Throws TypeError for an unknown hook.
 *
 * @example
 * ```ts
 * import { node, nothing, run, sh, step, withHooks } from "quorate";
 * import { etcdPlaybook } from "quorate/plugins/etcd";
 *
 * withHooks(etcdPlaybook, {
 *   beforeJoin: (f) => [step("open", run(sh`fw open`), { on: node(f.node), effect: nothing, idempotent: true })],
 * });
 * ```
 */
export function withHooks<const C extends Cases<never>>(base: C, hooks: Hooks<OptionsOf<C>>): C;
export function withHooks(base: Cases<unknown>, hooks: Hooks<unknown>): Cases<unknown> {
  const unknown = Object.keys(hooks).find((name) => !NAMES.includes(name));
  if (unknown !== undefined) {
    throw new TypeError(`there is no hook ${unknown}; the hooks are ${NAMES.join(", ")}`);
  }

  function hooked<K extends Case>(
    original: (facts: Facts<K, unknown>) => readonly Step[],
    movementOf: (facts: Facts<K, unknown>) => Movement,
  ) {
    return (facts: Facts<K, unknown>): readonly Step[] =>
      insertHooks(original(facts), hooks, facts, movementOf(facts));
  }
  const oneJoins = ({ node }: { readonly node: HostNode }): Movement => ({ joiners: [node] });
  const hookSteps: Cases<unknown>["hookSteps"] = (name, facts) => {
    const { node } = facts;
    const own = name === "afterLeave"
      ? stepsOf(name, hooks.afterLeave, facts, facts.name)
      : node && stepsOf(name, hooks.afterJoin, { ...facts, node }, node.name);
    return [...base.hookSteps?.(name, facts) ?? [], ...own ?? []];
  };
  return Object.freeze({
    ...base,
    hookSteps,
    bootstrap: hooked<"bootstrap">(base.bootstrap, ({ nodes }) => ({ joiners: nodes })),
    add: hooked<"add">(base.add, oneJoins),
    repairWiped: hooked<"repairWiped">(base.repairWiped, oneJoins),
    recover: hooked<"recover">(base.recover, oneJoins),
    restore: hooked<"restore">(base.restore, oneJoins),
    replace: hooked<"replace">(
      base.replace,
      ({ node, oldNode, member }) => ({ joiners: [node], leaver: leaverOf(oldNode, member) }),
    ),
    remove: hooked<"remove">(base.remove, ({ node, member }) => ({ leaver: leaverOf(node, member) })),
    // It completes a removal that was interrupted, or whose host was down.
    retire: hooked<"retire">(
      base.retire,
      ({ node }) => ({ leaver: { name: node.name, node }, isRemoved: true }),
    ),
  });
}

function leaverOf(
  node: HostNode | undefined,
  member: { readonly name: string; readonly id: string },
): Leaver {
  return { name: node?.name ?? (member.name || member.id), node };
}

function insertHooks(
  steps: readonly Step[],
  hooks: Hooks<unknown>,
  facts: CaseContext<unknown>,
  { joiners = [], leaver, isRemoved }: Movement,
): readonly Step[] {
  if (steps[0]?.action.do === "refuse") return steps;
  const join = (name: "beforeJoin" | "afterJoin"): readonly Step[] =>
    joiners.flatMap((node) => stepsOf(name, hooks[name], { ...facts, node }, node.name));
  const leave = (name: "beforeLeave" | "afterLeave"): readonly Step[] =>
    leaver === undefined ? [] : stepsOf(name, hooks[name], { ...facts, ...leaver }, leaver.name);
  const beginsLeave = ({ effect }: Step): boolean =>
    effect.does === "movesLeaderFrom" || effect.does === "removes";
  const leaveIndex = Math.max(0, steps.findIndex(beginsLeave));
  return [
    ...join("beforeJoin"),
    ...steps.slice(0, leaveIndex),
    ...isRemoved ? [] : leave("beforeLeave"),
    ...steps.slice(leaveIndex),
    ...join("afterJoin"),
    ...leave("afterLeave"),
  ];
}

/** The steps of one hook. It may have been written without a compiler. */
function stepsOf<F>(
  name: keyof Hooks<unknown>,
  hook: ((facts: F) => readonly Step[]) | undefined,
  facts: F,
  node: string,
): readonly Step[] {
  if (hook === undefined) return [];
  if (typeof hook !== "function") {
    throw new TypeError(`the hook ${name} must be a function: (f) => [step(…)]`);
  }
  const steps: readonly Step[] = hook(facts);
  if (!Array.isArray(steps)) throw new TypeError(`the hook ${name}: ${noList(steps)}`);
  const after = (name === "afterJoin" || name === "afterLeave") &&
    { afterChange: true, hook: { hook: name, node } } as const;
  return steps.map((step: Step) => {
    // The validation of the playbook reports a step without an id.
    if (typeof step?.id !== "string") return step;
    return { ...step, ...after, id: step.id.includes(":") ? step.id : `${step.id}:${node}` };
  });
}
