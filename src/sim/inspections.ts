/**
 * What the comparison of the members' data (S27) and the test of the network (S28) find on simulated hosts.
 *
 * @module
 */
import type { PathQuery, PathResult } from "../engine/probes/port_probe.ts";
import type { Fingerprint } from "../model/facts/node.ts";
import type { Observation } from "../model/facts/observation.ts";
import type { Host } from "./host.ts";
import type { Disk, SimulatedPeer } from "./peer.ts";
import type { World } from "./world.ts";
import type { Path } from "../model/network/network.ts";

/** A counter like etcd's revision. It does not reflect the missing writes that only a hash reveals. */
export const countOf = ({ commit, gaps = [] }: Disk): number =>
  commit.index - gaps.filter((g) => g.shows).length;

/** A text that identifies the data. Two disks with the same text hold the same data at the same point of the history. */
export const contentOf = (disk: Disk | undefined): string =>
  ["all writes", ...(disk?.gaps ?? []).map((g) => g.name)].join(" without ");

/** Whether another member holds different data. If so, this member may count as unhealthy although it is serving. */
export const differs = (world: World, peer: SimulatedPeer): boolean =>
  [...world.cluster.peers].some((p) =>
    p.ready && p.disk.realm === peer.disk.realm && contentOf(p.disk) !== contentOf(peer.disk)
  );

/** The hash of a member's data. All members are asked about the newest point of the same observation. */
export function hashOf(world: World, host: Host, seen: Observation): readonly Fingerprint[] {
  const { peer } = host;
  if (!peer?.ready || world.cluster.leaderOf(peer) === undefined) return [];
  const point = Math.max(...Object.values(seen.nodes).map((f) => Number(f.view?.index ?? 0)));
  return [{ at: `point ${point} (hash)`, is: contentOf(peer.disk) }];
}

/** Tests the paths. `asked`: the nodes that the manager reaches. */
export function pathsIn(world: World, { paths }: PathQuery, asked: readonly string[]): PathResult {
  const tested = paths.filter((p) => asked.includes(p.from));
  return {
    blocked: tested.filter((path) => !isOpen(world, path)).map((path) => ({ ...path, why: "timed out" })),
    untested: [...new Set(paths.filter((p) => !tested.includes(p)).map((p) => p.from))],
    outside: [],
  };
}

/** An address from the member list answers only if a member runs on the host that has it. */
export function isOpen(world: World, { from, to, address, configured }: Path): boolean {
  if (configured === undefined) return world.connects(from, to);
  const host = [...world.hosts.values()].find(({ node }) => node.address === address);
  return host !== undefined && world.connects(from, host.name) &&
    (host.name === to || host.peer !== undefined);
}
