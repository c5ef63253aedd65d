/**
 * Tests the network paths between all members, including members that are down. Only diagnoses and `status` need this.
 *
 * @module
 */
import type { Path } from "../../model/network/network.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type {
  PathCell,
  PathMatrix,
  ProbedPair,
  TestedNetwork,
  TestedPath,
} from "../../model/network/path_matrix.ts";
import { canonicalIp, isLoopbackAddress } from "../../playbook/formats/ip_address.ts";
import type { ServiceRun } from "../outside.ts";
import { withRequiredPorts } from "./closed_ports.ts";
import { atListedAddresses, declaredOrRecordedPaths, isSamePath, resultsOf } from "./network_paths.ts";
import { isSamePair, testPackets } from "./packet_probe.ts";

/**
 * Tests all paths. That takes one round trip if they work, and about two seconds if one does not answer. No test
 * in `tested` is repeated. Undefined if there are fewer than two members.
 */
export async function measurePaths(
  { service, target, outside }: Pick<ServiceRun, "service" | "target" | "outside">,
  seen: Observation,
  tested: TestedNetwork = { ports: [], packets: [] },
): Promise<PathMatrix | undefined> {
  const { ports: known, packets } = tested;
  const ends = endsOf(target, seen);
  if (ends.length < 2) return undefined;
  const paths = atListedAddresses(service, seen, declaredOrRecordedPaths(service, ends));
  const pairs = ends.flatMap(({ node: from }) =>
    ends.map(({ node: to }) => ({
      from: from.name,
      to: to.name,
      address: addressOf(from.name, to.name, paths, known) ?? to.address,
    }))
  );
  const isAsked = ({ from }: Pick<Path, "from">): boolean => seen.nodes[from]?.reached === true;
  const untried = paths.filter((path) => isAsked(path) && !known.some((one) => isSamePath(one, path)));
  const unprobed = pairs.filter((pair) => isAsked(pair) && !packets.some((one) => isSamePair(one, pair)));
  const [probedNow, tried] = await Promise.all([
    testPackets(outside.fleet, service, unprobed, paths),
    untried.length === 0 ? [] : outside.checks
      .paths(service, { paths: untried, joiners: [], listen: false, once: true })
      .then((result) => resultsOf(untried, result)),
  ]);
  const probed = [...packets, ...probedNow].filter((one) => pairs.some((pair) => isSamePair(one, pair)));
  const cells = pairs.map((pair): PathCell => {
    const isOfPair = ({ from, to, address }: ProbedPair | Path): boolean =>
      from === pair.from && to === pair.to && address === pair.address;
    const own = probed.find(isOfPair) ?? { ...pair, fullSize: { state: "unknown" } };
    const expected = expectedAddress(own, probed, seen.nodes[pair.to]?.addresses?.all);
    const ports = paths.filter(isOfPair).map((path) => {
      const { state = "unknown", why } = [...known, ...tried].find((one) => isSamePath(one, path)) ?? {};
      return { port: path.port, use: path.use, state, ...(why !== undefined && { why }) };
    });
    return { ...own, ...(expected !== undefined && { expected }), ports };
  });
  const nodes = ends.map(({ node }) => node.name);
  return { nodes, cells: await withRequiredPorts({ service, target, outside }, seen, cells) };
}

/** The nodes of the members, and the desired nodes that have no member yet. */
const endsOf = (target: ServiceRun["target"], seen: Observation) =>
  target.nodes.flatMap((node) => {
    const member = memberOn(seen, node.name);
    if (member !== undefined) return [{ node, member }];
    return target.desired.some(({ name }) => name === node.name) ? [{ node }] : [];
  });

/** The connections that the members open to each other. */
export const peerPathsOf = ({ service, target }: ServiceRun, seen: Observation): readonly Path[] =>
  atListedAddresses(service, seen, declaredOrRecordedPaths(service, endsOf(target, seen)))
    .filter(({ use }) => use === "peer");

/**
 * The address of `to` to test: the first of its recorded hosts that is known to be reachable, or else its first
 * recorded host.
 */
function addressOf(
  from: string,
  to: string,
  paths: readonly Path[],
  known: readonly TestedPath[],
): string | undefined {
  const used = paths.filter((path) => path.to === to && (path.from === from || from === to));
  const isReached = ({ address }: Path): boolean =>
    known.some((path) => path.to === to && path.address === address && path.state === "open");
  return (used.find(isReached) ?? used[0])?.address;
}

/**
 * The address to which the other nodes resolve a name, if this node resolves it wrongly. `own` are the addresses of the
 * named host. If no node resolves the name to one of them, as behind NAT, the majority decides.
 */
export function expectedAddress(
  { from, to, address, resolved }: ProbedPair,
  all: readonly ProbedPair[],
  own: readonly string[] = [],
): string | undefined {
  if (!resolved || from === to || canonicalIp(address) !== undefined || own.includes(resolved)) {
    return undefined;
  }
  const answers = all.flatMap((pair) =>
    pair.to === to && pair.resolved && !isLoopbackAddress(pair.resolved) ? [pair] : []
  );
  const votes = (ip: string | null | undefined): number =>
    answers.filter((pair) => pair.resolved === ip).length;
  // Behind NAT, only the host itself resolves its name to its own address.
  const correct = answers.find((pair) => pair.from !== to && own.includes(pair.resolved ?? "")) ??
    answers.find((pair) => votes(pair.resolved) > votes(resolved));
  return correct?.resolved ?? undefined;
}
