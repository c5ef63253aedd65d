/**
 * An operator who creates a storage cluster, changes its monitors without Quorate, or lets a disk fill up.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { later } from "../faults/random_faults.ts";
import type { Host } from "../host.ts";
import { idOf } from "../random.ts";
import { leaderFrom, removeMonitor, stamp } from "./commands.ts";
import type { Ceph } from "./model.ts";
import type { Mon } from "./monitor.ts";
import { releases } from "./releases.ts";
import { CONFIG } from "./settings.ts";
import { MonitorStore } from "./store.ts";

/** Creates a storage cluster whose monitors have run for a while. */
export function form(ceph: Ceph, nodes: readonly HostNode[]): void {
  const { world } = ceph;
  const members = nodes.map(ceph.monitorOf);
  const name = nodes.map((node) => node.name).join();
  const map = { epoch: 1, fsid: `${idOf(name)}${idOf(`${name}, too`)}`, created: stamp(ceph), members };
  const log = { term: 1, index: 1, prev: undefined, config: members };
  for (const node of nodes) {
    const host = world.host(node.name);
    const store = new MonitorStore(ceph.monitorOf(node).id, map);
    store.log = store.commit = log;
    store.term = 1;
    store.joined = true;
    host.volume.disk = store;
    host.env.set(CONFIG, CONFIG);
    host.unit.enabled = true;
    world.start(host);
  }
}

export async function changeByHand(ceph: Ceph, host: Host, mayLose: () => boolean): Promise<void> {
  const { world } = ceph;
  const [leader] = world.leaders();
  const record = world.record();
  if (leader === undefined || record === undefined) return;
  const tell = (what: string): void => world.fault("hand", `${what}: ${host.name}`, `another hand: ${what}`);
  const own = record.find((member) => member.id === ceph.monitorOf(host.node).id);
  if (own !== undefined && world.random.percent(50)) return fillUp(ceph, host, tell);
  if (own === undefined) return await add(ceph, host, tell);
  const asked = await leaderFrom(ceph, leader.host);
  if (asked === undefined || !isOkToRemove(asked, own.id) || !mayLose()) return;
  tell("removes a monitor");
  await removeMonitor(ceph, asked, own.id, undefined);
}

/** Simulates `ceph mon ok-to-rm`: the other monitors must hold a quorum. */
function isOkToRemove({ reign, members }: Mon, id: string): boolean {
  const left = members.filter((member) => member.id !== id);
  return left.length > 1 &&
    2 * left.filter((member) => reign?.members.some((r) => r.id === member.id)).length > left.length;
}

/** Fills the disk. A running monitor continues with less than 5 % of its disk free, but does not start again. */
function fillUp({ world }: Ceph, host: Host, tell: (what: string) => void): void {
  if (host.full || host.peer === undefined) return;
  tell("lets a monitor's disk fill up");
  host.full = true;
  later(world, 10_000, 90_000, () => {
    host.full = false;
  });
}

/** Adds a monitor as Ceph's documentation describes: create a store with the current monmap, and then start the monitor. */
async function add(ceph: Ceph, host: Host, tell: (what: string) => void): Promise<void> {
  const { world } = ceph;
  if (host.process || !host.awake || host.fence || host.volume.disk !== undefined) return;
  const [oldest = ""] = releases;
  if (!ceph.outdated && ceph.version !== oldest && world.random.percent(20)) {
    tell("installs an old release");
    ceph.outdated = true;
    ceph.programs.install(host.name, oldest);
    return;
  }
  tell("adds a monitor");
  const leader = await leaderFrom(ceph, host.name);
  if (leader === undefined || host.process || !host.awake || host.fence || host.volume.disk !== undefined) {
    return;
  }
  const { map } = leader;
  const own = ceph.monitorOf(host.node);
  const members = map.members.some((member) => member.id === own.id) ? map.members : [...map.members, own];
  host.volume.disk = new MonitorStore(own.id, { ...map, members });
  host.unit.enabled = true;
  ceph.lastBy.delete(host.name);
  world.start(host);
}
