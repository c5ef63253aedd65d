/**
 * Tests whether the paths between members carry large writes (S28). Connections, heartbeats, elections and Quorate's own test
 * write need only small packets, so they all succeed on a path that loses full-size ones.
 *
 * @module
 */
import type { Fleet } from "../../model/io/fleet.ts";
import type { BlockedPath, Path } from "../../model/network/network.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import { combinedResult, type PacketResult, testPackets, testSegments } from "./packet_probe.ts";
import type { ProbedPair } from "../../model/network/path_matrix.ts";

export interface WritePathQuery {
  /** Paths to peer ports. */
  readonly paths: readonly Path[];
  /** The paths that a planned stop may rely on. They are tested over TCP even if nothing suggests a loss. */
  readonly toProve: readonly Path[];
}

/**
 * The paths that lose large packets, and those without a result. Each list has at most one path for each ordered pair
 * of nodes.
 */
export interface WritePaths {
  readonly lossy: readonly BlockedPath[];
  readonly unproven: readonly Path[];
  readonly packets?: readonly ProbedPair[];
}

export type PathTest = readonly [Path, PacketResult];

const pairOf = ({ from, to }: Path): string => `${from} ${to}`;
const routeOf = (path: Path): string => `${pairOf(path)} ${path.address}`;

/**
 * Tests the paths with UDP and ICMP first, which disturb no service. It also uses TCP, because many firewalls drop
 * those protocols, and a fault may affect only TCP.
 */
export async function testWritePaths(
  fleet: Fleet,
  service: Service,
  { paths, toProve }: WritePathQuery,
): Promise<WritePaths> {
  // Test only the first path between each pair of nodes, because the result applies to all ports.
  const routes = [...new Map(paths.toReversed().map((path) => [routeOf(path), path])).values()].reverse();
  // A report also shows how each node resolves its own address, which costs no further script here.
  const own = new Map(routes.map(({ to, address }) => [`${to} ${address}`, { from: to, to, address }]));
  const askers = own.values().filter(({ from }) => routes.some((route) => route.from === from));
  const probed = await testPackets(fleet, service, [...routes, ...askers], paths);
  const tests = routes.map((path, index): PathTest => [path, probed[index]?.fullSize.state ?? "unknown"]);
  const sendSegments = async (ifResult: readonly PacketResult[]): Promise<void> => {
    const due = toProve.filter((path) => ifResult.includes(resultOfRoute(path, tests)));
    const results = await testSegments(fleet, service, due);
    tests.push(...due.map((path, index): PathTest => [path, results[index] ?? "unknown"]));
  };
  // If the plugin declares no ports, its service may not expect test connections. So use TCP only where UDP and ICMP
  // gave no result.
  await sendSegments(service.ports === undefined ? ["unknown"] : ["unknown", "ok"]);
  // Paths that still have no result get a second attempt.
  await sendSegments(["unknown"]);
  return { ...writePathsOf(tests, toProve), packets: probed };
}

function resultOfRoute(path: Path, tests: readonly PathTest[]): PacketResult {
  const results = tests.filter(([tested]) => routeOf(tested) === routeOf(path)).map(([, result]) => result);
  return combinedResult(results);
}

/** Summarizes the results of the tests. A member with several addresses needs only one address that works. */
export function writePathsOf(tests: readonly PathTest[], toProve: readonly Path[]): WritePaths {
  const lossy: BlockedPath[] = [];
  const unproven: Path[] = [];
  for (const [pair, own] of Map.groupBy(tests, ([path]) => pairOf(path))) {
    if (own.some(([path]) => resultOfRoute(path, own) === "ok")) continue;
    const [lost] = own.find(([, result]) => result === "lost") ?? [];
    const needed = toProve.find((path) => pairOf(path) === pair);
    if (lost !== undefined) lossy.push({ ...lost, why: "large packets are lost", onlyLarge: true });
    else if (needed !== undefined) unproven.push(needed);
  }
  return { lossy, unproven };
}
