/**
 * What people do with Ceph's monitors: create a storage cluster, change its monitors without telling anybody, let a disk fill up.
 *
 * @module
 */
import type { HostNode } from "../../model/node.ts";
import { later } from "../faults/random_faults.ts";
import type { Host } from "../host.ts";
import { idOf } from "../random.ts";
import { leaderFrom, removeMonitor, stamp } from "./commands.ts";
import type { Ceph } from "./model.ts";
import type { Mon } from "./monitor.ts";
import { releases } from "./releases.ts";
import { Store } from "./store.ts";
import { CONFIG } from "./view.ts";

/** A storage cluster whose monitors have run for a while. */
export function form(ceph: Ceph, nodes: readonly HostNode[]): void {
  const { world: w } = ceph;
  const members = nodes.map(ceph.monitorOf);
  const name = nodes.map((n) => n.name).join();
  const map = { epoch: 1, fsid: `${idOf(name)}${idOf(`${name}, too`)}`, created: stamp(ceph), members };
  const log = { term: 1, index: 1, prev: undefined, config: members };
  for (const n of nodes) {
    const h = w.host(n.name);
    const store = new Store(ceph.monitorOf(n).id, map);
    store.log = store.commit = log;
    store.term = 1;
    store.joined = true;
    h.volume.disk = store;
    h.env.set(CONFIG, CONFIG);
    h.unit.enabled = true;
    w.start(h);
  }
}

export async function changeByHand(ceph: Ceph, host: Host, mayLose: () => boolean): Promise<void> {
  const { world: w } = ceph;
  const [leader] = w.leaders();
  const record = w.record();
  if (leader === undefined || record === undefined) return;
  const tell = (what: string): void => w.fault("hand", `${what}: ${host.name}`, `another hand: ${what}`);
  const own = record.find((m) => m.id === ceph.monitorOf(host.node).id);
  if (own !== undefined && w.random.percent(50)) return fillUp(ceph, host, tell);
  if (own === undefined) return await add(ceph, host, tell);
  const asked = await leaderFrom(ceph, leader.host);
  if (asked === undefined || !isOkToRemove(asked, own.id) || !mayLose()) return;
  tell("removes a monitor");
  await removeMonitor(ceph, asked, own.id, undefined);
}

/** `ceph mon ok-to-rm`: the others hold a quorum. */
function isOkToRemove({ reign, members }: Mon, id: string): boolean {
  const left = members.filter((m) => m.id !== id);
  return left.length > 1 &&
    2 * left.filter((m) => reign?.members.some((r) => r.id === m.id)).length > left.length;
}

/** A monitor goes on with less than 5 % of its disk free, and does not start again. */
function fillUp({ world: w }: Ceph, host: Host, tell: (what: string) => void): void {
  if (host.full || host.peer === undefined) return;
  tell("lets a monitor's disk fill up");
  host.full = true;
  later(w, 10_000, 90_000, () => {
    host.full = false;
  });
}

/** As Ceph's documentation says: a store with the monitors' map, then the start. */
async function add(ceph: Ceph, host: Host, tell: (what: string) => void): Promise<void> {
  const { world: w } = ceph;
  if (host.process || !host.awake || host.fence || host.volume.disk !== undefined) return;
  const [oldest = ""] = releases;
  if (!ceph.outdated && ceph.version !== oldest && w.random.percent(20)) {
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
  const members = map.members.some((m) => m.id === own.id) ? map.members : [...map.members, own];
  host.volume.disk = new Store(own.id, { ...map, members });
  host.unit.enabled = true;
  ceph.lastBy.delete(host.name);
  w.start(host);
}
