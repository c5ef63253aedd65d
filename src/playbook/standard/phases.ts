/**
 * The phases that every service has, made from the operations of its plugin. A table (`table.ts`) puts them in order.
 *
 * @module
 */
import type { Due } from "../../model/change.ts";
import type { HostNode } from "../../model/node.ts";
import type { Member } from "../../model/observation.ts";
import { given, refuse, step } from "../dsl/step.ts";
import {
  decommission,
  eachInLane,
  fence,
  holdsItsData,
  inLane,
  latchBeforeRebuild,
  nodesToLatch,
  prune,
  setAside,
  setAsideToRebuild,
  setRestAside,
  waitSettled,
  writeIntent,
} from "./fence_latch_steps.ts";
import {
  type AllOperations,
  type ChangeOf,
  defaultOperations,
  type JoinCase,
  type OperationName,
  type Operations,
  type ServiceTraits,
  type StepIds,
} from "./operations.ts";
import { mustBeEmpty, type PlanContext, waitFormed, waitQuorum } from "./steps.ts";
import type { IdsIn } from "./table.ts";

type Defaults = ReturnType<typeof defaultOperations>;
/** The step ids of each operation of a plugin, whether its own or the default. */
export type OperationIds<Own> = {
  readonly [K in OperationName]: IdsIn<K extends keyof Own ? Own[K] : Defaults[K & keyof Defaults]>;
};
export type StandardPhases<C extends PlanContext<unknown>, Ids extends StepIds> = ReturnType<
  typeof phasesOf<C, Ids>
>;

