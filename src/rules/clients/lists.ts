/**
 * Compares the lists with which clients start with the members.
 *
 * @module
 */
import type { Client, ClientRecord, ListedMembers, VoterAddress } from "../../model/clients.ts";
import { endpointIn, hostAndPort } from "../../model/endpoint.ts";
import { endpointsText } from "../../model/endpoints.ts";
import type { HostNode } from "../../model/node.ts";
import { type Member, memberOn, memberText, voters } from "../../model/observation.ts";
import { canonicalHost } from "../../node/client_units.ts";
import { isLoopbackAddress } from "../../playbook/formats/ip_address.ts";
import type { RuleInput } from "../rule.ts";

export type Cluster = Pick<RuleInput, "target" | "seen">;
type Addresses = ClientRecord["addresses"];

/** The distinct hosts among these that another host can connect to. */
export const remoteHosts = (hosts: readonly string[]): readonly string[] =>
  [...new Set(hosts.filter((host) => !isLoopbackAddress(host)).map(canonicalHost))].sort();

export const hostsOfNode = ({ name, address, host }: HostNode, addresses: Addresses): readonly string[] =>
  remoteHosts([address, host, ...addresses[name] ?? []]);

export function addressOf(member: Member, { target }: Cluster, addresses: Addresses): VoterAddress {
  const node = target.nodes.find(({ name }) => name === member.node);
  const recorded = [...member.clientUrls, ...member.peerUrls].flatMap((url) => endpointIn(url)?.host ?? []);
  return {
    name: memberText(member),
    hosts: remoteHosts([...recorded, ...node === undefined ? [] : hostsOfNode(node, addresses)]),
  };
}

export const voterAddresses = (cluster: Cluster, addresses: Addresses): readonly VoterAddress[] =>
  voters(cluster.seen).map((member) => addressOf(member, cluster, addresses));

/** A client that has left for its own reasons needs no address. A unit whose list was read will start again. */
export const needsAddress = ({ connectedTo, isMissing, list }: Client): boolean =>
  connectedTo.length > 0 || isMissing === true || list.origin === "read";

/** One address is enough only if the cluster has no other. */
export const isTooShort = ({ members }: ListedMembers, voterCount: number): boolean =>
  members.length < Math.min(2, voterCount);

/** The client addresses of the desired members, on one line. A node that has not joined gets the form of a member's address. */
export function desiredEndpoints(
  { target, seen, judge }: Pick<RuleInput, "target" | "seen" | "judge">,
): string | undefined {
  const model = voters(seen).find(({ clientUrls }) => clientUrls.length > 0);
  if (model === undefined) return undefined;
  const nodeOf = (name: string | undefined) => target.nodes.find((node) => node.name === name);
  const portsOn = (node: HostNode | undefined) =>
    (node && judge.ports?.(node))?.map(({ port }) => port) ?? [];
  const movedTo = (node: HostNode, url: string): string => {
    const { host = "", ports: [port = 0] = [] } = endpointIn(url) ?? {};
    const ownPort = portsOn(node)[portsOn(nodeOf(model.node)).indexOf(port)] ?? port;
    return url.replace(hostAndPort(host, port), hostAndPort(node.address, ownPort));
  };
  const members = target.desired.map((node): Member => {
    const recorded = memberOn(seen, node.name)?.clientUrls ?? [];
    const clientUrls = recorded.length > 0 ? recorded : model.clientUrls.map((url) => movedTo(node, url));
    return { ...model, name: node.name, node: node.name, clientUrls };
  });
  const written = (format: "mon_host" | "text") =>
    endpointsText(target.service, members, format, (name) => nodeOf(name)?.address);
  return (written("mon_host") ?? written("text"))?.trim().replaceAll("\n", ",");
}
