/**
 * Simulates the shell functions of the Ceph plugin.
 *
 * @module
 */
import type { RecordedMember } from "../../model/facts/node.ts";
import { delayed, pairs, preflight, stage, startNew } from "../commands.ts";
import { failed, ok, type ShellResult } from "../shell.ts";
import type { Host } from "../host.ts";
import type { RunHistory } from "../checks/invariants.ts";
import { judgeMemberChange } from "../checks/member_changes.ts";
import type { Commands } from "../model.ts";
import type { Entry } from "../peer.ts";
import type { Ceph } from "./model.ts";
import { type Mon, monitorAt } from "./monitor.ts";
import { setFlags } from "./settings.ts";
import { MonitorStore, type MonMap, names, storeOf } from "./store.ts";

/** The timeout of a command to the cluster. It ends before a new quorum can form, which takes more than 10 s. */
const COMMAND_MS = 8_000;

/** The present time, in the format of a monmap's creation time. */
export const stamp = ({ world: { time } }: Ceph): string =>
  new Date(1_700_000_000_000 + time.now).toISOString().replaceAll(/\D/g, "").slice(0, 14);

export function commandsOf(ceph: Ceph, host: Host, by: RunHistory): Commands {
  const { world } = ceph;
  const soon = delayed(world);
  /**
   * Whether the host has no store. A store that has never been in a quorum is deleted first, because nothing was written to
   * it.
   */
  const isBare = (): boolean => {
    const { disk } = host.volume;
    if (disk !== undefined && !storeOf(disk).joined && !host.process) host.volume.disk = undefined;
    return host.volume.disk === undefined;
  };
  const takeMap = (): MonMap | undefined => {
    const map = ceph.handed.get(host.name);
    ceph.handed.delete(host.name);
    return map;
  };
  return {
    ceph_stage: soon(([, , id]) => isBare() ? stage(host) : failed(`ceph-${id} holds a store`)),
    ceph_rename: soon(([, , , name = ""]) => {
      if (host.volume.disk !== undefined) return failed("the monitor has a store here");
      host.unit.enabled = false;
      host.marks.set("name", pairs([`name=${name}`]));
      return ok;
    }),
    ceph_set_flags: soon(([, , ...flags]) => setFlags(host, flags)),
    ceph_try: () => preflight(world, host),
    quorate_given: async ([, node = "", ...words]) => {
      const [manager = ""] = by.who.split(":");
      if (!world.linked(manager, node)) {
        await world.time.sleep(world.random.int(3_000, 3_000));
        return failed(`${node} is gone`);
      }
      const map = await handedMap(ceph, world.host(node), words);
      if (typeof map === "string") return failed(map);
      ceph.handed.set(host.name, map);
      return ok;
    },
    ceph_make: delayed(world, 150, 400)(([, id = "", addresses = ""]) => {
      const map = takeMap();
      if (map === undefined) return failed("the monitors' map and key did not come");
      if (host.full) return failed("No space left on device");
      if (!isBare()) return failed(`ceph-${id} holds a store`);
      // After an interrupted bootstrap, the unit is disabled too, so that does not count as an operator's stop.
      if (!host.marks.has("latch")) host.stoppedByPerson = undefined;
      const members = names(map, id) ? map.members : [...map.members, monitorAt(id, addresses)];
      host.volume.disk = new MonitorStore(id, names(map, id) ? map : { ...map, members });
      return ok;
    }),
    ceph_elect_without: soon(([, gone = ""]) => {
      const mon = ceph.on(host);
      if (mon !== undefined) ceph.paxos.electWithout(mon, gone);
      return ok;
    }),
    ceph_joined: soon(() => {
      if (!host.marks.has("joining") || ceph.on(host)?.reign === undefined) return ok;
      host.unit.enabled = true;
      host.marks.delete("joining");
      return ok;
    }),
    ceph_found: soon(([, , ...monitors]) => {
      const members = monitors.flatMap((id, i) => i % 2 === 0 ? [monitorAt(id, monitors[i + 1] ?? "")] : []);
      const fsid = world.random.hex(32);
      // Ceph ranks monitors by address, not by the order in a config. So any monitor may have the lowest rank.
      const first = world.random.int(0, members.length - 1);
      const ranked = [...members.slice(first), ...members.slice(0, first)];
      ceph.seeds.set(fsid, { epoch: 0, fsid, created: stamp(ceph), members: ranked });
      host.marks.set("seed", pairs([`map=${fsid}`]));
      return ok;
    }),
    ceph_start_new: soon(async ([, , id = ""]) => {
      const map = takeMap();
      if (map === undefined) return failed("the first map and the key did not come");
      host.marks.set("seed", pairs([`map=${map.fsid}`]));
      const said = await startNew(world, host);
      if (said.code === 0) host.volume.disk = new MonitorStore(id, map);
      return said;
    }),
    ceph_do: async ([, monitors = "", , verb, id = ""]) => {
      if (verb !== "remove") return failed("the simulated monitors know no such command", 22);
      const leader = await leaderBy(ceph, host, monitors);
      return typeof leader === "string" ? failed(leader, 124) : await removeMonitor(ceph, leader, id, by);
    },
    ceph_is_spare: async ([, , monitors = "", election = ""], env) => {
      if ((env.get("quorate_waited") ?? "0") !== "0" || ceph.on(host)?.reign === undefined) return ok;
      const leader = await leaderBy(ceph, host, monitors);
      const isSame = typeof leader !== "string" && String(2 * leader.store.term) === election;
      return isSame ? ok : failed(`the others cannot spare ${host.name} now`);
    },
    ceph_rejoin: soon(([, id = "", other = ""]) => {
      const store = ofStore(host);
      if (
        store === undefined || store.map.members.some((monitor) => monitor.id !== id && monitor.id !== other)
      ) {
        return failed("the store knows other monitors");
      }
      store.listed = true;
      return ok;
    }),
    ceph_install: async ([, , , version = "", , from = "", , program = ""]) => {
      host.marks.set("former", pairs([`version=${from}`]));
      await world.time.sleep(world.random.int(1_000, 20_000));
      ceph.programs.install(host.name, version);
      const turn = host.turn;
      await world.time.sleep(world.random.int(2_000, 8_000));
      if (host.turn !== turn) return failed("the monitor was restarted during the installation");
      const why = host.broken ?? ceph.programs.cannotRead(host, version);
      if (why === undefined) return ok;
      ceph.programs.install(host.name, from);
      host.marks.set("failed", pairs([`program=${program}`]));
      host.marks.delete("former");
      return failed(why);
    },
    ceph_install_for_join: async ([, , , version = ""]) => {
      await world.time.sleep(world.random.int(1_000, 20_000));
      ceph.programs.install(host.name, version);
      return ok;
    },
    ceph_upgraded: soon(() => {
      host.marks.delete("former");
      return ok;
    }),
    ceph_backup: delayed(world, 100, 2_000)(([, , file = ""]) => {
      const { disk } = host.volume;
      if (disk === undefined) return failed("there is no store");
      ceph.copies.set(disk.commit, storeOf(disk).map);
      host.files.set(file, disk.commit);
      return ok;
    }),
    ceph_disk_id: soon(() => {
      const { disk } = host.volume;
      if (disk === undefined) return { code: 1 };
      return { code: 0, out: `${disk.clusterId} ${disk.memberId}${ceph.blank(disk) ? " blank" : ""}\n` };
    }),
    // After `--inject-monmap`, a single monitor drops a write that it has only accepted.
    "ceph-mon": soon(([, , id = ""]) => {
      const from = ofStore(host);
      const self = from?.map.members.find((monitor) => monitor.id === id);
      if (host.process || from === undefined || self === undefined) return failed("the store cannot be used");
      host.next = successorOf({ map: from.map, log: from.commit }, self, stamp(ceph));
      return ok;
    }),
    ceph_log_end: soon(() => logEnd(host)),
    ceph_ready: soon(async ([, id = "", addresses = "", archive]) => {
      if (host.process) return failed("the unit is not stopped");
      const from = archive === undefined ? ofStore(host) : ofCopy(ceph, host.files.get(archive));
      if (from === undefined) return failed("there is no whole store");
      host.next = undefined;
      await world.time.sleep(world.random.int(3_000, 20_000));
      host.next = successorOf(from, monitorAt(id, addresses), stamp(ceph));
      return ok;
    }),
  };
}

