/**
 * The phases that every service has, made from the operations of its plugin. A table (`table.ts`) puts them in order.
 *
 * Each built-in plugin has its own table, although most rows are alike, so that an operator can find and copy the order
 * in one file.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Due } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Member } from "../../model/facts/observation.ts";
import { given, refuse, step } from "../dsl/step.ts";
import {
  decommission,
  eachInLane,
  fence,
  holdsItsData,
  inLane,
  latchBeforeRebuild,
  nodesToLatch,
  peersToRelatch,
  prune,
  setAside,
  setAsideToRebuild,
  setRestAside,
  waitSettled,
} from "./fence_latch_steps.ts";
import { writeIntent } from "./start_steps.ts";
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
type Bootstrap = ChangeOf<"bootstrap">;
type Join = ChangeOf<JoinCase>;
type WipedRepair = ChangeOf<"repairWiped">;

/** The nodes that have never been started. If an interrupted bootstrap is resumed, no node may be started as `new` twice (S1). */
const neverStarted = ({ nodes }: Bootstrap, { seen }: PlanContext<unknown>): readonly HostNode[] =>
  nodes.filter((node) => seen.nodes[node.name]?.started === "none");

/** The member has lost its data, but its directory still has files. */
const hasRemains = (node: HostNode, { seen }: PlanContext<unknown>): boolean =>
  seen.nodes[node.name]?.data.state === "blank";

