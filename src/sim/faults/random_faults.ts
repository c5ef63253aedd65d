/**
 * Random faults of hosts, disks and the network, and an operator's changes to the members. No fault destroys the last copies of
 * an acknowledged write, so a run is responsible for every write that is lost.
 *
 * @module
 */
import { quorumOf } from "../../model/quorum/quorum.ts";
import { erase, type Host, UNIT_LIMIT_MS } from "../host.ts";
import type { SimulatedManager } from "../manager.ts";
import { emptyLog } from "../peer.ts";
import type { World } from "../world.ts";

/** Injects a fault; false if it does not apply now, or would lose data. */
type Fault = (world: World, host: Host, other: Host) => boolean;

/** Reverts a fault after a random delay, or when all faults end. */
export const later = (world: World, lowMs: number, highMs: number, revert: () => void): void => {
  const revertOnce = (): void => {
    if (!world.reversals.delete(revertOnce)) return;
    world.lastRepair = world.time.now;
    revert();
  };
  world.reversals.add(revertOnce);
  world.time.after(world.random.int(lowMs, highMs), revertOnce);
};

/**
 * Whether this host's data may be destroyed: a majority of the voters must still hold every acknowledged write. If a wiped
 * member returns under its old id, it is enough that every majority of the members with data has a copy. The schedule then
 * tests how those members vote together with an empty one.
 */
export function mayLose(world: World, host: Host): boolean {
  const record = world.record();
  if (record === undefined) return false;
  if (!record.some((member) => member.id === host.own.disk?.memberId)) return true;
  const voters = record.filter((member) => member.role === "voter");
  const others = [...world.hosts.values()].filter((other) =>
    other !== host && other.volume === other.own && other.own.disk?.torn !== true &&
    other.own.disk?.damage === undefined &&
    voters.some((member) => member.id === other.own.disk?.memberId)
  );
  const copies = others.filter((other) => world.isCopy(other));
  const { needed } = quorumOf(voters.length, 0);
  return copies.length >= needed ||
    (world.cluster.returnsEmpty && others.length >= needed && others.length - copies.length < needed);
}

/** Each start of the service on this host fails from now on. A running process does not show that. */
export function breakStarts(world: World, host: Host, forMs: number): void {
  host.broken = "open /etc/peer.key: permission denied";
  later(world, forMs, forMs, () => {
    host.broken = undefined;
  });
}

export const cutBoth = (world: World, first: string, second: string, closed: boolean): void => {
  world.cut(first, second, closed);
  world.cut(second, first, closed);
};

/** Cuts all paths between a host and the other hosts, or opens them again. */
export function isolate(world: World, host: Host, closed: boolean): void {
  for (const other of world.hosts.keys()) if (other !== host.name) cutBoth(world, host.name, other, closed);
}

export function switchOff(world: World, host: Host): void {
  world.end(host, "success");
  world.cluster.change(() => {
    host.up = false;
  });
  host.lock = undefined;
  host.lockLine = "";
  host.returnNotes.clear();
}

export function powerOff(world: World, host: Host, lowMs: number, highMs: number): void {
  switchOff(world, host);
  later(world, lowMs, highMs, () => switchOn(world, host));
}

export function switchOn(world: World, host: Host): void {
  world.tell(host.name, "is switched on");
  world.cluster.change(() => {
    host.up = true;
  });
  host.boots++;
  host.volume.hasOwnNumber = false;
  host.restarts = 0;
  host.limitMs = UNIT_LIMIT_MS;
  if (host.unit.enabled) world.start(host);
}

/** Unmounts the data disk, so that the data directory is on the empty root disk. */
export function unmount(world: World, host: Host): void {
  world.end(host, "exit-code");
  // On half of the hosts, the root disk has the data disk's device number, as after a boot without that disk.
  const hasOwnNumber = [...world.hosts.values()].indexOf(host) % 2 === 0;
  const root = { mount: "/ /", fsUuid: `root${host.name}`, hasOwnNumber };
  host.volume = { ...root, disk: undefined, files: new Map(), aside: [] };
}

