/**
 * Passes the cluster to join to etcd's first start, whatever its unit says. These settings matter for that one start, and
 * a unit can have them in any form: flags, `Environment=` lines, a config file, or a shell. So they are written into none of these.
 *
 * - The settings go into a file of Quorate (own_files.ts), or into the environment file of a node that has none. If the unit would
 *   override them, a drop-in in `/run` mounts a wrapper over etcd's binary. The wrapper adds the settings, and executes etcd.
 * - The drop-in deletes itself when that start ends, also after a failure.
 * - Without that drop-in, the unit does not start on an empty disk (`systemd_hold_without`). Its own settings may name a new cluster.
 * - Before the new member gets a vote, it is restarted without the wrapper, which proves that its unit can start it.
 *
 * @module
 */
import {
  all,
  any,
  caughtUp,
  effect,
  given,
  healthy,
  type HostNode,
  node as onNode,
  run,
  sh,
  step,
  voter,
  wait,
} from "quorate";
import type { Context } from "../context.ts";
import { configFileOf, type EtcdSettings, flagged, OVERRULED, UNREAD } from "./sources.ts";

const OF_ONE_START = [
  "ETCD_NAME",
  "ETCD_INITIAL_ADVERTISE_PEER_URLS",
  "ETCD_INITIAL_CLUSTER",
  "ETCD_INITIAL_CLUSTER_STATE",
];

/** Whether the environment file alone cannot configure which cluster this node's etcd joins. */
export const needsJoinWrapper = (settings: EtcdSettings): boolean =>
  configFileOf(settings) !== undefined || settings[UNREAD] !== undefined ||
  settings[OVERRULED] !== undefined ||
  OF_ONE_START.some((key) => flagged(settings, key) !== undefined);

/** Restarts a new member that needed the wrapper, this time by its unit alone. It has no vote yet, so the quorum is not affected. */
export function restartWithoutWrapper(node: HostNode, { seen, options: { unit }, joinTimeoutMs }: Context) {
  const settings = seen.nodes[node.name]?.settings;
  return given(settings !== undefined && needsJoinWrapper(settings), () => [
    step(`start-itself:${node.name}`, run(sh`etcd_start_itself ${unit}`), {
      title: `restart etcd on ${node.name} with only the settings of ${unit}`,
      on: onNode(node),
      effect: effect("restarts", node),
      idempotent: true,
      timeoutMs: 180_000,
    }),
    waitInSyncAgain(node, joinTimeoutMs),
  ]);
}

export const waitInSyncAgain = (node: HostNode, timeoutMs: number) =>
  step(`wait-itself:${node.name}`, wait(any(caughtUp(node), all(voter(node), healthy(node)))), {
    title: `wait until ${node.name} is in sync again`,
    timeoutMs,
  });
