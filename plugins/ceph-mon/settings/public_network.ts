/**
 * Where a monitor may listen. OSDs and clients may have no route to an address outside `public_network`, and Ceph does not compare
 * an address in the map with that setting.
 *
 * @module
 */
import { advise, type HostNode, type Objection, type Observation, type RecordedMember } from "quorate";
import { type CephMonOptions, hostOf, monitorOn } from "../options.ts";
import { healthyNodes } from "./effective.ts";
import { itemsOf } from "./values.ts";
import { detailsOf, type MonitorDetails } from "../details.ts";

/** `10.0.0.11:3300` or `[fd00::11]:3300`. */
const IP_AND_PORT = /(?:\[[0-9a-f:]+\]|[\d.]{7,}):\d+/gi;

const LOOPBACK_OR_LINK_LOCAL = /^(127\.|::1$|fe80:)/;

/** Returns the canonical spelling of an IP address, or undefined for a host name. */
export function ipOf(text: string): string | undefined {
  if (/^\d+(\.\d+){3}$/.test(text)) return text;
  if (!text.includes(":")) return undefined;
  // The URL parser shortens an IPv6 address to its canonical form, and returns it in brackets.
  const withoutBrackets = text.replaceAll(/[[\]]/g, "");
  return URL.parse(`http://[${withoutBrackets}]`)?.hostname.slice(1, -1);
}

/** The 32 or 128 binary digits of an address. */
function bitsOf(text: string): string | undefined {
  const ip = ipOf(text);
  if (ip === undefined) return undefined;
  if (!ip.includes(":")) {
    return ip.split(".").map((part) => Number(part).toString(2).padStart(8, "0")).join("");
  }
  // In IPv6, `::` stands for as many zeros as are missing.
  const [head = "", tail = ""] = ip.split("::").map((half) =>
    half.split(":").filter((group) => group !== "")
      .map((group) => parseInt(group, 16).toString(2).padStart(16, "0")).join("")
  );
  return head.padEnd(128 - tail.length, "0") + tail;
}

/** The fixed bits of a network such as `10.0.0.0/24`, and the size of its addresses. */
function networkOf(text: string): { readonly prefix: string; readonly size: number } | undefined {
  const [, base = "", length] = /^(.+)\/(\d+)$/.exec(text) ?? [];
  const bits = bitsOf(base);
  return bits === undefined ? undefined : { prefix: bits.slice(0, Number(length)), size: bits.length };
}

const isInside = (address: string, networks: readonly string[]): boolean =>
  networks.map(networkOf).some((network) => {
    const bits = bitsOf(address);
    return network !== undefined && bits?.length === network.size && bits.startsWith(network.prefix);
  });

export const ipsOf = (urls: readonly string[]): readonly string[] =>
  urls.flatMap((url) => ipOf(hostOf(url) ?? "") ?? []);
const addressesIn = (details: MonitorDetails): readonly string[] =>
  itemsOf(details.addresses).flatMap((a) => ipOf(a) ?? []);

/** Whether the host is known not to have any of these addresses, although its monitor has to bind one. */
function cannotBind(addresses: readonly string[], details: MonitorDetails): boolean {
  const own = addressesIn(details);
  return own.length > 0 && details.bindAddress === undefined &&
    // All of 127.0.0.0/8 is local, whatever the interface lists.
    !addresses.some((address) => own.includes(address) || address.startsWith("127."));
}

/** The address that a monitor has in its own map, if its host no longer has it. */
export function staleAddressOf(own: RecordedMember | undefined, details: MonitorDetails): string | undefined {
  const recorded = ipsOf(own?.peerUrls ?? []);
  return cannotBind(recorded, details) ? recorded[0] : undefined;
}

/**
 * Returns the public networks for a node. As in Ceph, the node's own setting comes first, then the config
 * database, and then the files of the members.
 */
function networksFor(node: HostNode, seen: Observation, options: CephMonOptions): readonly string[] {
  const members = healthyNodes(seen).map(detailsOf);
  const stored = [
    `mon.${monitorOn(node, options)}`,
    `mon/host:${node.name}`,
    "mon",
    `global/host:${node.name}`,
    "global",
  ]
    .flatMap((section) => members.flatMap((m) => m.storedNetworks?.[section] ?? []));
  const own = detailsOf(seen.nodes[node.name]).network;
  const lists = own === undefined ? [stored[0], ...members.map((m) => m.network)] : [own];
  return [...new Set(lists.flatMap(itemsOf))].filter((network) => networkOf(network) !== undefined);
}

