/**
 * Before a recovery stops anything, a test monitor loads a copy of the store in a private network, and must
 * accept the key in that copy.
 *
 * @module
 */
import { type Command, type DiskLoad, type HostNode, type Observation, sh } from "quorate";
import { type CephMonOptions, monitorOn, placeOf } from "../options.ts";
import { osdMapsOf } from "./osd_maps.ts";

export function loadCommand(
  service: string,
  options: CephMonOptions,
  node: HostNode,
  seen: Observation,
): Command {
  const id = monitorOn(node, options);
  const { unit, dataDir } = placeOf(id);
  const auth = seen.nodes[node.name]?.settings?.auth_cluster_required === "none" ? "none" : "cephx";
  return sh`quorate_load_copy ${[service, unit, dataDir]} ceph_load ${id} ${auth}`;
}

/**
 * Loads a copy of the store, and reads its OSD map epoch. The surveyed Paxos version needs no correction,
 * because the survey uses Ceph's own tool.
 */
export const monitorLoad = (service: string, options: CephMonOptions): DiskLoad => ({
  command: (node, seen) => loadCommand(service, options, node, seen),
  read(line, estimate) {
    const epoch = /OSD map (\d+)$/.exec(line)?.[1];
    const maps = osdMapsOf(estimate);
    return epoch === undefined
      ? {}
      : { log: estimate.log, details: { ...maps, stored: { ...maps.stored, epoch: Number(epoch) } } };
  },
});
