/**
 * Steps that start a new cluster of one monitor, from its disk or from a snapshot (S19).
 *
 * That monitor keeps the fsid, the keys and the maps of the storage cluster. The creation time of its monmap tells it from the
 * monitors that are given up. If they come back, they are another cluster to Quorate, but not to Ceph.
 *
 * @module
 */
import { type ChangeOf, type HostNode, loadSnapshot, prepareNewCluster, putSnapshot, sh } from "quorate";
import type { Context } from "../context.ts";
import { addressesOf, monitorOn } from "../options.ts";
import { loadCommand } from "./load.ts";

const buildStore = (n: HostNode, { options }: Context) =>
  sh`ceph_ready ${monitorOn(n, options)} ${addressesOf(n, options)}`;

/** The service's own steps of `recover` and `restore`. */
export const newStore = (f: ChangeOf<"recover" | "restore">, c: Context) => ({
  whose: f.memberId ?? "none",
  unit: [],
  steps: f.case === "recover" ? fromDisk(f, c) : fromSnapshot(f, c),
});

function fromDisk(f: ChangeOf<"recover">, c: Context) {
  const title =
    `build a single-monitor store from a copy of the store of ${f.node.name}, including all accepted updates`;
  return [prepareNewCluster(f.node, buildStore(f.node, c), title)];
}

function fromSnapshot(f: ChangeOf<"restore">, c: Context) {
  const file = `/var/lib/quorate/${c.service}/restore.tgz`;
  const title =
    `build a single-monitor store from the snapshot, in a new directory beside the data directory of ${f.node.name}`;
  const source = c.options.restoreBesideOsds ? [file, "beside-osds"] : [file];
  return [
    putSnapshot(f.node, f.snapshot, file),
    loadSnapshot(f.node, sh`${loadCommand(c.service, c.options, f.node, c.seen)} ${source}`),
    prepareNewCluster(f.node, sh`${buildStore(f.node, c)} ${source} && rm -f -- ${file}`, title, f.snapshot),
  ];
}
