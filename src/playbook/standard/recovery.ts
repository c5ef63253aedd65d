/**
 * The steps that start a new cluster on one node after a lost quorum, in the same order for every service (S19).
 *
 * @module
 */
import type { Beginning, KeptSnapshot } from "../../model/change.ts";
import type { HostNode } from "../../model/node.ts";
import type { Observation } from "../../model/observation.ts";
import { type Command, sh } from "../dsl/command.ts";
import { nothing } from "../dsl/effect.ts";
import { activateNewCluster, fenceFor, startAlone } from "./fence_latch_steps.ts";
import type { ServiceLayout } from "../contract/service_layout.ts";
import { given, put, run, type Step, step } from "../dsl/step.ts";
import type { Asked } from "../contract/plugin.ts";
import { node } from "../dsl/where.ts";

/** How a service is made ready, beside its data, and started. */
export interface NewCluster<Id extends string> {
  /** Whose data lies on the node now: a member id, `pristine`, or `none`. */
  readonly whose: string;
  /** Before the node itself is fenced, which takes a unit. */
  readonly unit: readonly Step<Id>[];
  /** Left out where it was decided before: what is ready then only has to be put in place. */
  readonly steps: readonly Step<Id>[];
  /** Left out: the unit is started as it is. */
  readonly start?: Command;
}

/**
 * All others first, then the node itself: nothing of the old cluster runs any more when the new one is decided on. `kept`: by node,
 * where a service is called after it.
 */
export function recoverySteps<Id extends string>(
  { node: n, others, former, decided }: Beginning,
  seen: Observation,
  kept: ServiceLayout | ((node: HostNode) => ServiceLayout),
  { whose, unit, steps, start }: NewCluster<Id>,
) {
  const keptOn = typeof kept === "function" ? kept : () => kept;
  const k = keptOn(n);
  // An upload needs room and time, and may fail: it comes before anything is stopped.
  const [uploads, rest] = [true, false].map((is) => steps.filter((s) => (s.action.do === "put") === is));
  return [
    ...given(!decided && uploads, (all) => all),
    ...others.map((other) => fenceFor(n, other, keptOn(other))),
    ...given(!decided && unit, (all) => all),
    fenceFor(n, n, k, whose === "pristine" ? pristineId(seen, n.name) : undefined),
    ...given(!decided && rest, (all) => all),
    activateNewCluster(n, whose, former, k),
    ...startAlone(n, k, start),
  ];
}

/** The replay of a log, and the copy of the data before it. */
const READY_MS = 3_600_000;
const onItself = (n: HostNode) =>
  ({ on: node(n), effect: nothing, idempotent: true, timeoutMs: READY_MS }) as const;

/** The snapshot is brought to the node that is to begin again with it. */
export const putSnapshot = (n: HostNode, snapshot: KeptSnapshot, file: string) =>
  step(`put-snapshot:${n.name}`, put(snapshot.path, file, snapshot.sha256), {
    title: `copy the snapshot to ${n.name} and verify its hash there`,
    ...onItself(n),
  });

/**
 * Prepares the data of a new cluster beside the current data, which is not touched yet. With a snapshot, the command gets
 * the manager's clock for `quorate_clock`, and the highest known revision as `$quorate_highest`.
 */
export function prepareNewCluster(n: HostNode, command: Command, title: string, snapshot?: KeptSnapshot) {
  const { nowMs, highest = "0" } = snapshot ?? {};
  const known = nowMs === undefined
    ? command
    : sh`quorate_now=${Math.floor(nowMs / 1000)} quorate_highest=${highest} && ${command}`;
  return step(`ready:${n.name}`, run(known), { title, ...onItself(n) });
}

/** What `quorate_ready` says, for {@linkcode Surveyed.ready}. */
export const readyIn = (asked: Asked | undefined): string =>
  asked?.code === 1 ? "none" : asked?.code === 0 && asked.out.split(" ")[0] || "unknown";

/** Whose default lies there: it is set aside as what it was when it was fenced. */
function pristineId(seen: Observation, node: string): string | undefined {
  const identity = seen.nodes[node]?.data.identity;
  return typeof identity === "object" ? identity.memberId : undefined;
}
