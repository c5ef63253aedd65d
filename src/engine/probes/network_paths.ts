/**
 * Chooses the paths that the network check tests (S28).
 *
 * @module
 */
import { endpointIn } from "../../model/network/endpoint.ts";
import type { BlockedPath, Path } from "../../model/network/network.ts";
import type { HostNode, Notice } from "../../model/facts/node.ts";
import { type Member, memberOn, type Observation, voters } from "../../model/facts/observation.ts";
import type { TestedPath } from "../../model/network/path_matrix.ts";
import type { Service } from "../../playbook/contract/plugin.ts";
import type { PathResult } from "./port_probe.ts";

/** A voter, or a node that is about to join. */
interface End {
  readonly node: HostNode;
  readonly member?: Member;
}

/** The paths from each node to each port of the others. */
export const pathsBetween = (
  service: Pick<Service, "ports" | "claims">,
  ends: readonly End[],
): readonly Path[] =>
  ends.flatMap((to) =>
    portsOf(service, to).flatMap((port) =>
      ends.filter((from) => from !== to).map((from): Path => ({
        from: from.node.name,
        to: to.node.name,
        ...port,
      }))
    )
  );

/** Like `pathsBetween`, but takes the ports from the member list if the plugin declares none. */
export const declaredOrRecordedPaths = (
  service: Pick<Service, "ports" | "claims">,
  ends: readonly End[],
): readonly Path[] => pathsBetween(service.ports ? service : { ports: () => [], claims: () => false }, ends);

/** The ports to test on one node. Peers connect to a member's endpoint in the member list, whatever the config says. */
function portsOf(
  service: Pick<Service, "ports" | "claims">,
  { node, member }: End,
): readonly Omit<Path, "from" | "to">[] {
  const own = service.ports?.(node);
  if (own === undefined) return [];
  const recorded = member?.peerUrls.flatMap((url) => endpointIn(url) ?? []) ?? [];
  // A plugin may also accept the node's SSH name as its recorded address.
  const isAtSshName = node.host !== node.address && recorded.some(({ host }) => host === node.host);
  const isOwn = member === undefined || (service.claims(member, node) && !isAtSshName);
  if (isOwn) return own.map(({ port, use }) => ({ address: node.address, port, use }));
  return recorded.flatMap(({ host, ports }) =>
    ports.map((port) => ({
      address: host,
      port,
      use: own.find((one) => one.port === port)?.use ?? "peer",
      configured: node.address,
    }))
  );
}

/**
 * Uses the addresses in a member's own list for a running member that is not in a quorum. It connects to those
 * addresses, which may differ from every other member's list.
 */
export function atListedAddresses(
  service: Pick<Service, "listedAt">,
  seen: Observation,
  paths: readonly Path[],
): readonly Path[] {
  return [...Map.groupBy(paths, ({ from, to }) => `${from} ${to}`).values()].flatMap((ofPair) => {
    const listed = ofPair.slice(0, 1).flatMap((path) => listedPaths(service, seen, path));
    return listed.every((path) => ofPair.some((usual) => isSamePath(usual, path))) ? ofPair : listed;
  });
}

function listedPaths(
  service: Pick<Service, "listedAt">,
  seen: Observation,
  { from, to, address, configured = address }: Path,
): readonly Path[] {
  const source = seen.nodes[from];
  const target = seen.nodes[to];
  if (source?.process !== "yes" || target === undefined || memberOn(seen, from)?.health === "healthy") {
    return [];
  }
  const { identity } = target.data;
  const memberId = memberOn(seen, to)?.id ?? (typeof identity === "object" ? identity.memberId : undefined);
  const list = source.view?.members ?? source.storedMembers;
  const urls = list?.find(({ id }) => id === memberId)?.peerUrls ?? service.listedAt?.(source, target) ?? [];
  return urls.flatMap((url) => endpointIn(url) ?? []).flatMap(({ host, ports }) =>
    ports.map((port): Path => ({ from, to, address: host, port, use: "peer", configured }))
  );
}

export const isSamePath = (first: Path, second: Path): boolean =>
  first.from === second.from && first.to === second.to && first.address === second.address &&
  first.port === second.port;

/** Each path with the result of its test. */
export const resultsOf = (
  paths: readonly Path[],
  { blocked, closed = [], untested }: PathResult,
): readonly TestedPath[] =>
  paths.map((path) => {
    const why = blocked.find((one) => isSamePath(one, path))?.why;
    if (why !== undefined) return { ...path, state: "blocked", why };
    if (closed.some((one) => isSamePath(one, path))) return { ...path, state: "closed" };
    return { ...path, state: untested.includes(path.from) ? "unknown" : "open" };
  });

/** Drops the blocked paths to a member that is reachable at another of its recorded addresses. */
export function withoutAlternatives(
  paths: readonly Path[],
  blocked: readonly BlockedPath[],
): readonly BlockedPath[] {
  const joinsSameNodes = (first: Path, second: Path): boolean =>
    first.from === second.from && first.to === second.to;
  const isOpen = (path: Path): boolean =>
    !blocked.some((failed) => joinsSameNodes(failed, path) && failed.address === path.address);
  return blocked.filter((failed) => !paths.some((other) => joinsSameNodes(failed, other) && isOpen(other)));
}

/**
 * Reports the voters whose endpoint in the member list differs from their node's address, unless `apply` will correct
 * it.
 */
export function wrongEndpoints(
  service: Pick<Service, "claims" | "drift">,
  nodes: readonly HostNode[],
  seen: Observation,
): readonly Notice[] {
  return voters(seen).flatMap((member): readonly Notice[] => {
    const node = nodes.find(({ name }) => name === member.node);
    const facts = seen.nodes[member.node ?? ""];
    if (node === undefined || facts?.reached !== true || seen.state !== "held") return [];
    const urls = member.peerUrls.filter((url) => endpointIn(url) !== undefined);
    if (urls.length === 0 || service.claims(member, node)) return [];
    if (service.drift(facts, node, member, seen).peerUrl !== undefined) return [];
    const text =
      `the member list has ${node.name} at ${urls.join(", ")}, which is not its endpoint in the config ` +
      `(address ${node.address}). The other members connect to the recorded one`;
    return [{ code: "network", certainty: "proven", text }];
  });
}
