/**
 * Hooks add steps to every change of one kind, whatever the plugin calls its steps. This file inserts the hooks of a join and of
 * a leave. `src/plan/hook_steps.ts` inserts the others.
 *
 * @module
 */
import type { Case } from "../../model/runs/change.ts";
import { memberOfHook } from "../../model/runs/failed_hook.ts";
import type { HookCall } from "../../model/runs/hook_call.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { noList } from "./malformed.ts";
import type {
  CaseContext,
  ChangeFacts,
  JoinFacts,
  LeaveFacts,
  StartFacts,
  StopFacts,
} from "./case_context.ts";
import type { Cases, Facts } from "./playbook.ts";
import type { Step } from "./step.ts";

/**
 * Each hook returns steps for one node. A step id without a colon gets `:NODE` appended.
 *
 * The planned interruptions are restarts, upgrades, changes of settings, tasks such as a defragmentation, maintenance,
 * reboots, and the rebuild of a serving member. The repair of a member that is down, or has expired certificates, runs
 * neither `beforeStop` nor `afterStart`. A removal runs only `beforeStop`. `afterChange` does not run after a backup,
 * and runs twice for a reboot. A copy of a cluster runs no hook until it is confirmed.
 *
 * If a hook fails after its change, the change counts as done. The next run repeats `afterJoin` and `afterLeave`, and
 * the pause then grows from 10 s to 10 minutes. No run repeats them under `policy.paused` or `policy.readOnly`, or if
 * one of their steps declares that it changes more than files.
 *
 * Quorate records a hook before it is due, so later runs also finish it after SIGKILL. That record is in the state
 * directory, so only the management node that began the change repeats the hook. A killed run can lose `afterChange`.
 * Without `beforeJoin`, it can also lose `afterJoin` for the first members of a new or recovered cluster.
 *
 * While a healthy member awaits its `afterStart`, Quorate skips the optional steps of another healthy member's
 * `beforeStop`, and refuses the change if that hook has other steps.
 */
export interface Hooks<O> {
  /** Before the first step of each planned change, but of no repair. Its steps can only refuse, as `notNow` does. */
  readonly beforeChange?: (facts: ChangeFacts<O>) => readonly Step[];
  /** Before each planned interruption of a serving member, and before each removal. Its steps need the effect `nothing`. */
  readonly beforeStop?: (facts: StopFacts<O>) => readonly Step[];
  /** When that member is healthy again. Each run repeats it until it succeeds. Its steps need the effect `nothing`. */
  readonly afterStart?: (facts: StartFacts<O>) => readonly Step[];
  /** After every change. If it fails, only `apply --retry` repeats it. Its steps need the effect `nothing`. */
  readonly afterChange?: (facts: ChangeFacts<O>) => readonly Step[];
  /** Before all other steps of the change, so before the preflight and the test of the network. */
  readonly beforeJoin?: (facts: JoinFacts<O>) => readonly Step[];
  /** After all other steps. Later runs repeat its unfinished steps while the member is in service. */
  readonly afterJoin?: (facts: JoinFacts<O>) => readonly Step[];
  /** Before the member is removed from the member list. */
  readonly beforeLeave?: (facts: LeaveFacts<O>) => readonly Step[];
  /** After all other steps. Later runs repeat its unfinished steps while the node is no member. */
  readonly afterLeave?: (facts: LeaveFacts<O>) => readonly Step[];
}

const NAMES: readonly string[] = [
  "beforeStop",
  "afterStart",
  "afterChange",
  "beforeJoin",
  "afterJoin",
  "beforeLeave",
  "afterLeave",
  "beforeChange",
];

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
 * Adds steps around every planned stop of a member, after every change, to every join (`bootstrap`, `add`, `replace`,
 * `repairWiped`, `recover`, `restore`), and to every leave (`remove`, `replace`, and `afterLeave` of `retire`). Throws TypeError
 * for an unknown hook.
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
  const hookSteps: Cases<unknown>["hookSteps"] = (call, facts) => [
    ...base.hookSteps?.(call, facts) ?? [],
    ...stepsOfCall(hooks, call, facts),
  ];
  const ownNames = Object.entries(hooks).flatMap(([name, hook]) => hook === undefined ? [] : [name]);
  return Object.freeze({
    ...base,
    hookSteps,
    hookNames: [...base.hookNames ?? [], ...ownNames],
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
    // `retire` completes a removal that was interrupted, or whose host was down.
    retire: hooked<"retire">(
      base.retire,
      ({ node }) => ({ leaver: { name: node.name, node }, isRemoved: true }),
    ),
  });
}

/** The steps of one hook alone. `afterStart` and `afterJoin` have none if the config lacks the member's node. */
function stepsOfCall(hooks: Hooks<unknown>, call: HookCall, facts: LeaveFacts<unknown>): readonly Step[] {
  const { name, node } = facts;
  switch (call.hook) {
    case "beforeStop": {
      const isHealthy = memberOfHook(call, facts.seen)?.health === "healthy";
      return stepsOf(call.hook, hooks.beforeStop, { ...facts, isHealthy }, name);
    }
    case "afterStart":
    case "afterJoin":
      return node === undefined ? [] : stepsOf(call.hook, hooks[call.hook], { ...facts, node }, name);
    case "afterLeave":
      return stepsOf(call.hook, hooks.afterLeave, facts, name);
    case "beforeChange":
    case "afterChange": {
      const { change } = call;
      if (change === undefined) return [];
      const steps = stepsOf(call.hook, hooks[call.hook], { ...facts, ...change }, name);
      return steps.map((step) => ({ ...step, hook: call }));
    }
  }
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

/** The steps of one hook. The result is checked, because the playbook may not have been type-checked. */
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
  const isRecorded = name !== "beforeJoin" && name !== "beforeLeave";
  const isLast = name === "afterJoin" || name === "afterLeave" || name === "afterChange";
  const marks = {
    inHook: true as const,
    ...isRecorded && { hook: { hook: name, node } },
    ...name === "beforeJoin" && { beforeJoinOf: node },
    ...isLast && { afterChange: true } as const,
  };
  return steps.map((step: Step) => {
    // The validation of the playbook reports a step without an id.
    if (typeof step?.id !== "string") return step;
    return { ...step, ...marks, id: step.id.includes(":") ? step.id : `${step.id}:${node}` };
  });
}
