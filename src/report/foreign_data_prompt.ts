/**
 * What an operator sees before `rebuild` sets another cluster's data aside.
 *
 * @module
 */
import { countersText, foreignDataText } from "../model/facts/foreign_data.ts";
import type { HostNode } from "../model/facts/node.ts";
import { type ForeignData, memberOn, memberText, voters } from "../model/facts/observation.ts";
import { isLoopbackAddress } from "../playbook/formats/ip_address.ts";
import { hang, type Line } from "./lines.ts";

export function foreignDataStatement(found: ForeignData, nodes: readonly HostNode[]): readonly Line[] {
  const { node, facts, without } = found;
  const healthy = voters(without).filter(({ health }) => health === "healthy").map(memberText).sort().join(
    ", ",
  );
  const { dataPath = "the data directory", log } = facts.data.place ?? {};
  const paths = [dataPath, ...log ? [log.dataPath] : []].map((path) => `${path}.quorate-TIME-own_cluster`);
  const counters = countersText(found.clusterPosition);
  return [
    [["bold", `${without.service}: ${foreignDataText(found)}.`]],
    ...hang("  its data      ", contents(found)),
    ...hang("  its clients   ", clients(found, nodes), "yellow"),
    ...hang("  this cluster  ", `${healthy} hold the quorum without ${node}${counters && `; ${counters}`}`),
    ...hang("  kept in       ", `${paths.join(" and ")}, which Quorate never deletes`),
    ...hang("  then          ", `${node} joins this cluster, and gets a copy of its data`),
  ];
}

function contents({ node, facts, position, otherMembers, neverJoined }: ForeignData): string {
  const bytes = facts.view?.database?.bytes;
  return [
    countersText(position) || (neverJoined && "no write"),
    bytes !== undefined && `${Math.ceil(bytes / 1024)} KiB`,
    otherMembers !== undefined &&
    `lists ${otherMembers.length === 0 ? "only " : ""}${[node, ...otherMembers].join(", ")}`,
  ].filter(Boolean).join("; ");
}

/** The members of this cluster connect too, and so does the check, from the node's own address. */
function clients(
  { node, facts: { process, connections }, without }: ForeignData,
  nodes: readonly HostNode[],
): string {
  if (process === "no") return "none, because it is stopped";
  if (connections === undefined) return "unknown: the connections cannot be listed";
  const isOwn = (address: string): boolean => isLoopbackAddress(address) || connections.own.includes(address);
  const programs = connections.outgoing.filter(({ to }) => isOwn(to)).map(({ program }) =>
    `${program} on ${node}`
  );
  const hosts = connections.incoming.filter((address) => !isOwn(address)).toSorted().map((address) => {
    const name = nodes.find((one) => one.address === address)?.name;
    if (name === undefined) return address;
    return `${address} (${name}${memberOn(without, name) === undefined ? "" : ", perhaps only its member"})`;
  });
  const all = [...new Set(programs), ...hosts, ...connections.isTruncated ? ["and more"] : []];
  return all.length === 0 ? "none is connected now" : `connected now: ${all.join(", ")}`;
}