/** S22: the node's address cannot be written into the monitor map. */
export const badAddress = (
  node: HostNode,
  seen: Observation,
  options: CephMonOptions,
): Objection | undefined => addressIsName(node, seen, options) ?? outsideNetwork(node, seen, options);

/** The monitor map holds only IP addresses, and monmaptool resolves no name. */
function addressIsName(node: HostNode, seen: Observation, options: CephMonOptions): Objection | undefined {
  const all = addressesIn(detailsOf(seen.nodes[node.name]));
  if (ipOf(node.address) !== undefined || all.length === 0) return undefined;
  const inside = all.filter((ip) => isInside(ip, networksFor(node, seen, options)));
  const own = inside.length > 0 ? inside : all.filter((ip) => !LOOPBACK_OR_LINK_LOCAL.test(ip));
  return {
    rule: "S22",
    evidence: `the config has ${node.name} at the name ${node.address}, but a monitor needs an IP address`,
    unblock: advise(
      { set: `the IP address of ${node.name} as \`address:\` under \`nodes:\`` },
      { note: `that host has ${own.join(", ") || "only local addresses"}` },
    ),
    remedies: own.map((value) => ({ do: "set", key: `nodes.${node.name}.address`, value })),
    reason: { kind: "unsupported", what: "addressIsName", node: node.name },
    preconditions: [{ kind: "configured", key: `nodes.${node.name}.address` }],
  };
}

/** S22: the node would get a monitor at a new address outside `public_network`. */
function outsideNetwork(node: HostNode, seen: Observation, options: CephMonOptions): Objection | undefined {
  const address = ipOf(node.address);
  const networks = networksFor(node, seen, options);
  if (address === undefined || networks.length === 0 || isInside(address, networks)) return undefined;
  const details = detailsOf(seen.nodes[node.name]);
  const chosen = ipsOf(details.ownAddress?.match(IP_AND_PORT) ?? []);
  const recorded = ipsOf(seen.members.flatMap((m) => m.peerUrls));
  if (chosen.includes(address) || recorded.includes(address)) return undefined;
  const inside = addressesIn(details).find((own) => isInside(own, networks));
  // If neither a member nor this host is in that network, the setting is outdated: all addresses have changed since.
  const isInUse = seen.state === "held" && recorded.some((other) => isInside(other, networks));
  if (inside === undefined && !isInUse) return undefined;
  const anyway = advise({
    to: `use ${address} anyway`,
    set: `\`public_addr = ${address}\``,
    in: "ceph.conf",
    on: node.name,
  });
  return {
    rule: "S22",
    evidence:
      `the address ${address} of ${node.name} is outside Ceph's public_network ${networks.join(", ")}, ` +
      "so OSDs and clients might be unable to reach a monitor at that address",
    unblock: advise(
      inside === undefined
        ? advise(
          { give: [node.name, "an address in that network"] },
          "and",
          { set: "it as `address:` under `nodes:`" },
        )
        : {
          set: `\`address: ${inside}\` for ${node.name} under \`nodes:\``,
          which: "is its address in that network",
        },
      anyway,
    ),
    remedies: inside === undefined
      ? [{ do: "removeMember", node: node.name, replace: true }]
      : [{ do: "set", key: `nodes.${node.name}.address`, value: inside }],
    reason: { kind: "unsupported", what: "outsidePublicNetwork", node: node.name },
  };
}

/**
 * S22: refuses a join or a recovery that would put an address into the map on which the monitor cannot
 * listen.
 */
export function lacksAddress(node: HostNode, seen: Observation): Objection | undefined {
  const address = ipOf(node.address);
  const details = detailsOf(seen.nodes[node.name]);
  if (address === undefined || !cannotBind([address], details)) return undefined;
  const own = addressesIn(details).filter((ip) => !LOOPBACK_OR_LINK_LOCAL.test(ip));
  return {
    rule: "S22",
    evidence: `the config has ${node.name} at ${address}, but that host has only ${
      own.join(", ") || "local addresses"
    }`,
    unblock: advise({ correct: `\`address:\` of ${node.name} under \`nodes:\`` }, "and", { again: true }),
    remedies: own.map((value) => ({ do: "set", key: `nodes.${node.name}.address`, value })),
    reason: { kind: "unsupported", what: "addressMoved", node: node.name },
    preconditions: [{ kind: "configured", key: `nodes.${node.name}.address` }],
  };
}
