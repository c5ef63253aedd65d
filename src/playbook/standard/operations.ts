/**
 * The operations that a plugin supplies to `standardPlaybook` or `standardPhases`, and their defaults.
 *
 * @module
 */
import type { Case, Change } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { formerClusters, type Member } from "../../model/facts/observation.ts";
import type { ServiceLayout } from "../contract/service_layout.ts";
import { starts } from "../dsl/effect.ts";
import type { CaseContext } from "../dsl/playbook.ts";
import type { Step } from "../dsl/step.ts";
import { clearLatch, discardPackageData, latch } from "./fence_latch_steps.ts";
import { clearIntent, stageNode, startExisting, startNew, startOwn } from "./start_steps.ts";
import { waitInSync } from "./membership_steps.ts";
import { enableFormed, type PlanContext, restartStep, stopStep } from "./steps.ts";

/** A change of one of these cases. */
export type ChangeOf<K extends Case> = Extract<Change, { readonly case: K }>;
/** The cases in which a node joins a running cluster. */
export type JoinCase = "add" | "replace" | "repairWiped";

/** The arguments of each operation. `C` is the context. */
interface Signatures<C> {
  /** Checks that the service can start on the node. It runs first, before the snapshot (S12). Default: none. */
  readonly preflight: [node: HostNode, context: C, change: ChangeOf<JoinCase>];
  /** Takes and downloads a snapshot (S18); see `snapshotSteps`. */
  readonly snapshot: [context: C, leaving?: Member];
  /**
   * Prepares the node without affecting the cluster (S12). Default: `stageNode`, after a former latch and package data are
   * removed.
   */
  readonly stage: [node: HostNode, context: C, change: ChangeOf<JoinCase | "bootstrap">];
  /** Adds the node to the member list as a learner; see `registerStep`. Leave it out if a node joins by starting. */
  readonly register: [node: HostNode, context: C, change: ChangeOf<JoinCase>];
  /** Writes the settings with which the node joins; see `configureStep`. */
  readonly configure: [node: HostNode, context: C, change: ChangeOf<JoinCase>];
  /** Starts the joining node for the first time. Default: `startExisting`. */
  readonly start: [node: HostNode, context: C, change: ChangeOf<JoinCase>];
  /** Waits until the node has the data (S8). Default: `waitInSync`. */
  readonly catchUp: [node: HostNode, context: C, change: ChangeOf<JoinCase>];
  /** Gives the node its vote; see `promoteStep`. Leave it out if a node votes automatically. */
  readonly promote: [node: HostNode, context: C, change: ChangeOf<JoinCase>];
  /** Moves leadership away from the member (S11); see `transferSteps`. Leave it out if the service only holds elections. */
  readonly transfer: [member: Member, context: C];
  /** Removes the member from the member list; see `removeStep`. */
  readonly remove: [member: Member, context: C];
  /** Starts a wiped member on an empty disk under its old id. Leave it out if the member is removed, and joins with a new id. */
  readonly rejoin: [node: HostNode, context: C, change: ChangeOf<"repairWiped">];
  /** Starts a stopped member on its own data. Only `repairCrashed` is sure to have a quorum. Default: `startOwn`. */
  readonly resume: [node: HostNode, context: C, change: ChangeOf<"bootstrap" | "restart" | "repairCrashed">];
  /** Stops a running member for maintenance. Default: `stopStep`. */
  readonly stop: [node: HostNode, context: C];
  /** Restarts a running member. Default: `restartStep`. */
  readonly restart: [node: HostNode, context: C];
  /** Writes the settings that have drifted, and restarts the member. Leave it out if the plugin manages no settings. */
  readonly reconfigure: [node: HostNode, context: C, change: ChangeOf<"repairConfig">];
  /** Records the member id on the node (S3). Default: `latch`. */
  readonly latch: [node: HostNode, context: C];
  /** Writes the settings of a member of a new cluster; see `configureNewStep`. */
  readonly configureNew: [node: HostNode, context: C, change: ChangeOf<"bootstrap">];
  /** Starts a member of a new cluster for the first time. Default: `startNew`. */
  readonly startNew: [node: HostNode, context: C, change: ChangeOf<"bootstrap">];
  /** Runs once, when a new cluster is healthy. Default: none. */
  readonly initialize: [context: C, change: ChangeOf<"bootstrap">];
  /** Lets a member of a new cluster start at boot, as an existing member. Default: `enableFormed`. */
  readonly enable: [node: HostNode, context: C];
  /** Deletes the bootstrap intent. Default: `clearIntent`. */
  readonly clearIntent: [node: HostNode, context: C];
}

