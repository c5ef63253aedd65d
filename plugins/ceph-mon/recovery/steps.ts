/**
 * Steps that start a new cluster of one monitor, from its disk or from a snapshot (S19).
 *
 * That monitor keeps the fsid, the keys and the maps of the storage cluster. The creation time of its monmap
 * distinguishes it from the abandoned monitors. If those return, Quorate treats them as another cluster, but Ceph does
 * not.
 *
 * @module
 */
import { type ChangeOf, type HostNode, loadSnapshot, prepareNewCluster, putSnapshot, sh } from "quorate";
import type { Context } from "../context.ts";
import { addressesOf, monitorOn } from "../options.ts";
import { loadCommand } from "./load.ts";

const buildStore = (node: HostNode, { options }: Context) =>
  sh`ceph_ready ${monitorOn(node, options)} ${addressesOf(node, options)}`;

/** The service's own steps of `recover` and `restore`. */
export const newStore = (change: ChangeOf<"recover" | "restore">, context: Context) => ({
  whose: change.memberId ?? "none",
  unit: [],
  steps: change.case === "recover" ? fromDisk(change, context) : fromSnapshot(change, context),
});

function fromDisk(change: ChangeOf<"recover">, context: Context) {
  const title =
    `build a single-monitor store from a copy of the store of ${change.node.name}, including all accepted updates`;
  return [prepareNewCluster(change.node, buildStore(change.node, context), title)];
}

function fromSnapshot(change: ChangeOf<"restore">, context: Context) {
  const file = `/var/lib/quorate/${context.service}/restore.tgz`;
  const title =
    `build a single-monitor store from the snapshot, in a new directory beside the data directory of ${change.node.name}`;
  const source = context.options.restoreBesideOsds ? [file, "beside-osds"] : [file];
  return [
    putSnapshot(change.node, change.snapshot, file),
    loadSnapshot(
      change.node,
      sh`${loadCommand(context.service, context.options, change.node, context.seen)} ${source}`,
    ),
    prepareNewCluster(
      change.node,
      sh`${buildStore(change.node, context)} ${source} && rm -f -- ${file}`,
      title,
      change.snapshot,
    ),
  ];
}
