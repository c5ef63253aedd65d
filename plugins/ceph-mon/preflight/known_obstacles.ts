/**
 * Known reasons why a monitor cannot start on a node: a full disk, its config file, foreign files, and stretch mode.
 *
 * @module
 */
import {
  advise,
  CHANGING_MEMBERS,
  followProcedure,
  type HostNode,
  NEXT_RUN,
  type Objection,
  type Observation,
} from "quorate";
import { type CephMonOptions, monitorOn, placeOf } from "../options.ts";
import { detailsOf } from "../details.ts";

/** The default of `mon_data_avail_crit`. */
const DEFAULT_CRITICAL_PERCENT = 5;

/** A monitor does not start if Ceph cannot parse its config file. */
export function hasBadConfig({ name }: HostNode, seen: Observation): Objection | undefined {
  const error = detailsOf(seen.nodes[name]).badConfig;
  return error === undefined ? undefined : {
    rule: "S22",
    evidence: `Ceph cannot read its config file on ${name}: ${error}`,
    unblock: advise(
      { correct: "ceph.conf", on: name },
      "and",
      { check: "that the file ends with a line break" },
    ),
    reason: { kind: "unsupported", what: "badConfig", node: name },
    preconditions: [{ kind: "hostSetting", node: name, file: "/etc/ceph/ceph.conf" }],
  };
}

/** A new store elects itself if `mon_initial_members` has only its name. first_start.sh cannot override a flag of the unit. */
export function electsItself(
  node: HostNode,
  seen: Observation,
  options: CephMonOptions,
): Objection | undefined {
  const id = monitorOn(node, options);
  if (seen.nodes[node.name]?.settings?.["mon_initial_members"] !== id) return undefined;
  return {
    rule: "S22",
    evidence:
      `the unit on ${node.name} has the flag --mon-initial-members ${id}, so a new monitor would start a cluster of its own`,
    unblock: advise(
      { unset: ["that flag", placeOf(id).unit] },
      { note: "a cluster that has had a quorum does not need it" },
    ),
    reason: { kind: "unsupported", what: "initialMembers", node: node.name },
    preconditions: [{ kind: "hostSetting", node: node.name, file: placeOf(id).unit }],
  };
}

/** Unknown files may be somebody's data, so no store is created beside them. */
export function holdsStrangers(
  node: HostNode,
  seen: Observation,
  options: CephMonOptions,
): Objection | undefined {
  const files = detailsOf(seen.nodes[node.name]).strangers;
  return files === undefined ? undefined : {
    rule: "S22",
    evidence: `${
      placeOf(monitorOn(node, options)).dataDir
    } on ${node.name} holds files that are not Ceph's: ${files}`,
    unblock: advise(followProcedure("move-file-aside", "for each of them"), NEXT_RUN),
    reason: { kind: "unsupported", what: "strangeFiles", node: node.name },
    preconditions: [{ kind: "foreignDataRemoved", node: node.name }],
  };
}

/** In stretch mode, a new monitor needs a location. A repaired monitor keeps its location from the monmap. */
export const hasNoLocation = ({ name }: HostNode, seen: Observation): Objection | undefined =>
  Object.values(seen.nodes).every((f) => detailsOf(f).stretched === undefined) ? undefined : {
    rule: "S22",
    evidence: "the storage cluster is in stretch mode, where a new monitor needs a location",
    unblock: advise(
      { add: [`the monitor on ${name}`, "the cluster by hand, with its location"] },
      { note: "Quorate manages the monitor from then on" },
      CHANGING_MEMBERS,
    ),
    reason: { kind: "unsupported", what: "stretchMode", node: name },
    preconditions: [{ kind: "changedByHand", what: "stretchMode", node: name }],
  };

/** A monitor that has no more free space than `mon_data_avail_crit` exits with 28 when it starts. Ceph rounds the share down. */
export function noRoom({ name }: HostNode, seen: Observation): Objection | undefined {
  const disk = seen.nodes[name]?.disk;
  const criticalPercent = Number(detailsOf(seen.nodes[name]).leastFreePercent ?? DEFAULT_CRITICAL_PERCENT);
  const free = disk && Math.floor(100 * disk.freeBytes / disk.totalBytes);
  if (free === undefined || !(free <= criticalPercent)) return undefined;
  return {
    rule: "S22",
    evidence:
      `the disk with ${
        disk?.path ?? "the data directory"
      } on ${name} has only ${free} % free space, so a monitor cannot start there ` +
      `(mon_data_avail_crit is ${criticalPercent})`,
    unblock: advise(
      { free: "some space", on: "that disk" },
      "or",
      { lower: "mon_data_avail_crit", in: "ceph.conf", on: name },
      NEXT_RUN,
    ),
    reason: { kind: "diskFull", node: name },
    preconditions: [{
      kind: "freeSpace",
      node: name,
      path: disk?.path,
      bytes: Math.ceil((disk?.totalBytes ?? 0) * (Number(criticalPercent) + 1) / 100),
    }],
  };
}