/** Prints `LAST 1 PROPOSAL` if the monitor has accepted one write beyond its last known commit, and otherwise `LAST 0`. */
function logEnd({ volume: { disk } }: Host): ShellResult {
  if (disk === undefined) return { code: 1 };
  const { joined, copying, log, commit } = storeOf(disk);
  if (!joined) return failed("it has never been in a quorum", 2);
  if (copying) return failed("it was copying the others' data when it was stopped", 2);
  return { code: 0, out: `${commit.index} ${log === commit ? "0" : `1 ${log.term}`}\n` };
}

/** The monmap that a host supplies for a new store: that of the bootstrap, of its own store, or of the quorum. */
async function handedMap(
  ceph: Ceph,
  host: Host,
  [command, monitors = "", without]: readonly string[],
): Promise<MonMap | string> {
  if (command === "cat") return ceph.seedOn(host) ?? `cat: ${monitors}: No such file or directory`;
  // This simulates `ceph-mon --extract-monmap`.
  if (command === "ceph-mon") return ofStore(host)?.map ?? "unable to read magic from mon data";
  await awaitElection(ceph, host);
  const leader = await leaderBy(ceph, host, monitors);
  if (typeof leader === "string") return leader;
  // For some seconds after a monitor has died, the others still report the previous quorum.
  return leader.reign?.members.some((monitor) => monitor.id === without)
    ? `the monitors have not noticed yet that ${without} is gone`
    : leader.map;
}