export function mount(world: World, host: Host): void {
  if (host.process) {
    world.end(host, "exit-code");
    world.lastFault = world.time.now;
  }
  host.volume = host.own;
}

/** Destroys the data on a host. Every second loss also replaces the disk. */
export function wipe(world: World, host: Host): boolean {
  if (!mayLose(world, host) || host.own.disk === undefined) return false;
  host.losses++;
  host.lostAt = world.time.now;
  if (host.losses % 2 === 0) host.own.fsUuid = `${host.name}-${host.losses}`;
  if (world.cluster.twoDisks === true && world.random.percent(60)) {
    world.count("a host loses one of its two disks");
    host.own.disk = { ...host.own.disk, log: emptyLog, commit: emptyLog, torn: true, damage: undefined };
    world.end(host, "exit-code");
    return true;
  }
  erase(host.own);
  world.end(host, "exit-code");
  return true;
}

/** An operator stops and disables a running member, for at least `shortestMs`. */
export function disableUnit(world: World, host: Host, shortestMs: number): boolean {
  if (host.peer === undefined || !host.unit.enabled) return false;
  world.end(host, "success");
  host.unit = { ...host.unit, enabled: false };
  host.stoppedByPerson = world.time.now;
  later(world, shortestMs, 90_000, () => {
    if (host.stoppedByPerson !== undefined) host.unit = { ...host.unit, enabled: true };
    host.stoppedByPerson = undefined;
  });
  return true;
}

const faults: readonly (readonly [weight: number, name: string, Fault])[] = [
  [6, "is killed", (world, host) => host.peer !== undefined && (world.end(host, "signal"), true)],
  [
    5,
    "crashes and stays down",
    (world, host) => host.peer !== undefined && (world.end(host, "exit-code"), true),
  ],
  [4, "loses power", (world, host) => host.up && (powerOff(world, host, 3_000, 90_000), true)],
  [5, "freezes", (world, host) => {
    if (host.frozen) return false;
    const set = (frozen: boolean) =>
      world.cluster.change(() => {
        host.frozen = frozen;
      });
    set(true);
    later(world, 500, 40_000, () => set(false));
    return true;
  }],
  [4, "is cut off from the other hosts", (world, host) => {
    isolate(world, host, true);
    later(world, 1_000, 90_000, () => isolate(world, host, false));
    return true;
  }],
  [4, "cannot reach one other host", (world, host, other) => {
    world.cut(host.name, other.name, true);
    later(world, 1_000, 90_000, () => world.cut(host.name, other.name, false));
    return true;
  }],
  [3, "loses its data", wipe],
  [
    1,
    "loses its data and is switched off and on",
    (world, host) => wipe(world, host) && (powerOff(world, host, 1_000, 9_000), true),
  ],
  [1, "is reinstalled", (world, host) => {
    if (!wipe(world, host)) return false;
    host.marks.clear();
    const isLatched = [...world.hosts.values()].some(({ marks }) => marks.has("latch"));
    if (!isLatched) world.count("a host is reinstalled before its peers have a latch");
    host.env.clear();
    host.fence = false;
    host.stoppedByPerson = undefined;
    host.unit = { ...host.unit, enabled: false, active: "inactive" };
    return true;
  }],
  [2, "has its disk not mounted", (world, host) => {
    if (host.volume !== host.own || host.own.disk === undefined || !mayLose(world, host)) return false;
    unmount(world, host);
    const root = host.volume;
    // Mounting the disk hides whatever a first start has written to the root disk, which may be the last copy of a write.
    const mountLater = (): void =>
      root.disk !== undefined && !mayLose(world, host)
        ? world.time.after(5_000, mountLater)
        : mount(world, host);
    later(world, 5_000, 120_000, mountLater);
    return true;
  }],
  [2, "has a full disk", (world, host) => {
    if (host.full) return false;
    host.full = true;
    if (host.peer !== undefined) world.end(host, "exit-code");
    later(world, 5_000, 60_000, () => {
      host.full = false;
    });
    return true;
  }],
  [3, "cannot start its service any more", (world, host) => {
    if (host.broken !== undefined) return false;
    breakStarts(world, host, world.random.int(10_000, 120_000));
    return true;
  }],
  [3, "has its settings edited", (world, host) => world.cluster.edit(host) && ++host.edits > 0],
  [3, "is slow", (world, host) => {
    if (host.slowMs > 0) return false;
    host.slowMs = world.random.int(200, 4_000);
    later(world, 5_000, 60_000, () => {
      host.slowMs = 0;
    });
    return true;
  }],
  [3, "takes long to start", (world, host) => {
    if (host.loadsMs > 0) return false;
    host.loadsMs = world.random.int(5_000, 150_000);
    if (host.peer !== undefined && world.random.percent(50)) world.end(host, "signal");
    later(world, 10_000, 120_000, () => {
      host.loadsMs = 0;
    });
    return true;
  }],
  [1, "hangs when it starts", (world, host) => {
    // If systemd treats every process as up, only an operator can distinguish a hung start from a slow one.
    if (host.loadsMs > 0 || !world.cluster.notifies) return false;
    host.loadsMs = Infinity;
    if (host.peer !== undefined && world.random.percent(50)) world.end(host, "signal");
    later(world, 5_000, 60_000, () => {
      host.loadsMs = 0;
    });
    return true;
  }],
  [1, "has its clock set", (world, host) => {
    host.clockMs += world.random.int(-3_600_000, 3_600_000);
    return true;
  }],
  [2, "is stopped and disabled by a person", (world, host) => disableUnit(world, host, 5_000)],
];

