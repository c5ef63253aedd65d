/**
 * What must never happen to Ceph's monitors, beside what holds for every service (`../judge.ts`): judged by what is on their disks and
 * who is in which quorum.
 *
 * @module
 */
import { quorumOf } from "../../model/quorum.ts";
import type { Host } from "../host.ts";
import { known } from "../checks/invariants.ts";
import { judgeMemberChange, quorumAround } from "../checks/member_changes.ts";
import type { Ceph } from "./model.ts";
import type { Mon } from "./monitor.ts";
import type { Store } from "./store.ts";
import { NOTICE_MS } from "../time.ts";
import type { World } from "../world.ts";

/** Two quorums of one storage cluster would both take writes, and clients would get answers from either. A new one has all writes. */
export function judgeElection({ world, peers }: Ceph, mon: Mon): void {
  const other = [...peers].find((m) =>
    m !== mon && m.reigns && m.reign !== mon.reign && m.map.fsid === mon.map.fsid && world.awake(m.host)
  );
  if (other !== undefined) {
    world.violate("never two clusters", `${mon.host} leads a quorum, and so does ${other.host}`);
  }
  // The first quorum of monitors that have begun again: what their survivor had accepted may have been acknowledged.
  const isFirst = world.acknowledged !== undefined && world.acknowledgedIn === undefined;
  if (isFirst && !world.isCopy(world.host(mon.host))) {
    world.violate("no acknowledged write is lost", `${mon.host} begins again without the last one`);
  }
}

/** Each of them answers reads from its own data. */
export function judgeDifference(world: World, a: Mon, b: Mon): void {
  world.violate(
    "the monitors of a quorum have the same data",
    `${a.host} has version ${a.store.commit.index}, ${b.host} another version ${b.store.commit.index}`,
  );
}

/** A run starts a monitor that has never been in a quorum: from its join on its vote counts. */
export function judgeStart(ceph: Ceph, host: Host, { joined, map, memberId }: Store): void {
  const { world: w } = ceph;
  const last = ceph.lastBy.get(host.name);
  ceph.lastBy.delete(host.name);
  if (joined || last === undefined) return;
  const { by } = last;
  const leader = [...ceph.peers].find((m) => m.reigns && m.map.fsid === map.fsid);
  const self = map.members.find((m) => m.id === memberId);
  if (leader === undefined || self === undefined || leader.members.some((m) => m.id === memberId)) return;
  if (by.case !== "add" && by.case !== "replace") return;
  const { members } = leader;
  const had = quorumAround(w, leader, members);
  const what = `the start of a monitor on ${host.name}`;
  const size = members.length + 1;
  judgeMemberChange(w, by, what, leader, members, [...members, self], quorumOf(size, had.healthy + 1));
  // A lone monitor has no other way to a second one. What the run saw before a start that took long may be too old.
  const isRecent = w.time.now - last.at < NOTICE_MS;
  const failsAlone = had.margin >= 0 && quorumOf(size, had.healthy).margin < 0;
  if (members.length > 1 && failsAlone && isRecent && known(w)) {
    w.violate(
      "no action of ours costs the quorum",
      `${what}: if it fails after its join, ${had.healthy} of ${size} are left`,
    );
  }
}