/** Waits while the monitor on this host runs without a quorum, at most as long as a command does. */
async function awaitElection(ceph: Ceph, host: Host): Promise<void> {
  const { time } = ceph.world;
  const until = time.now + COMMAND_MS;
  while (time.now < until && host.process && ceph.on(host)?.reign === undefined) await time.sleep(100);
}

/** The leader that a command from this host reaches at these addresses, or the error. */
async function leaderBy(ceph: Ceph, host: Host, monitors: string): Promise<Mon | string> {
  if (ceph.on(host)?.reign === undefined) return "the monitor here is in no quorum";
  return await leaderFrom(ceph, host.name, (url) => monitors.includes(url)) ?? "the monitors give no answer";
}

/** Waits until a monitor that this host reaches considers itself part of a quorum that can write. */
export async function leaderFrom(
  ceph: Ceph,
  from: string,
  isMeant: (url: string) => boolean = () => true,
): Promise<Mon | undefined> {
  const { world } = ceph;
  for (const until = world.time.now + COMMAND_MS; world.time.now < until;) {
    await world.time.sleep(world.random.int(300, 400));
    const asked = [...ceph.peers].filter((monitor) =>
      monitor.listensAt <= world.time.now && world.connects(from, monitor.host) &&
      isMeant(world.model.peerUrl(world.host(monitor.host).node))
    );
    for (const mon of asked) {
      const leader = mon.reign?.leader;
      const isFree = leader?.store.log === leader?.store.commit;
      if (leader !== undefined && isFree && (leader === mon || world.linked(leader.host, mon.host))) {
        return leader;
      }
    }
  }
  return undefined;
}

/**
 * `mon remove` is unconditional. The leader answers at once, and commits the removal when the whole quorum has accepted it,
 * or after the next election. `by` is undefined if an operator runs the command.
 */
export async function removeMonitor(
  ceph: Ceph,
  leader: Mon,
  id: string,
  by: RunHistory | undefined,
): Promise<ShellResult> {
  const { world, paxos } = ceph;
  const { members } = leader;
  if (!names(leader.map, id)) return { code: 0, err: `mon.${id} does not exist or has already been removed` };
  if (members.length === 1) return failed("cannot remove the last monitor", 22);
  const left = members.filter((monitor) => monitor.id !== id);
  if (by !== undefined) judgeMemberChange(world, by, `mon remove ${id}`, leader, members, left);
  world.tell(leader.host, `mon remove ${id}`);
  ceph.ran.delete(id);
  paxos.propose(leader, left);
  await world.time.sleep(world.random.int(700, 2_000));
  return ok;
}

// ---- recovery ------------------------------------------------------------------------------------------------------

/** All writes that a store has accepted, and its monmap. */
interface StoreContents {
  readonly log: Entry;
  readonly map: MonMap;
  readonly gaps?: MonitorStore["gaps"];
}

function ofStore({ volume: { disk } }: Host): MonitorStore | undefined {
  const store = disk === undefined ? undefined : storeOf(disk);
  return store === undefined || store.copying || store.damage !== undefined ? undefined : store;
}

function ofCopy({ copies }: Ceph, log: Entry | undefined): StoreContents | undefined {
  const map = log === undefined ? undefined : copies.get(log);
  return log === undefined || map === undefined ? undefined : { log, map };
}

/** A recovery raises the epoch by this much, because monitors accept any newer monmap. */
const AHEAD = 1_000;

/** The store of a single-monitor cluster with these contents. */
function successorOf({ log, map, gaps }: StoreContents, self: RecordedMember, created: string): MonitorStore {
  const next = new MonitorStore(self.id, {
    fsid: map.fsid,
    created,
    epoch: map.epoch + AHEAD,
    members: [self],
  });
  next.joined = true;
  next.gaps = gaps;
  next.term = log.term + 1;
  next.log = next.commit = { term: next.term, index: log.index + 1, prev: log, config: next.map.members };
  return next;
}
