/**
 * Passes the cluster to join to etcd's first start, whatever its unit says. These settings matter for that one start, and
 * a unit can have them in any form: flags, `Environment=` lines, a config file, or a shell. So none of these is edited.
 *
 * - The settings go into a file of Quorate (own_files.ts), or into the environment file of a node that has none. Where etcd would
 *   still hear another cluster from its unit, a drop-in in `/run` puts a small program in the place of etcd's, which adds the right words and becomes etcd.
 * - The drop-in takes itself away when that start ends, however it ends.
 * - Before the new member gets a vote, it is started once more, by its unit alone: so it is known that it will start again.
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
  node,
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

/** The environment file alone does not tell this node's etcd which cluster to join. */
export const needsMore = (told: EtcdSettings): boolean =>
  configFileOf(told) !== undefined || told[UNREAD] !== undefined || told[OVERRULED] !== undefined ||
  OF_ONE_START.some((key) => flagged(told, key) !== undefined);

/** Restarts a new member that needed the wrapper, this time by its unit alone. It has no vote yet, so the quorum is not affected. */
export function restartWithoutWrapper(n: HostNode, { seen, options: { unit }, joinTimeoutMs }: Context) {
  const settings = seen.nodes[n.name]?.settings;
  return given(settings !== undefined && needsMore(settings), () => [
    step(`start-itself:${n.name}`, run(sh`etcd_start_itself ${unit}`), {
      title: `restart etcd on ${n.name} with only the settings of ${unit}`,
      on: node(n),
      effect: effect("restarts", n),
      idempotent: true,
      timeoutMs: 180_000,
    }),
    waitInSyncAgain(n, joinTimeoutMs),
  ]);
}

export const waitInSyncAgain = (node: HostNode, timeoutMs: number) =>
  step(`wait-itself:${node.name}`, wait(any(caughtUp(node), all(voter(node), healthy(node)))), {
    title: `wait until ${node.name} is in sync again`,
    timeoutMs,
  });
