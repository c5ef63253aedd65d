/**
 * OSDs outlive their monitors. They ignore OSD maps that are older than their own, and Ceph's tools can rebuild a monitor's store
 * from them.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Need,
  type Objection,
  type Observation,
  sh,
  type SnapshotSight,
} from "quorate";
import { detailsOf } from "../details.ts";
import type { CephMonOptions } from "../options.ts";

export const PROCEDURE: AdviceText = advise({
  manual: ["ceph-mon.md", "All monitor disks are lost"],
  which: `rebuilds the stores with Ceph's "Recovery using OSDs"`,
});

export const REBUILD_FROM_OSDS: AdviceText = advise(
  ".",
  { if: "the cluster has OSDs", do: PROCEDURE },
  "andThen",
  { run: "quorate plan" },
);

const NEWER_MAPS =
  "whose maps may be newer than a snapshot. Restored monitors would then lack the later pools, and reuse their ids";

const UNBLOCK = advise(
  { if: "a monitor still has its store", note: "`quorate audit` compares it with the OSDs" },
  { if: "all stores are lost", do: PROCEDURE },
  {
    onlyIf: "no OSD has a newer map than your snapshot",
    set: "`restoreBesideOsds: true` under `options:` for that one restore",
  },
);

/** Any OSD is a reason to refuse, because even an unreadable OSD is probably ahead of the snapshot. */
const objection = (found: string): Objection => ({
  rule: "S22",
  evidence: `${found}, ${NEWER_MAPS}`,
  unblock: UNBLOCK,
  reason: { kind: "unsupported", what: "besideOsds" },
  isLimit: true,
  preconditions: [{ kind: "changedByHand", what: "besideOsds" }],
});

/** Refuses a restore if a host has OSDs. This also finds OSDs that were created after the snapshot. */
export function besideOsds({ nodes }: Observation, options: CephMonOptions): Objection | undefined {
  const hosts = Object.values(nodes).filter((f) => detailsOf(f).hasOsds).map((f) => f.node).sort();
  if (options.restoreBesideOsds || hosts.length === 0) return undefined;
  return objection(`${hosts.join(", ")} ${hosts.length === 1 ? "has" : "have"} OSDs in /var/lib/ceph`);
}

/**
 * Refuses a restore if the snapshot lists OSDs. This also finds OSDs on hosts outside the config. If the count is
 * unknown, `ceph_without_osds` decides on the node.
 */
export function osdsInSnapshot(
  { details = {} }: SnapshotSight,
  options: CephMonOptions,
): Objection | undefined {
  const count = "osds" in details ? Number(details.osds) : 0;
  if (options.restoreBesideOsds || count === 0) return undefined;
  return objection(`the snapshot's cluster had ${count} ${count === 1 ? "OSD" : "OSDs"}`);
}

/** Refuses a restore if the store that is left on `host` lists OSDs. They may be younger than the snapshot. */
export const osdsInStore = (host: string): Objection => objection(`the store on ${host} lists OSDs`);

/** Lets `init` and `audit` report the refusal while the cluster is healthy. `monitors` are the addresses of the voters. */
export const osdNeeds = (id: string, monitors: string, options: CephMonOptions): readonly Need[] =>
  options.restoreBesideOsds ? [] : [{
    id: "no-osds",
    neededFor: ["restore"],
    ofRunningMember: true,
    byDesign: true,
    test: sh`ceph_needs_no_osds ${id} ${monitors} ${`the cluster has OSDs, ${NEWER_MAPS}`} ${UNBLOCK}`,
  }];
