/**
 * An operator who builds an etcd cluster, or changes its members, without Quorate.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { later } from "../faults/random_faults.ts";
import type { Host } from "../host.ts";
import { idOf } from "../random.ts";
import type { World } from "../world.ts";
import { etcdctl } from "./ctl.ts";
import type { Etcd } from "./cluster.ts";
import { isNewer } from "./versions.ts";

/** Builds a cluster as an operator would by hand. It has its own settings, and no manager has seen it. */
export function form(world: World, nodes: readonly HostNode[]): void {
  const { peerUrl } = world.model;
  const cluster = nodes.map((node) => `${node.name}=${peerUrl(node)}`).join(",");
  for (const node of nodes) {
    const host = world.host(node.name);
    host.env.set("ETCD_NAME", node.name);
    host.env.set("ETCD_INITIAL_ADVERTISE_PEER_URLS", peerUrl(node));
    host.env.set("ETCD_INITIAL_CLUSTER", cluster);
    host.env.set("ETCD_INITIAL_CLUSTER_STATE", "new");
    host.env.set("ETCD_INITIAL_CLUSTER_TOKEN", idOf(cluster));
    host.unit.enabled = true;
    world.start(host);
  }
}

/**
 * An operator installs another version, and may restart the member. If the member does not start, the operator installs a
 * version that does.
 */
function upgrade(etcd: Etcd, candidate: Host): boolean {
  const { world, upgraded } = etcd;
  if (etcd.upgrade === undefined || upgraded.has(candidate.name)) return false;
  const { to, instead } = etcd.upgrade;
  // A manager may have installed a later version.
  if (!isNewer(to, etcd.programs.on(candidate.name))) return false;
  const restart = (host: Host) => host.peer !== undefined && world.end(host, "signal");
  if (upgraded.size === 0 && instead !== undefined) {
    later(world, 10_000, 120_000, () => {
      world.tell("hand", `installs ${instead} in place of ${to}`);
      etcd.upgrade = { to: instead };
      for (const name of upgraded) {
        if (etcd.programs.on(name) !== to) continue;
        etcd.programs.install(name, instead);
        world.lastFault = world.time.now;
        restart(world.host(name));
      }
    });
  }
  upgraded.add(candidate.name);
  etcd.programs.install(candidate.name, to);
  world.fault(candidate.name, `gets etcd ${to}`, "another hand: installs another version");
  if (world.random.percent(50)) restart(candidate);
  return true;
}

/** An operator changes the members or starts a process, without changing the config. */
export async function changeByHand(etcd: Etcd, host: Host, mayLose: () => boolean): Promise<void> {
  const { world } = etcd;
  const record = world.record();
  const leader = world.leaders()[0];
  if (record === undefined || leader === undefined) return;
  if (world.random.percent(25) && upgrade(etcd, host)) return;
  const ctl = (...words: readonly string[]) => {
    world.fault(
      "hand",
      words.join(" "),
      `another hand: ${words.slice(0, words[0] === "member" ? 2 : 1).join(" ")}`,
    );
    return etcdctl(
      etcd,
      leader.host,
      [world.model.clientUrl(world.host(leader.host).node)],
      words,
      undefined,
    );
  };
  const url = world.model.peerUrl(host.node);
  const own = record.find((member) => member.peerUrls.includes(url));
  const voters = record.filter((member) => member.role === "voter");
  if (own === undefined) {
    // The operator adds a voter instead of a learner. That keeps the quorum while all others are healthy.
    const asVoter = voters.length > 2 && world.random.percent(40);
    await ctl("member", "add", host.name, ...(asVoter ? [] : ["--learner"]), `--peer-urls=${url}`);
  } else if (own.name === "" && own.role === "voter") await ctl("member", "remove", own.id);
  else if (own.role === "learner") {
    await ctl("member", world.random.percent(50) ? "promote" : "remove", own.id);
  } else if (voters.length > 2 && own.id !== leader.id && mayLose()) await ctl("member", "remove", own.id);
  else {
    const heir = world.random.pick(voters.filter((member) => member.id !== leader.id));
    if (heir !== undefined) await ctl("move-leader", heir.id);
  }
}
