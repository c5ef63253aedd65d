/**
 * Finds the clients among the connections of all hosts. A managed host reports its client programs by name, so its
 * address is not counted as a client. That also excludes the members' peer connections and Quorate's queries.
 *
 * @module
 */
import { type Client, type ClientRecord, listedAmong } from "../../model/network/clients.ts";
import { memberOn, memberText } from "../../model/facts/observation.ts";
import { isLoopbackAddress } from "../../playbook/formats/ip_address.ts";
import { addressOf, hostsOfNode, type ObservedTarget, remoteHosts } from "../../rules/clients/lists.ts";

export type Sighting = Pick<Client, "name" | "node" | "unit" | "connectedTo"> & {
  readonly usesLoopback?: boolean;
};

export const clientName = (program: string, node: string): string => `${program} on ${node}`;

/**
 * The clients that are connected now. `hasLease`: the managers themselves may be connected, to hold the lease of
 * `lock:`.
 */
export function connectedClients(
  cluster: ObservedTarget,
  record: ClientRecord,
  hasLease: boolean,
): readonly Sighting[] {
  const byName = new Map<string, Sighting>();
  for (const sighting of [...programs(cluster, record), ...otherHosts(cluster, record, hasLease)]) {
    const members = new Set([...byName.get(sighting.name)?.connectedTo ?? [], ...sighting.connectedTo]);
    // Count only connections to a member, because another cluster may use the same port.
    if (members.size > 0) byName.set(sighting.name, { ...sighting, connectedTo: [...members].sort() });
  }
  return [...byName.values()];
}

function programs(cluster: ObservedTarget, { addresses }: ClientRecord): readonly Sighting[] {
  const members = cluster.seen.members.map((member) => addressOf(member, cluster, addresses));
  return Object.values(cluster.seen.nodes).flatMap(({ node, connections }) => {
    const local = memberOn(cluster.seen, node) === undefined ? [] : [node];
    return (connections?.outgoing ?? []).map(({ to, program, isUnit }) => ({
      name: clientName(program, node),
      node,
      unit: isUnit ? program : undefined,
      usesLoopback: isLoopbackAddress(to),
      connectedTo: isLoopbackAddress(to) ? local : listedAmong({ hosts: [to] }, members),
    }));
  });
}

function otherHosts(
  cluster: ObservedTarget,
  { addresses, voters, formerVoters = [] }: ClientRecord,
  hasLease: boolean,
): readonly Sighting[] {
  const { seen, target } = cluster;
  // If a plugin names no ports, a host without a member cannot name its clients.
  const cannotTell = (node: string): boolean => {
    const facts = seen.nodes[node];
    return facts?.process === "no" && facts.connections === undefined;
  };
  const excluded = new Set([
    ...target.nodes.filter(({ name }) => !cannotTell(name)).flatMap((node) => hostsOfNode(node, addresses)),
    ...seen.members.flatMap((member) => addressOf(member, cluster, addresses).hosts),
    // Also exclude the previously recorded voters, because the connections of a dead member outlast its removal.
    ...[...voters, ...formerVoters].flatMap(({ hosts }) => hosts),
    ...hasLease ? Object.values(seen.nodes).flatMap(({ connections }) => connections?.logins ?? []) : [],
  ]);
  return seen.members.flatMap((member) =>
    remoteHosts(seen.nodes[member.node ?? ""]?.connections?.incoming ?? [])
      .filter((address) => !excluded.has(address))
      .map((name) => ({ name, connectedTo: [memberText(member)] }))
  );
}

/** Whether this check would have shown a connection of the client. */
export function wouldBeSeen({ seen }: Pick<ObservedTarget, "seen">, { node }: Sighting): boolean {
  if (node !== undefined) return seen.nodes[node]?.connections !== undefined;
  return seen.members.every((member) =>
    member.health === "unhealthy" || seen.nodes[member.node ?? ""]?.connections?.isTruncated === false
  );
}
