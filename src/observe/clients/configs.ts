/**
 * Records the service's own client configuration on each host as a client that is never connected. Pure.
 *
 * @module
 */
import { type Client, type ClientRecord, listedAmong, type StartList } from "../../model/network/clients.ts";
import { memberOn, type Observation } from "../../model/facts/observation.ts";
import type { ClientConfigReading } from "../../node/new_client.ts";
import { hostsOfNode, type ObservedTarget } from "../../rules/clients/lists.ts";
import { clientName } from "./connected.ts";
import { canonicalIp } from "../../playbook/formats/ip_address.ts";
import type { HostNode } from "../../model/facts/node.ts";

/** The client configuration of each node that was surveyed. */
export type ConfigReadings = Readonly<Record<string, ClientConfigReading | undefined>>;

export const configOn = ({ clients }: ClientRecord, node: string): Client | undefined =>
  clients.find((client) => client.node === node && client.config !== undefined);

/** Whether the client configuration names only the member on its own host, and that member does not serve. */
export const lacksOwnMember = (seen: Observation, { list, node = "" }: Client): boolean =>
  list.isLocal === true && memberOn(seen, node)?.health !== "healthy";

/** Whether a node's client configuration has not been tested since it last changed, or since the voters did. */
export function isConfigUntested(record: ClientRecord, seen: Observation, node: string): boolean {
  const connections = seen.nodes[node]?.connections;
  if (connections === undefined || connections.isConfigHung) return false;
  if (connections.configChecksum === undefined) return configOn(record, node) !== undefined;
  return connections.configChecksum !== record.testedConfigs?.[node];
}

export function configClients(
  record: ClientRecord,
  { target, seen, wallMs }: ObservedTarget & { readonly wallMs: number },
  readings: ConfigReadings = {},
): readonly Client[] {
  return target.nodes.flatMap((node) => {
    const reading = readings[node.name];
    const client = reading === undefined
      ? configOn(record, node.name)
      : afterReading(record, node, reading, wallMs);
    if (client === undefined) return [];
    // Ignore the configuration on an unreachable host, because nobody can correct it there.
    const isIgnored = seen.nodes[node.name]?.reached !== true || lacksOwnMember(seen, client);
    return { ...client, config: { result: isIgnored ? undefined : client.config?.result, isIgnored } };
  });
}

function afterReading(
  record: ClientRecord,
  node: HostNode,
  reading: ClientConfigReading,
  wallMs: number,
): Client | undefined {
  const { list, setting, mayBeLocal, result } = reading;
  const former = configOn(record, node.name);
  if (list === "absent") return undefined;
  if (list === "unknown") {
    return former &&
      { ...former, config: { result: { connects: "unknown", why: "the file could not be read" } } };
  }
  const unedited = former?.list.hosts.join() === list.hosts.join() ? former : undefined;
  const isLocal = mayBeLocal === true && listsOnly(list, hostsOfNode(node, record.addresses));
  return {
    name: clientName(setting, node.name),
    node: node.name,
    connectedTo: [],
    firstSeenMs: former?.firstSeenMs ?? wallMs,
    sinceMs: wallMs,
    // If the list now names no member, that is a mistake, so keep its earlier length.
    mostListed: listedAmong(list, record.voters).length || (former?.mostListed ?? 0),
    ...unedited,
    list: { ...list, ...isLocal && { isLocal } },
    config: { result: result ?? unedited?.config?.result },
  };
}

/**
 * Whether the list names only these addresses. Host names are not compared, because the list also contains what they
 * resolve to.
 */
const listsOnly = ({ hosts }: StartList, own: readonly string[]): boolean =>
  hosts.some((host) => own.includes(host)) &&
  hosts.every((host) => own.includes(host) || canonicalIp(host) === undefined);

/** The checksums after a check in which the files on `nodes` were tested. A host that was unreachable is tested again. */
export function testedConfigs(
  before: ClientRecord["testedConfigs"],
  seen: Observation,
  nodes: readonly string[] = [],
): ClientRecord["testedConfigs"] {
  const entries = Object.values(seen.nodes).flatMap(({ node, reached, connections }) => {
    const checksum = nodes.includes(node) ? connections?.configChecksum : before?.[node];
    return reached && checksum !== undefined ? [[node, checksum] as const] : [];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
