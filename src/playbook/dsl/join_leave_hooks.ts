/**
 * Hooks add steps to every case in which a node joins or leaves, whatever the plugin calls its steps.
 *
 * @module
 */
import type { Case } from "../../model/change.ts";
import type { HostNode } from "../../model/node.ts";
import { noList } from "./malformed.ts";
import type { CaseContext, Cases, Facts } from "./playbook.ts";
import type { Step } from "./step.ts";

/** The node that becomes a member. */
export type JoinFacts<O> = CaseContext<O> & { readonly node: HostNode };

/** The member that leaves. `node` is undefined if its host is not in the config; the host may also be dead. */
export type LeaveFacts<O> = CaseContext<O> & { readonly name: string; readonly node: HostNode | undefined };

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

  const hooked = <K extends Case>(
    own: (facts: Facts<K, unknown>) => readonly Step[],
    joiners: (facts: Facts<K, unknown>) => readonly HostNode[],
    leaver: (facts: Facts<K, unknown>) => Leaver | undefined = () => undefined,
    isMember = true,
  ) =>
  (facts: Facts<K, unknown>): readonly Step[] => {
    const steps = own(facts);
    if (steps[0]?.action.do === "refuse") return steps;
    const gone = leaver(facts);
    const join = (name: "beforeJoin" | "afterJoin"): readonly Step[] =>
      joiners(facts).flatMap((node) => stepsOf(name, hooks[name], { ...facts, node }, node.name));
    const leave = (name: "beforeLeave" | "afterLeave"): readonly Step[] =>
      gone === undefined ? [] : stepsOf(name, hooks[name], { ...facts, ...gone }, gone.name);
    const at = Math.max(
      0,
      steps.findIndex(({ effect }) => effect.does === "movesLeaderFrom" || effect.does === "removes"),
    );
    return [
      ...join("beforeJoin"),
      ...steps.slice(0, at),
      ...(isMember ? leave("beforeLeave") : []),
      ...steps.slice(at),
      ...join("afterJoin"),
      ...leave("afterLeave"),
    ];
  };
  const one = (facts: { readonly node: HostNode }): readonly HostNode[] => [facts.node];
  const leaving = (
    node: HostNode | undefined,
    member: { readonly name: string; readonly id: string },
  ): Leaver => ({
    name: node?.name ?? (member.name || member.id),
    node,
  });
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
    bootstrap: hooked<"bootstrap">(base.bootstrap, (f) => f.nodes),
    add: hooked<"add">(base.add, one),
    repairWiped: hooked<"repairWiped">(base.repairWiped, one),
    recover: hooked<"recover">(base.recover, one),
    restore: hooked<"restore">(base.restore, one),
    replace: hooked<"replace">(base.replace, one, (f) => leaving(f.oldNode, f.member)),
    remove: hooked<"remove">(base.remove, () => [], (f) => leaving(f.node, f.member)),
    // It completes a removal that was interrupted, or whose host was down.
    retire: hooked<"retire">(base.retire, () => [], (f) => ({ name: f.node.name, node: f.node }), false),
  });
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
  return steps.map((one: Step) =>
    typeof one?.id !== "string"
      ? one
      : { ...one, ...after, id: one.id.includes(":") ? one.id : `${one.id}:${node}` }
  );
}
