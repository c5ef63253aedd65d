/**
 * Compares the clients' address lists with the current members.
 *
 * @module
 */
import type { Client, ClientRecord, ListedMembers, VoterAddress } from "../../model/network/clients.ts";
import { endpointIn, hostAndPort } from "../../model/network/endpoint.ts";
import { endpointsText } from "../../model/network/endpoints.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { type Member, memberOn, memberText, voters } from "../../model/facts/observation.ts";
import { canonicalHost } from "../../node/client_lists.ts";
import { canonicalIp, isLoopbackAddress } from "../../playbook/formats/ip_address.ts";
import type { RuleInput } from "../rule.ts";

export type ObservedTarget = Pick<RuleInput, "target" | "seen">;
type Addresses = ClientRecord["addresses"];

/** Removes the duplicates and the loopback addresses, which other hosts cannot connect to. */
export const remoteHosts = (hosts: readonly string[]): readonly string[] =>
  [...new Set(hosts.filter((host) => !isLoopbackAddress(host)).map(canonicalHost))].sort();

/**
 * The IP addresses that this node was seen to use. They are ignored if the node's configured address has changed since,
 * because they may belong to another machine.
 */
export function seenAddressesOf({ name, address }: HostNode, addresses: Addresses): readonly string[] {
  const known = addresses[name] ?? [];
  return known.includes(canonicalHost(address)) ? known : [];
}

export const hostsOfNode = (node: HostNode, addresses: Addresses): readonly string[] =>
  remoteHosts([node.address, node.host, ...seenAddressesOf(node, addresses)]);

/**
 * The host names and addresses by which clients are assumed to know these members. A name that is used only for SSH is
 * left out, because it may be reassigned to another machine.
 */
export function assumedHosts(
  members: readonly VoterAddress[],
  { nodes }: ObservedTarget["target"],
): readonly string[] {
  const sshNames = nodes.filter(({ host, address }) => host !== address && canonicalIp(host) === undefined)
    .map(({ host }) => canonicalHost(host));
  return remoteHosts(members.flatMap(({ hosts }) => hosts)).filter((host) => !sshNames.includes(host));
}

const addressOfNode = (node: HostNode, addresses: Addresses): VoterAddress => ({
  name: node.name,
  hosts: hostsOfNode(node, addresses),
});

/**
 * The addresses that a desired node will have as a voter. If a voter is already at the node's address, these are all
 * that voter's addresses.
 */
export function desiredAddress(
  node: HostNode,
  { voters, addresses }: Pick<ClientRecord, "voters" | "addresses">,
): VoterAddress {
  const voter = voters.find(({ name, hosts }) =>
    name === node.name && hosts.includes(canonicalHost(node.address))
  );
  return voter ?? addressOfNode(node, addresses);
}

export function addressOf(
  member: Member,
  { target, seen }: ObservedTarget,
  addresses: Addresses,
): VoterAddress {
  const node = target.nodes.find(({ name }) => name === member.node);
  const recorded = [...member.clientUrls, ...member.peerUrls].flatMap((url) => endpointIn(url)?.host ?? []);
  const ofNode = node === undefined ? [] : hostsOfNode(node, addresses);
  const ofMember = remoteHosts(recorded);
  // If the node runs no member and has none of the member's addresses, its name may now refer to a new machine.
  const isElsewhere = seen.nodes[member.node ?? ""]?.process === "no" && ofMember.length > 0 &&
    ofMember.every((host) => canonicalIp(host) !== undefined && !ofNode.includes(host));
  return { name: memberText(member), hosts: isElsewhere ? ofMember : remoteHosts([...ofMember, ...ofNode]) };
}

/**
 * Whether this client still needs a working address list. A client that has disconnected for its own reasons does not.
 * A unit whose list was read does, because it will start again.
 */
export function needsAddress({ connectedTo, isMissing, list, config, running, unit }: Client): boolean {
  if (config !== undefined) return !config.isIgnored && !list.isLocal && list.hosts.length > 0;
  const isRunningUnit = unit !== undefined && running !== undefined;
  return connectedTo.length > 0 || isMissing === true || list.origin === "read" || isRunningUnit;
}

/** Whether a client's list names too few members. One member is enough only if the cluster has no other voter. */
export const isTooShort = ({ members }: ListedMembers, voterCount: number): boolean =>
  members.length < Math.min(2, voterCount);

/**
 * The client addresses of the desired members, on one line. For a node that has not joined yet, the address is modelled
 * on that of an existing member.
 */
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
    const member = memberOn(seen, node.name);
    const hasMoved = member !== undefined && canonicalIp(node.address) !== undefined &&
      !addressOf(member, { target, seen }, {}).hosts.includes(canonicalHost(node.address));
    const recorded = hasMoved ? [] : member?.clientUrls ?? [];
    const clientUrls = recorded.length > 0 ? recorded : model.clientUrls.map((url) => movedTo(node, url));
    return { ...model, name: node.name, node: node.name, clientUrls };
  });
  const written = (format: "mon_host" | "text") =>
    endpointsText(target.service, members, format, (name) => nodeOf(name)?.address);
  return (written("mon_host") ?? written("text"))?.trim().replaceAll("\n", ",");
}
