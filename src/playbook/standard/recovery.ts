/**
 * The steps that start a new cluster on one node after a lost quorum, in the same order for every service (S19).
 *
 * @module
 */
import type { Beginning, KeptSnapshot } from "../../model/runs/change.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { type Command, sh } from "../dsl/command.ts";
import { nothing } from "../dsl/effect.ts";
import { fenceFor } from "./fence_latch_steps.ts";
import { activateNewCluster, startAlone } from "./start_steps.ts";
import type { ServiceLayout } from "../contract/service_layout.ts";
import { given, put, run, type Step, step } from "../dsl/step.ts";
import type { Asked } from "../contract/plugin.ts";
import { node as onNode } from "../dsl/where.ts";
import type { PlanContext } from "./steps.ts";

/** How a plugin prepares and starts the first member of a recovered cluster. */
export interface NewCluster<Id extends string> {
  /** The owner of the data that is on the node now: a member id, `pristine`, or `none`. */
  readonly whose: string;
  /** Steps that write the unit, which the fence of the node needs. */
  readonly unit: readonly Step<Id>[];
  /**
   * Steps that prepare the new data beside the old. They are skipped if an interrupted recovery had already prepared and
   * chosen that data.
   */
  readonly steps: readonly Step<Id>[];
  /** If omitted, the unit is started as it is. */
  readonly start?: Command;
}

/**
 * The phases of `recover` and `restore`, in their usual order. `newClusterOf` supplies the service's steps. `B` is the change, and `C` the
 * context.
 */
export function recoveryPhases<
  B extends Beginning,
  C extends Pick<PlanContext<unknown>, "seen">,
  Id extends string,
>(
  layout: (context: C, node: HostNode) => ServiceLayout,
  newClusterOf: (change: B, context: C) => NewCluster<Id>,
) {
  const isUpload = (step: Step): boolean => step.action.do === "put" || step.id.startsWith("load:");
  return {
    /** An upload and its load need room and time, and may fail: they come before anything is stopped. */
    upload: (change: B, context: C) =>
      given(!change.decided, () => newClusterOf(change, context).steps.filter(isUpload)),
    /** The other nodes are fenced first. */
    fenceAll: (change: B, context: C) => {
      const { node, others, decided } = change;
      const { whose, unit } = newClusterOf(change, context);
      const packageDataId = whose === "pristine" ? pristineId(context.seen, node.name) : undefined;
      return [
        ...others.map((other) => fenceFor(node, other, layout(context, other))),
        ...given(!decided, () => unit),
        fenceFor(node, node, layout(context, node), packageDataId),
      ];
    },
    prepareData: (change: B, context: C) =>
      given(!change.decided, () => newClusterOf(change, context).steps.filter((step) => !isUpload(step))),
    activate: (change: B, context: C) => {
      const { whose } = newClusterOf(change, context);
      return [activateNewCluster(change.node, whose, change.former, layout(context, change.node))];
    },
    startAlone: (change: B, context: C) =>
      startAlone(change.node, layout(context, change.node), newClusterOf(change, context).start),
  };
}

/**
 * The steps of `recover` and `restore`. Every node is fenced before the new cluster is activated, the other nodes first.
 * `layout` is a function if the unit or the data directory differs between nodes.
 */
export function recoverySteps<Id extends string>(
  change: Beginning,
  seen: Observation,
  layout: ServiceLayout | ((node: HostNode) => ServiceLayout),
  newCluster: NewCluster<Id>,
) {
  const phases = recoveryPhases(
    (_, node) => typeof layout === "function" ? layout(node) : layout,
    () => newCluster,
  );
  return [phases.upload, phases.fenceAll, phases.prepareData, phases.activate, phases.startAlone]
    .flatMap((phase) => [...phase(change, { seen })]);
}

/** The time limit for copying the data and replaying its log. */
const READY_MS = 3_600_000;
const longStepOn = (node: HostNode) =>
  ({ on: onNode(node), effect: nothing, idempotent: true, timeoutMs: READY_MS }) as const;

/** Uploads the snapshot to the node that restores it. */
export const putSnapshot = (node: HostNode, snapshot: KeptSnapshot, file: string) =>
  step(`put-snapshot:${node.name}`, put(snapshot.path, file, snapshot.sha256), {
    title: `copy the snapshot to ${node.name} and verify its hash there`,
    ...longStepOn(node),
  });

/** Lets the service load the uploaded snapshot in isolation. It belongs to the phase `upload`, before anything is stopped. */
export const loadSnapshot = (node: HostNode, command: Command) =>
  step(`load:${node.name}`, run(command), {
    title: `load the snapshot in isolation on ${node.name}, and query it`,
    ...longStepOn(node),
  });

/**
 * Prepares the data of a new cluster beside the current data, which is not touched yet. With a snapshot, the command gets
 * the manager's clock for `quorate_clock`, and the highest known revision as `$quorate_highest`.
 */
export function prepareNewCluster(node: HostNode, command: Command, title: string, snapshot?: KeptSnapshot) {
  const { nowMs, highest = "0" } = snapshot ?? {};
  const withVariables = nowMs === undefined
    ? command
    : sh`quorate_now=${Math.floor(nowMs / 1000)} quorate_highest=${highest} && ${command}`;
  return step(`ready:${node.name}`, run(withVariables), { title, ...longStepOn(node) });
}

/** Parses the output of `quorate_ready`, for {@linkcode Surveyed.ready}. */
export function readyIn(asked: Asked | undefined): string {
  if (asked?.code === 1) return "none";
  if (asked?.code !== 0) return "unknown";
  return asked.out.split(" ")[0] || "unknown";
}

/** The member id of a package's default data. The fence records it, because the data is set aside under that id. */
function pristineId(seen: Observation, node: string): string | undefined {
  const identity = seen.nodes[node]?.data.identity;
  return typeof identity === "object" ? identity.memberId : undefined;
}