/** Makes the standard phases from the operations of a plugin. Throws TypeError for a missing or unknown operation. */
export function standardPhases<F, C extends PlanContext<unknown>, const Own>(
  operations: Own & Operations<F, C>,
): StandardPhases<C, OperationIds<Own>>;
export function standardPhases(operations: Operations<unknown, PlanContext<unknown>>): object {
  const defaults = defaultOperations(operations);
  validate(operations, Object.keys(defaults));
  return phasesOf({ ...defaults, ...operations }, operations, operations.transfer !== undefined);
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

type Membership = ChangeOf<JoinCase | "remove">;

function phasesOf<C extends PlanContext<unknown>, Ids extends StepIds>(
  op: AllOperations<C, Ids>,
  { layout, parallel, sharesProcess }: ServiceTraits<C>,
  transfers: boolean,
) {
  const lane: typeof inLane = (name, steps) => parallel ? inLane(name, steps) : steps;
  const each: typeof eachInLane = (nodes, steps) => nodes.flatMap((n) => lane(n.name, steps(n)));
  const isBlank = (node: HostNode, context: C): boolean =>
    context.seen.nodes[node.name]?.data.state === "blank";

  /** An interrupted bootstrap is resumed. No node is started as `new` twice (S1). */
  const fresh = (change: ChangeOf<"bootstrap">, context: C): readonly HostNode[] =>
    change.nodes.filter((n) => context.seen.nodes[n.name]?.started === "none");

  /** The only voter has no successor yet, so no transfer can be planned. The next change removes that member. */
  const leaving = (change: Membership, context: C): Member | undefined =>
    change.case === "add" ||
      (change.case === "replace" && !change.dead && transfers && context.seen.quorum.voters === 1)
      ? undefined
      : change.member;

  return {
    // A new cluster.
    writeIntent: (change: ChangeOf<"bootstrap">, context: C) =>
      each(
        fresh(change, context),
        (n) => [writeIntent(n, context.desired, change.token, layout(context, n))],
      ),
    configureNew: (change: ChangeOf<"bootstrap">, context: C) =>
      each(fresh(change, context), (n) => op.configureNew(n, context, change)),
    startNew: (change: ChangeOf<"bootstrap">, context: C) => [
      ...fresh(change, context).flatMap((n) => op.startNew(n, context, change)),
      ...change.nodes.filter((n) => !fresh(change, context).includes(n)).flatMap((n) =>
        op.resume(n, context, change)
      ),
    ],
    initialize: (change: ChangeOf<"bootstrap">, context: C) => op.initialize(context, change),
    enable: (change: ChangeOf<"bootstrap">, context: C) => each(change.nodes, (n) => op.enable(n, context)),
    clearIntent: (change: ChangeOf<"bootstrap">, context: C) =>
      change.nodes.flatMap((n) => op.clearIntent(n, context)),

    // A node joins. Everything that can fail without affecting the cluster comes first (S12, S18).
    preflight: (change: ChangeOf<JoinCase>, context: C) => op.preflight(change.node, context, change),
    snapshot: (change: Membership, context: C) =>
      op.snapshot(context, change.case === "add" ? undefined : change.member),
    stage: (change: ChangeOf<JoinCase | "bootstrap">, context: C) =>
      change.case === "bootstrap"
        ? eachInLane(fresh(change, context), (n) => op.stage(n, context, change))
        : op.stage(change.node, context, change),
    /** The node gets the data before it gets a vote (S8). */
    join: (change: ChangeOf<JoinCase>, context: C) => [
      ...op.register(change.node, context, change),
      ...op.configure(change.node, context, change),
      ...op.start(change.node, context, change),
      ...op.catchUp(change.node, context, change),
    ],
    promote: (change: ChangeOf<JoinCase>, context: C) => op.promote(change.node, context, change),
    waitJoined: (
      change: ChangeOf<JoinCase>,
      context: C,
    ) => [waitSettled("wait-joined", [change.node], context.seen)],

    // A member is removed from the list first, and is then kept from coming back (S11, S17).
    leave: (change: ChangeOf<"remove" | "replace" | "repairWiped">, context: C) =>
      given(
        leaving(change, context),
        (m) => [...change.case === "repairWiped" ? [] : op.transfer(m, context), ...op.remove(m, context)],
      ),
    decommission: (change: ChangeOf<"remove" | "replace">, context: C) => {
      const at = change.case === "remove" ? change.node : change.oldNode;
      const m = at && sharesProcess?.(at, context) ? undefined : leaving(change, context);
      return given(
        m && at && { m, at },
        ({ m, at }) => decommission(at, m, context.seen, layout(context, at)),
      );
    },
    /** The latches name the voters. Those are decided by now, so the latches need not wait until all are healthy. */
    settle: (change: Membership, context: C) => {
      const joined = change.case === "remove" ? [] : [change.node];
      const left = leaving(change, context);
      return [
        ...lane("wait", [waitSettled("wait-all", joined, context.seen, left)]),
        ...each(nodesToLatch(context.nodes, context.seen, joined, left), (n) => op.latch(n, context)),
      ];
    },

    // Data that is stale, lost or damaged. A blank member has remains of its data.
    fence: (change: ChangeOf<"retire" | "repairWiped" | "rebuild">, context: C) => {
      const { state, identity } = context.seen.nodes[change.node.name]?.data ?? {};
      const isDefault = state === "pristine" && typeof identity === "object";
      return [fence(change.node, layout(context, change.node), isDefault ? identity.memberId : undefined)];
    },
    checkEmpty: (
      change: ChangeOf<"repairWiped">,
      context: C,
    ) => [mustBeEmpty(change.node, isBlank(change.node, context))],
    setAside: (change: ChangeOf<"retire" | "repairWiped" | "rebuild">, context: C) => {
      const { node: n } = change;
      const k = layout(context, n);
      if (change.case === "rebuild") return [setAsideToRebuild(n, change.member, context.seen, k)];
      if (change.case === "retire") {
        return given(!change.impostor, () => [setAside(n, change.staleId ?? "none", k)]);
      }
      return given(isBlank(n, context), () => [setAside(n, change.member.id, k)]);
    },
    /** These three are for a wiped member that keeps its id. */
    fenceRemains: (change: ChangeOf<"repairWiped">, context: C) =>
      given(isBlank(change.node, context), () => [fence(change.node, layout(context, change.node))]),
    setRemainsAside: (change: ChangeOf<"repairWiped">, context: C) =>
      given(
        isBlank(change.node, context),
        () => [setRestAside(change.node, change.member, layout(context, change.node))],
      ),
    rejoin: (change: ChangeOf<"repairWiped">, context: C) => op.rejoin(change.node, context, change),
    latchIfMissing: (change: ChangeOf<"rebuild">, context: C) =>
      latchBeforeRebuild(change.node, context.seen, layout(context, change.node)),
    prune: (
      change: ChangeOf<"prune">,
      context: C,
    ) => [prune(change.node, change.paths, layout(context, change.node))],

    // A member with its own data.
    start: (change: ChangeOf<"restart" | "repairCrashed">, context: C) =>
      (change.case === "restart" ? change.nodes : [change.node]).flatMap((n) =>
        op.resume(n, context, change)
      ),
    transfer: (f: Pick<Due, "member">, context: C) => op.transfer(f.member, context),
    reconfigure: (change: ChangeOf<"repairConfig">, context: C) =>
      op.reconfigure(change.node, context, change),
    restart: (f: Pick<Due, "node">, context: C) => op.restart(f.node, context),
    stop: (f: Pick<Due, "node">, context: C) => op.stop(f.node, context),
    latch: (change: ChangeOf<"bootstrap" | "repairConfig">, context: C) =>
      change.case === "bootstrap"
        ? each(change.nodes, (n) => op.latch(n, context))
        : given(holdsItsData(context.seen, change.member), () => op.latch(change.node, context)),
    waitQuorum: () => [waitQuorum()],
    waitHealthy: (change: ChangeOf<"bootstrap"> | Pick<Due, "node">, context: C) => [
      "node" in change ? waitSettled("wait-all", [change.node], context.seen) : waitFormed(change.nodes),
    ],

    /** A plugin that can recover uses `recoveryPhases` for `recover` and `restore`. */
    refuse: (change: ChangeOf<"quorumLost" | "recover" | "restore">) => {
      if (change.case === "quorumLost") return [step("refuse", refuse(change.refusal))];
      const what = change.case === "recover"
        ? "start a new cluster from the data of one member"
        : "restore a snapshot";
      return [step("refuse", refuse("S19", `the plugin cannot ${what}`, "bring more members back"))];
    },
  };
}