/** Faults of a manager and of its paths to the hosts. They affect no voter. */
const managerFaults: readonly (readonly [
  weight: number,
  name: string,
  (world: World, manager: SimulatedManager, host: Host) => void,
])[] = [
  [3, "cannot reach a host", (world, manager, host) => {
    cutBoth(world, manager.name, host.name, true);
    later(world, 1_000, 120_000, () => cutBoth(world, manager.name, host.name, false));
  }],
  [3, "hears nothing from a host", (world, manager, host) => {
    world.cut(host.name, manager.name, true);
    later(world, 1_000, 60_000, () => world.cut(host.name, manager.name, false));
  }],
  [2, "cannot send to a host", (world, manager, host) => {
    world.cut(manager.name, host.name, true);
    later(world, 1_000, 60_000, () => world.cut(manager.name, host.name, false));
  }],
  [1, "has its clock set back", (_, manager) => {
    manager.clockMs -= 3_600_000;
  }],
  [1, "has its clock set forward", (_, manager) => {
    manager.clockMs += 3_600_000;
  }],
];

/** Injects one random fault. */
export function injectFault(world: World, managers: readonly SimulatedManager[]): void {
  const hosts = [...world.hosts.values()];
  const host = world.random.pick(hosts);
  const other = world.random.pick(hosts.filter((other) => other !== host));
  const manager = world.random.pick(managers);
  if (host === undefined || other === undefined || manager === undefined) return;
  if (world.random.percent(25)) {
    const [, name, fault] = pickOne(world, managerFaults);
    world.tell(manager.name, name.replace("a host", host.name));
    world.count(`a manager ${name}`);
    world.lastCut = world.time.now;
    return fault(world, manager, host);
  }
  if (world.random.percent(12)) return void world.cluster.changeByHand(host, () => mayLose(world, host));
  const [, name, fault] = pickOne(world, faults);
  if (!fault(world, host, other)) return;
  world.fault(host.name, name, `a host ${name}`);
}

function pickOne<T extends readonly [number, ...unknown[]]>(world: World, list: readonly T[]): T {
  const found = world.random.weighted(list.map((one) => [one[0], one] as const));
  if (found === undefined) throw new TypeError("Cannot pick from an empty list");
  return found;
}