export type OperationName = keyof Signatures<unknown>;
/** The step ids of each operation. They are kept in the types, so that the compiler can check `extend`. */
export type StepIds = Readonly<Record<OperationName, string>>;
/** Every operation, as a pure function that returns steps. */
export type AllOperations<C, Ids extends StepIds = StepIds> = {
  readonly [K in OperationName]: (...args: Signatures<C>[K]) => readonly Step<Ids[K]>[];
};

/** What the standard phases and their table need to know besides the operations. */
export interface ServiceTraits<C> {
  /** The unit, process and data directory of the service on a node. */
  readonly layout: (context: C, node: HostNode) => ServiceLayout;
  /** Independent steps run in parallel, such as the snapshot and `stage`, or the last wait and the latches. */
  readonly parallel?: true;
  /** A dead member is removed only when its replacement is in sync. Default: before the replacement is registered. */
  readonly removesDeadAfterSync?: true;
  /**
   * Whether the member shares its process or data directory with something that must keep running. Such a node only gains and
   * loses its vote. A case that would have to fence the node, or set its data aside, is refused.
   */
  readonly sharesProcess?: (node: HostNode, context: C) => boolean;
}

/** What a plugin supplies. `F` is the type of the `facts` of its description, and `C` of the context that its operations get. */
export type Operations<F, C extends PlanContext<unknown>> =
  & { readonly context: (facts: CaseContext<F>) => C }
  & ServiceTraits<C>
  & Pick<AllOperations<C>, "snapshot" | "remove" | "configureNew">
  & Partial<AllOperations<C>>;

const none = (): readonly never[] => [];

/** What the first start of a joining node adds to the cluster. The rules check the quorum before a start only if it adds a voter. */
function voteOfStart(isRegistered: boolean, isPromoted: boolean): { votes?: true; learns?: true } {
  if (isRegistered) return {};
  return isPromoted ? { learns: true } : { votes: true };
}

/** The operations that a plugin may leave out. */
export function defaultOperations<C extends PlanContext<unknown>>(
  { layout, transfer, register, promote }: Pick<
    Operations<never, C>,
    "layout" | "transfer" | "register" | "promote"
  >,
) {
  const election = transfer === undefined ? { elects: true } as const : {};
  const vote = voteOfStart(register !== undefined, promote !== undefined);
  return {
    preflight: none,
    stage: (node: HostNode, context: C, change: Change) => [
      ...change.case === "bootstrap" ? [] : clearLatch(node, context.seen, layout(context, node)),
      ...discardPackageData(node, context.seen, layout(context, node)),
      stageNode(node, layout(context, node)),
    ],
    register: none,
    configure: none,
    start: (
      node: HostNode,
      context: C,
    ) => [{ ...startExisting(node, layout(context, node)), effect: starts(node, "existing", vote) }],
    catchUp: (node: HostNode, context: C) => [waitInSync(node, context.joinTimeoutMs)],
    promote: none,
    transfer: none,
    rejoin: none,
    resume: (node: HostNode, context: C) => [startOwn(node, context.seen, layout(context, node))],
    stop: (node: HostNode, context: C) => [stopStep(node, layout(context, node), election)],
    restart: (node: HostNode, context: C) => [restartStep(node, layout(context, node), election)],
    reconfigure: none,
    latch: (
      node: HostNode,
      context: C,
    ) => [latch(node, layout(context, node), [...formerClusters(context.seen.nodes)])],
    startNew: (node: HostNode, context: C) => [startNew(node, layout(context, node))],
    initialize: none,
    enable: (node: HostNode, context: C) => [enableFormed(node, layout(context, node))],
    clearIntent: (node: HostNode, context: C) => [clearIntent(node, layout(context, node))],
  };
}
