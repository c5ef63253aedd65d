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
  const isBlank = (n: HostNode, c: C): boolean => c.seen.nodes[n.name]?.data.state === "blank";

  /** An interrupted bootstrap is resumed. No node is started as `new` twice (S1). */
  const fresh = (f: ChangeOf<"bootstrap">, c: C): readonly HostNode[] =>
    f.nodes.filter((n) => c.seen.nodes[n.name]?.started === "none");

  /** The only voter has no successor yet, so no transfer can be planned. The next change removes that member. */
  const leaving = (f: Membership, c: C): Member | undefined =>
    f.case === "add" || (f.case === "replace" && !f.dead && transfers && c.seen.quorum.voters === 1)
      ? undefined
      : f.member;

  return {
    // A new cluster.
    writeIntent: (f: ChangeOf<"bootstrap">, c: C) =>
      each(fresh(f, c), (n) => [writeIntent(n, c.desired, f.token, layout(c, n))]),
    configureNew: (f: ChangeOf<"bootstrap">, c: C) => each(fresh(f, c), (n) => op.configureNew(n, c, f)),
    startNew: (f: ChangeOf<"bootstrap">, c: C) => [
      ...fresh(f, c).flatMap((n) => op.startNew(n, c, f)),
      ...f.nodes.filter((n) => !fresh(f, c).includes(n)).flatMap((n) => op.resume(n, c, f)),
    ],
    initialize: (f: ChangeOf<"bootstrap">, c: C) => op.initialize(c, f),
    enable: (f: ChangeOf<"bootstrap">, c: C) => each(f.nodes, (n) => op.enable(n, c)),
    clearIntent: (f: ChangeOf<"bootstrap">, c: C) => f.nodes.flatMap((n) => op.clearIntent(n, c)),

    // A node joins. Everything that can fail without affecting the cluster comes first (S12, S18).
    preflight: (f: ChangeOf<JoinCase>, c: C) => op.preflight(f.node, c, f),
    snapshot: (f: Membership, c: C) => op.snapshot(c, f.case === "add" ? undefined : f.member),
    stage: (f: ChangeOf<JoinCase | "bootstrap">, c: C) =>
      f.case === "bootstrap" ? eachInLane(fresh(f, c), (n) => op.stage(n, c, f)) : op.stage(f.node, c, f),
    /** The node gets the data before it gets a vote (S8). */
    join: (f: ChangeOf<JoinCase>, c: C) => [
      ...op.register(f.node, c, f),
      ...op.configure(f.node, c, f),
      ...op.start(f.node, c, f),
      ...op.catchUp(f.node, c, f),
    ],
    promote: (f: ChangeOf<JoinCase>, c: C) => op.promote(f.node, c, f),
    waitJoined: (f: ChangeOf<JoinCase>, c: C) => [waitSettled("wait-joined", [f.node], c.seen)],

    // A member is removed from the list first, and is then kept from coming back (S11, S17).
    leave: (f: ChangeOf<"remove" | "replace" | "repairWiped">, c: C) =>
      given(leaving(f, c), (m) => [...f.case === "repairWiped" ? [] : op.transfer(m, c), ...op.remove(m, c)]),
    decommission: (f: ChangeOf<"remove" | "replace">, c: C) => {
      const at = f.case === "remove" ? f.node : f.oldNode;
      const m = at && sharesProcess?.(at, c) ? undefined : leaving(f, c);
      return given(m && at && { m, at }, ({ m, at }) => decommission(at, m, c.seen, layout(c, at)));
    },
    /** The latches name the voters. Those are decided by now, so the latches need not wait until all are healthy. */
    settle: (f: Membership, c: C) => {
      const joined = f.case === "remove" ? [] : [f.node], left = leaving(f, c);
      return [
        ...lane("wait", [waitSettled("wait-all", joined, c.seen, left)]),
        ...each(nodesToLatch(c.nodes, c.seen, joined, left), (n) => op.latch(n, c)),
      ];
    },

    // Data that is stale, lost or damaged. A blank member has remains of its data.
    fence: (f: ChangeOf<"retire" | "repairWiped" | "rebuild">, c: C) => {
      const { state, identity } = c.seen.nodes[f.node.name]?.data ?? {};
      const isDefault = state === "pristine" && typeof identity === "object";
      return [fence(f.node, layout(c, f.node), isDefault ? identity.memberId : undefined)];
    },
    checkEmpty: (f: ChangeOf<"repairWiped">, c: C) => [mustBeEmpty(f.node, isBlank(f.node, c))],
    setAside: (f: ChangeOf<"retire" | "repairWiped" | "rebuild">, c: C) => {
      const { node: n } = f, k = layout(c, n);
      if (f.case === "rebuild") return [setAsideToRebuild(n, f.member, c.seen, k)];
      if (f.case === "retire") return given(!f.impostor, () => [setAside(n, f.staleId ?? "none", k)]);
      return given(isBlank(n, c), () => [setAside(n, f.member.id, k)]);
    },
    /** These three are for a wiped member that keeps its id. */
    fenceRemains: (f: ChangeOf<"repairWiped">, c: C) =>
      given(isBlank(f.node, c), () => [fence(f.node, layout(c, f.node))]),
    setRemainsAside: (f: ChangeOf<"repairWiped">, c: C) =>
      given(isBlank(f.node, c), () => [setRestAside(f.node, f.member, layout(c, f.node))]),
    rejoin: (f: ChangeOf<"repairWiped">, c: C) => op.rejoin(f.node, c, f),
    latchIfMissing: (f: ChangeOf<"rebuild">, c: C) => latchBeforeRebuild(f.node, c.seen, layout(c, f.node)),
    prune: (f: ChangeOf<"prune">, c: C) => [prune(f.node, f.paths, layout(c, f.node))],

    // A member with its own data.
    start: (f: ChangeOf<"restart" | "repairCrashed">, c: C) =>
      (f.case === "restart" ? f.nodes : [f.node]).flatMap((n) => op.resume(n, c, f)),
    transfer: (f: Pick<Due, "member">, c: C) => op.transfer(f.member, c),
    reconfigure: (f: ChangeOf<"repairConfig">, c: C) => op.reconfigure(f.node, c, f),
    restart: (f: Pick<Due, "node">, c: C) => op.restart(f.node, c),
    stop: (f: Pick<Due, "node">, c: C) => op.stop(f.node, c),
    latch: (f: ChangeOf<"bootstrap" | "repairConfig">, c: C) =>
      f.case === "bootstrap"
        ? each(f.nodes, (n) => op.latch(n, c))
        : given(holdsItsData(c.seen, f.member), () => op.latch(f.node, c)),
    waitQuorum: () => [waitQuorum()],
    waitHealthy: (f: ChangeOf<"bootstrap"> | Pick<Due, "node">, c: C) => [
      "node" in f ? waitSettled("wait-all", [f.node], c.seen) : waitFormed(f.nodes),
    ],

    /** A plugin that can recover uses `recoveryPhases` for `recover` and `restore`. */
    refuse: (f: ChangeOf<"quorumLost" | "recover" | "restore">) => {
      if (f.case === "quorumLost") return [step("refuse", refuse(f.refusal))];
      const what = f.case === "recover"
        ? "start a new cluster from the data of one member"
        : "restore a snapshot";
      return [step("refuse", refuse("S19", `the plugin cannot ${what}`, "bring more members back"))];
    },
  };
}
