/**
 * The invariants of Ceph's monitors, in addition to those in `../checks`. They are judged from the disks and the quorums.
 *
 * @module
 */
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Host } from "../host.ts";
import { known } from "../checks/invariants.ts";
import { judgeMemberChange, quorumAround } from "../checks/member_changes.ts";
import type { Ceph } from "./model.ts";
import type { Mon } from "./monitor.ts";
import type { MonitorStore } from "./store.ts";
import { NOTICE_MS } from "../time.ts";
import type { World } from "../world.ts";

/**
 * Checks a newly elected quorum. It must be the only one of its storage cluster, because two quorums would both accept
 * writes. It must also have all writes.
 */
export function judgeElection({ world, peers }: Ceph, mon: Mon): void {
  const other = [...peers].find((member) =>
    member !== mon && member.reigns && member.reign !== mon.reign && member.map.fsid === mon.map.fsid &&
    world.awake(member.host)
  );
  if (other !== undefined) {
    world.violate("never two clusters", `${mon.host} leads a quorum, and so does ${other.host}`);
  }
  // The first quorum after a recovery must have every write that the survivor had accepted.
  const isFirst = world.acknowledged !== undefined && world.acknowledgedIn === undefined;
  if (isFirst && !world.isCopy(world.host(mon.host))) {
    world.violate("no acknowledged write is lost", `${mon.host} begins again without the last one`);
  }
}

/** Reports two monitors of one quorum whose data differs. Each monitor answers reads from its own data. */
export function judgeDifference(world: World, one: Mon, other: Mon): void {
  world.violate(
    "the monitors of a quorum have the same data",
    `${one.host} has version ${one.store.commit.index}, ${other.host} another version ${other.store.commit.index}`,
  );
}

/** Checks the start of a monitor that has never been in a quorum. Its vote counts as soon as it joins. */
export function judgeStart(ceph: Ceph, host: Host, { joined, map, memberId }: MonitorStore): void {
  const { world } = ceph;
  const last = ceph.lastBy.get(host.name);
  ceph.lastBy.delete(host.name);
  if (joined || last === undefined) return;
  const { by } = last;
  const leader = [...ceph.peers].find((member) => member.reigns && member.map.fsid === map.fsid);
  const self = map.members.find((member) => member.id === memberId);
  if (leader === undefined || self === undefined || leader.members.some((member) => member.id === memberId)) {
    return;
  }
  if (by.case !== "add" && by.case !== "replace") return;
  const { members } = leader;
  const had = quorumAround(world, leader, members);
  const what = `the start of a monitor on ${host.name}`;
  const size = members.length + 1;
  judgeMemberChange(world, by, what, leader, members, [...members, self], quorumOf(size, had.healthy + 1));
  // A cluster of one monitor cannot grow without this risk. After a slow start, the run could not know the present state.
  const isRecent = world.time.now - last.at < NOTICE_MS;
  const failsAlone = had.margin >= 0 && quorumOf(size, had.healthy).margin < 0;
  if (members.length > 1 && failsAlone && isRecent && known(world)) {
    world.violate(
      "no action of ours costs the quorum",
      `${what}: if it fails after its join, ${had.healthy} of ${size} are left`,
    );
  }
}
