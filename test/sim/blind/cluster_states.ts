/**
 * Generates the true cluster states for the simulations in which Quorate's view is broken.
 *
 * @module
 */
import { isolate, switchOff } from "../../../src/sim/faults/random_faults.ts";
import { erase, type Host } from "../../../src/sim/host.ts";
import { newer } from "../../../src/sim/peer.ts";
import type { Random } from "../../../src/sim/random.ts";
import type { World } from "../../../src/sim/world.ts";
import type { Blindness } from "./blindness.ts";
import type { TrueVoter, Truth } from "./judge.ts";

type Fault = (world: World, host: Host) => void;

const crash: Fault = (world, host) => world.end(host, "exit-code");
const faults: Readonly<Record<string, Fault>> = {
  "crashes": crash,
  "loses power": switchOff,
  "is cut off": (world, host) => isolate(world, host, true),
  "is frozen by a signal": (world, host) => world.cluster.change(() => host.suspended = true),
  "crashes, and cannot start": (world, host) => {
    host.broken = "open /etc/peer.key: permission denied";
    crash(world, host);
  },
  "loses its data": (world, host) => {
    host.unit.restart = "no";
    crash(world, host);
    erase(host.own);
  },
};

/** Longer than any member takes to notice that its leader is gone, and to elect another one. */
export const SETTLE_MS = 30_000;

/** Breaks any number of members. One of them may first miss the latest writes. */
export async function breakMembers(world: World, random: Random, members: readonly Host[]): Promise<void> {
  const behind = random.percent(50) ? random.pick(members) : undefined;
  if (behind !== undefined) {
    world.fault(behind.name, "misses writes", "a member misses writes");
    isolate(world, behind, true);
    await world.settle(SETTLE_MS);
  }
  const draw = () => random.pick(Object.entries(faults));
  const common = random.percent(50) ? draw() : undefined;
  const planned = members.flatMap((host) => {
    const fault = random.percent(host === behind ? 30 : 75) ? common ?? draw() : undefined;
    return fault === undefined ? [] : [[host, ...fault] as const];
  });
  for (const [host, name, inject] of planned) {
    world.fault(host.name, name, `a member ${name}`);
    inject(world, host);
  }
  const cutOff = planned.filter(([, name]) => name === "is cut off").map(([host]) => host);
  if (behind !== undefined && !cutOff.includes(behind)) {
    for (const other of [...world.hosts.values()].filter((host) => !cutOff.includes(host))) {
      world.cut(behind.name, other.name, false);
      world.cut(other.name, behind.name, false);
    }
  }
  await world.settle(SETTLE_MS);
}

function stateOf(world: World, { up, process, suspended, peer }: Host): TrueVoter["state"] {
  if (!up) return "off";
  if (!process) return "stopped";
  if (suspended) return "frozen";
  return peer !== undefined && world.cluster.leaderOf(peer) !== undefined ? "serving" : "leaderless";
}

export function truthOf(
  world: World,
  members: readonly Host[],
  blindnessOf: (node: string) => Blindness,
): Truth {
  world.cluster.catchUp();
  const logs = members.flatMap(({ own }) => own.disk?.log ?? []);
  return members.map((host) => {
    const { disk } = host.own;
    return {
      node: host.name,
      state: stateOf(world, host),
      position: disk && logs.filter((log) => newer(disk.log, log)).length,
      hasAllWrites: world.isCopy(host),
      // Until a ZooKeeper server is adopted, its disk does not name its ensemble.
      blindness: {
        ...disk?.clusterId === "" && !host.process && { data: "missing" },
        ...blindnessOf(host.name),
      },
    };
  });
}
