/**
 * What a node check reads of a simulated monitor: its own status, and the list of monitors through the cluster. Here each monitor
 * reads for itself.
 *
 * @module
 */
import type { ServiceView } from "../../model/facts/node.ts";
import type { Host } from "../host.ts";
import type { Ceph } from "./model.ts";
import type { Mon } from "./monitor.ts";
import { CONFIG, inConfigFile, inDropIn } from "./settings.ts";
import { clusterOf } from "./store.ts";
import { noAnswer } from "../model.ts";
import type { MonitorDetails } from "../../../plugins/ceph-mon/details.ts";

/** The state of a monitor, in Ceph's own terms. */
function stateOf(mon: Mon): "leader" | "peon" | "synchronizing" | "electing" | "probing" {
  if (mon.reign !== undefined) return mon.leads ? "leader" : "peon";
  if (mon.fetchedAt !== undefined) return "synchronizing";
  return mon.stands === undefined ? "probing" : "electing";
}

const silent: ServiceView = { ...noAnswer, local: "unknown", trouble: "its admin socket gives no answer" };

export function viewOf(ceph: Ceph, host: Host): ServiceView {
  const mon = ceph.on(host);
  if (mon === undefined || mon.listensAt > ceph.world.time.now) return silent;
  const reign = ceph.paxos.readsFor(mon);
  const leader = reign?.leader;
  // A monitor notices a lost quorum only after 10 s. From the end of its lease until then, a command to the cluster hangs.
  const reportsQuorum = mon.reign !== undefined;
  const failedRead = reportsQuorum ? "unknown" : "no";
  const { memberId, term, commit } = mon.store;
  return {
    ...silent,
    identity: { clusterId: clusterOf(mon.map), memberId },
    linearizable: leader !== undefined ? "yes" : failedRead,
    local: reportsQuorum ? "yes" : "no",
    leaderless: reportsQuorum ? "no" : "yes",
    members: leader === undefined ? mon.members : leader.members,
    ...reign && { inQuorum: reign.members.map(({ id }) => id) },
    leaderId: mon.leader,
    role: mon.rank >= 0 ? "voter" : undefined,
    term: BigInt(2 * term),
    index: BigInt(commit.index),
    ...leader && { committed: { "Paxos version": String(leader.store.commit.index) } },
    version: ceph.programs.of(mon),
    trouble: leader === undefined ? `it is in the state ${stateOf(mon)}` : undefined,
  };
}

export function detailsOf(ceph: Ceph, host: Host): MonitorDetails {
  const mon = ceph.on(host);
  const written = inDropIn(host.env);
  return {
    ...!host.process && {
      hostSettings: inConfigFile(host.env),
      writtenSettings: Object.keys(written).length === 0 ? undefined : written,
    },
    trace: host.marks.has("latch") ? undefined : host.env.get(CONFIG) ?? "",
    former: host.marks.get("former")?.get("version"),
    failed: host.marks.get("failed")?.get("program"),
    ...(mon && mon.listensAt <= ceph.world.time.now &&
      { state: stateOf(mon), minRelease: ceph.programs.least }),
  };
}
