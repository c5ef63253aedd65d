/**
 * Faults of hosts that lose no data, and that only an operator ends. They test whether a refusal's preconditions name each
 * fault.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Host } from "../host.ts";
import type { Random } from "../random.ts";
import type { World } from "../world.ts";
import { switchOff, unmount } from "./random_faults.ts";

const faults: readonly (readonly [name: string, (world: World, host: Host) => void])[] = [
  ["stays switched off", switchOff],
  ["stays without its data disk", unmount],
  ["stays on a full disk", (world, host) => {
    host.full = true;
    world.end(host, "exit-code");
  }],
  ["stays unable to start its service", (world, host) => {
    host.broken = "open /etc/peer.key: permission denied";
    world.end(host, "exit-code");
  }],
];

/** Up to four faults, so that some hit the same host, and some a majority. */
export function injectStandingFaults(world: World, random: Random, members: readonly HostNode[]): void {
  for (let left = random.int(1, 4); left > 0; left--) {
    const [node, fault] = [random.pick(members), random.pick(faults)];
    if (node === undefined || fault === undefined) return;
    const [name, inject] = fault;
    inject(world, world.host(node.name));
    world.fault(node.name, name, `a host ${name}`);
  }
}

export const hasStandingFault = (host: Host): boolean =>
  !host.up || host.volume !== host.own || host.full || host.broken !== undefined;
