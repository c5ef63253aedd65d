/**
 * The faults of a night on call. Each lasts until Quorate or an operator ends it.
 *
 * @module
 */
import {
  cutBoth,
  isolate,
  mount,
  powerOff,
  switchOff,
  switchOn,
  unmount,
  wipe,
} from "../../../src/sim/faults/random_faults.ts";
import type { Host } from "../../../src/sim/host.ts";
import type { Random } from "../../../src/sim/random.ts";
import type { World } from "../../../src/sim/world.ts";

export const MANAGER = "manager";
/** The faults of a night begin within this time. */
export const LAST_FAULT_MS = 40_000;

/** What an operator does to end a fault. */
export type Fix = () => void;
type Fault = (world: World, host: Host) => Fix;

const noFix: Fix = () => {};
const crash: Fault = (world, host) => (world.end(host, "exit-code"), noFix);

const losesPower: Fault = (world, host) => {
  switchOff(world, host);
  return () => switchOn(world, host);
};

const isUnreachable: Fault = (world, host) => {
  cutBoth(world, MANAGER, host.name, true);
  world.lastCut = world.time.now;
  return () => cutBoth(world, MANAGER, host.name, false);
};

const MILD: Readonly<Record<string, Fault>> = {
  "crashes": crash,
  "loses its data": (world, host) => (wipe(world, host), noFix),
  "reboots": (world, host) => (powerOff(world, host, 5_000, 60_000), noFix),
  "hangs": (world, host) => {
    world.cluster.change(() => host.suspended = true);
    return () => world.cluster.change(() => host.suspended = false);
  },
};

const FAULTS: Readonly<Record<string, Fault>> = {
  ...MILD,
  "loses power": losesPower,
  "cannot be reached by the manager": isUnreachable,
  "is cut off from its peers": (world, host) => {
    isolate(world, host, true);
    return () => isolate(world, host, false);
  },
  "cannot start": (world, host) => {
    host.broken = "open /etc/peer.key: permission denied";
    crash(world, host);
    return () => host.broken = undefined;
  },
  "has a full disk": (world, host) => {
    host.full = true;
    crash(world, host);
    return () => host.full = false;
  },
  "lacks its data disk": (world, host) => {
    unmount(world, host);
    return () => mount(world, host);
  },
  "is stopped and disabled": (world, host) => {
    world.end(host, "success");
    host.unit = { ...host.unit, enabled: false };
    host.stoppedByPerson = world.time.now;
    return () => {
      host.unit = { ...host.unit, enabled: true };
      host.stoppedByPerson = undefined;
    };
  },
};

/** Breaks one member, several, or the way to all of them. Returns a fix for each broken host. */
export function injectFaults(world: World, random: Random, members: readonly Host[]): readonly Fix[] {
  const all = Object.entries(FAULTS);
  const silencing = all.filter(([, fault]) => fault === losesPower || fault === isUnreachable);
  const count = random.pick([1, 1, 1, 2, 2, members.length]) ?? 1;
  const likely = count === members.length ? silencing : Object.entries(MILD);
  const choices = random.percent(count === members.length ? 70 : 30) ? likely : all;
  const first = random.int(0, members.length - 1);
  return [...members, ...members].slice(first, first + count).map((host, at) => {
    const [name, fault] = random.pick(choices) ?? ["crashes", crash];
    let fix = noFix;
    // A further fault may fall into the run that repairs the first.
    world.time.after(at === 0 || random.percent(50) ? 0 : random.int(0, LAST_FAULT_MS), () => {
      world.fault(host.name, name, `a host ${name}`);
      fix = fault(world, host);
    });
    return () => {
      world.tell("operator", `fixes ${host.name}`);
      world.lastRepair = world.time.now;
      fix();
    };
  });
}