function phasesOf<C extends PlanContext<unknown>, Ids extends StepIds>(
  operations: AllOperations<C, Ids>,
  { layout, parallel, sharesProcess }: ServiceTraits<C>,
  transfersLeadership: boolean,
) {
  const laneIfParallel: typeof inLane = (name, steps) => parallel ? inLane(name, steps) : steps;
  const onEach: typeof eachInLane = (nodes, stepsOf) =>
    nodes.flatMap((node) => laneIfParallel(node.name, stepsOf(node)));

  /** The latches of the `peers` record that `first` has a mark, so they must wait for its latch. */
  function latchInOrder(first: HostNode, peers: readonly HostNode[], context: C) {
    const nodes = [first, ...peers.filter(({ name }) => name !== first.name)];
    const steps = nodes.flatMap((node) => operations.latch(node, context));
    return nodes.length === 1 ? steps : inLane("latch", steps);
  }

  /** The member that this change removes, if any. */
  function leavingMember(change: Membership, context: C): Member | undefined {
    if (change.case === "add") return undefined;
    const replacesLiveMember = change.case === "replace" && !change.dead;
    const isOnlyVoter = context.seen.quorum.voters === 1;
    // The only voter is the leader, and no other voter can take over yet. The next change removes it.
    if (replacesLiveMember && isOnlyVoter && transfersLeadership) return undefined;
    return change.member;
  }

  return {
    // The phases of a new cluster.
    writeIntent: (change: Bootstrap, context: C) =>
      onEach(
        neverStarted(change, context),
        (node) => [writeIntent(node, context.desired, change.token, layout(context, node))],
      ),
    configureNew: (change: Bootstrap, context: C) =>
      onEach(neverStarted(change, context), (node) => operations.configureNew(node, context, change)),
    startNew: (change: Bootstrap, context: C) => {
      const fresh = neverStarted(change, context);
      const startedBefore = change.nodes.filter((node) => !fresh.includes(node));
      return [
        ...fresh.flatMap((node) => operations.startNew(node, context, change)),
        ...startedBefore.flatMap((node) => operations.resume(node, context, change)),
      ];
    },
    initialize: (change: Bootstrap, context: C) => operations.initialize(context, change),
    enable: (change: Bootstrap, context: C) =>
      onEach(change.nodes, (node) => operations.enable(node, context)),
    clearIntent: (change: Bootstrap, context: C) =>
      change.nodes.flatMap((node) => operations.clearIntent(node, context)),

    // A node joins. Everything that can fail without affecting the cluster comes first (S12, S18).
    preflight: (change: Join, context: C) => operations.preflight(change.node, context, change),
    snapshot: (change: Membership, context: C) =>
      operations.snapshot(context, change.case === "add" ? undefined : change.member),
    stage: (change: ChangeOf<JoinCase | "bootstrap">, context: C) =>
      change.case === "bootstrap"
        ? eachInLane(neverStarted(change, context), (node) => operations.stage(node, context, change))
        : operations.stage(change.node, context, change),
    /** The node gets the data before it gets a vote (S8). */
    join: (change: Join, context: C) => [
      ...operations.register(change.node, context, change),
      ...operations.configure(change.node, context, change),
      ...operations.start(change.node, context, change),
      ...operations.catchUp(change.node, context, change),
    ],
    promote: (change: Join, context: C) => operations.promote(change.node, context, change),
    waitJoined: (change: Join, context: C) => [waitSettled("wait-joined", [change.node], context.seen)],

    // A member is removed from the list first, and is then kept from coming back (S11, S17).
    leave: (change: ChangeOf<"remove" | "replace" | "repairWiped">, context: C) => {
      const member = leavingMember(change, context);
      if (member === undefined) return [];
      // A wiped member does not run, so it cannot be the leader.
      const transfer = change.case === "repairWiped" ? [] : operations.transfer(member, context);
      return [...transfer, ...operations.remove(member, context)];
    },
    decommission: (change: ChangeOf<"remove" | "replace">, context: C) => {
      const node = change.case === "remove" ? change.node : change.oldNode;
      const member = leavingMember(change, context);
      if (node === undefined || member === undefined) return [];
      // A fence would also stop what shares the member's process, such as a Kafka broker.
      if (sharesProcess?.(node, context)) return [];
      return decommission(node, member, context.seen, layout(context, node));
    },
    /** The latches name the voters. Those are decided by now, so the latches need not wait until all are healthy. */
    settle: (change: Membership, context: C) => {
      const joined = change.case === "remove" ? [] : [change.node];
      const left = leavingMember(change, context);
      // The latch of a member that is being replaced must keep the former size of a small cluster (S10).
      const keepsFormerSize = context.desired.length < 3 && change.case !== "remove";
      const toLatch = nodesToLatch(
        keepsFormerSize ? context.desired : context.nodes,
        context.seen,
        joined,
        left,
      );
      // The join of a planned replacement is already confirmed, so its node has no mark until its latch.
      const isConfirmed = change.case === "replace" && !change.dead;
      return [
        ...laneIfParallel("wait", [waitSettled("wait-all", joined, context.seen, left)]),
        ...isConfirmed
          ? latchInOrder(change.node, toLatch, context)
          : onEach(toLatch, (node) => operations.latch(node, context)),
      ];
    },

    // The phases for data that is stale, lost or damaged.
    fence: (change: ChangeOf<"retire" | "repairWiped" | "rebuild">, context: C) => {
      const { state, identity } = context.seen.nodes[change.node.name]?.data ?? {};
      const isPackageData = state === "pristine" && typeof identity === "object";
      return [
        fence(change.node, layout(context, change.node), isPackageData ? identity.memberId : undefined),
      ];
    },
    checkEmpty: ({ node }: WipedRepair, context: C) => [mustBeEmpty(node, hasRemains(node, context))],
    setAside: (change: ChangeOf<"retire" | "repairWiped" | "rebuild">, context: C) => {
      const { node } = change;
      const nodeLayout = layout(context, node);
      if (change.case === "rebuild") {
        return [setAsideToRebuild(node, change.member, context.seen, nodeLayout)];
      }
      if (change.case === "retire") {
        return given(!change.impostor, () => [setAside(node, change.staleId ?? "none", nodeLayout)]);
      }
      return given(hasRemains(node, context), () => [setAside(node, change.member.id, nodeLayout)]);
    },

    // The phases for a wiped member that keeps its id.
    fenceRemains: ({ node }: WipedRepair, context: C) =>
      given(hasRemains(node, context), () => [fence(node, layout(context, node))]),
    setRemainsAside: ({ node, member }: WipedRepair, context: C) =>
      given(hasRemains(node, context), () => [setRestAside(node, member, layout(context, node))]),
    rejoin: (change: WipedRepair, context: C) => operations.rejoin(change.node, context, change),

    latchIfMissing: (change: ChangeOf<"rebuild">, context: C) =>
      latchBeforeRebuild(change.node, context.seen, layout(context, change.node)),
    prune: ({ node, paths }: ChangeOf<"prune">, context: C) => [prune(node, paths, layout(context, node))],

    // The phases for a member that has its own data.
    start: (change: ChangeOf<"restart" | "repairCrashed">, context: C) => {
      const nodes = change.case === "restart" ? change.nodes : [change.node];
      return nodes.flatMap((node) => operations.resume(node, context, change));
    },
    transfer: (due: Pick<Due, "member">, context: C) => operations.transfer(due.member, context),
    reconfigure: (change: ChangeOf<"repairConfig">, context: C) =>
      operations.reconfigure(change.node, context, change),
    restart: (due: Pick<Due, "node">, context: C) => operations.restart(due.node, context),
    stop: (due: Pick<Due, "node">, context: C) => operations.stop(due.node, context),
    latch: (change: ChangeOf<"bootstrap" | "repairConfig">, context: C) =>
      change.case === "bootstrap"
        ? onEach(change.nodes, (node) => operations.latch(node, context))
        : given(holdsItsData(context.seen, change.member), () =>
          latchInOrder(change.node, peersToRelatch(change.node, context.desired, context.seen), context)),
    waitQuorum: () => [waitQuorum()],
    waitHealthy: (change: Bootstrap | Pick<Due, "node">, context: C) => [
      "node" in change ? waitSettled("wait-all", [change.node], context.seen) : waitFormed(change.nodes),
    ],

    /** A plugin that can recover uses `recoveryPhases` for `recover` and `restore`. */
    refuse: (change: ChangeOf<"quorumLost" | "recover" | "restore">) => {
      if (change.case === "quorumLost") return [step("refuse", refuse(change.refusal))];
      const what = change.case === "recover"
        ? "start a new cluster from the data of one member"
        : "restore a snapshot";
      return [
        step("refuse", refuse("S19", `the plugin cannot ${what}`, advise({ bringBack: "more members" }))),
      ];
    },
  };
}
