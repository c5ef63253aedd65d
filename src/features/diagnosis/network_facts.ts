/**
 * The facts of a host's network: addresses, links, routes, neighbours, packet filters and name resolution.
 *
 * @module
 */
import type { Fact, Topic } from "./fact.ts";
import { type Gathered, linesOf, sectionsOf } from "./gather.ts";

const present = (topic: Topic, name: string): Fact => ({ topic, name, value: "" });
const tidy = (line: string): string => line.replaceAll(/[\s\\]+/g, " ").trim();
/** Matches the network interfaces of containers and pods, which differ between healthy hosts. */
const PER_CONTAINER = /\b(veth|cali|lxc|docker|br-|cni|flannel|podman|tunl|kube-)/;

/** How the host resolves and routes the address of a member. */
interface Lookup {
  readonly host: string;
  /** The resolved addresses, separated by commas. Empty if the name did not resolve. */
  readonly addresses: string;
  readonly route: string;
  readonly hasTimedOut: boolean;
}

const DEFAULT_QUEUE = /^qdisc (noqueue|mq|fq_codel|pfifo_fast) /;
/** These parts of a line differ between healthy hosts. */
const QUEUE_DETAILS = / ([\da-f]+:|(refcnt|seed|direct_packets_stat) \d+)(?= |$)/g;
const ROUTE_DETAILS = / (src|metric|expires|pref|proto) \S+/g;
const RULE_DETAILS = /(-m comment --)?comment ("[^"]*"|\S+)|counter( packets \d+ bytes \d+)?|\[\d+:\d+\]/g;
/** Matches the lines of nft and iptables-save that are not filter rules: headings, and policies that accept. */
const NOT_A_RULE = /^#|^\*|COMMIT|^\S*: *(table |chain |\}?$)|policy accept|ACCEPT \[/;

export function networkFacts(gathered: Gathered): readonly Fact[] {
  const { asks, node } = gathered;
  const sections = sectionsOf(asks, "network");
  const section = (name: string): readonly string[] =>
    (sections.get(name) ?? []).map(tidy).filter((line) => !PER_CONTAINER.test(line));
  const lookups = linesOf(asks.names?.out).map(lookupOf);
  const own = lookups.find(({ host, addresses }) => host === node.address && addresses !== "");
  const peers = lookups.filter(({ host }) => host !== node.address && host !== "localhost");
  const queues = section("qdisc").filter((line) => !DEFAULT_QUEUE.test(line));
  const staticNeighbours = section("neigh").filter((line) => line.includes("PERMANENT"));
  const filterRules = linesOf(asks.filters?.out).filter((line) => !NOT_A_RULE.test(line));
  return [
    ...ownAddressFacts(own, section("addr")),
    ...section("link").flatMap(linkFacts),
    ...queues.map((line) => present("link", line.replaceAll(QUEUE_DETAILS, ""))),
    ...section("route").map((line) => present("route", line.replaceAll(ROUTE_DETAILS, ""))),
    ...section("rule").map((line) => present("route", `rule ${line}`)),
    ...staticNeighbours.map((line) => present("route", `neighbour ${line}`)),
    ...peers.filter(({ route }) => route !== "").map(routeFact),
    ...lookups.filter(({ host, addresses }) => host !== addresses).map(nameFact),
    ...section("resolver").map((line) => present("host", `resolver ${line}`)),
    ...filterRules.map((line) => present("filter", tidy(line.replaceAll(RULE_DETAILS, "")))),
  ];
}

function lookupOf(line: string): Lookup {
  const [host = "", found = "", route = "", exitCode] = line.split("|");
  const addresses = found.trim().split(" ").sort().join(", ");
  return { host, addresses, route: tidy(route), hasTimedOut: exitCode === "124" };
}

/** The facts about the host's own addresses. `lines` is the output of `ip -o addr`. */
function ownAddressFacts(own: Lookup | undefined, lines: readonly string[]): readonly Fact[] {
  if (own === undefined || lines.length === 0) return [];
  const places = lines.flatMap((line) => {
    const [, device, address = "", prefix] = /^\d+: (\S+) inet6? ([^/ ]+)\/(\d+)/.exec(line) ?? [];
    return own.addresses.split(", ").includes(address) ? `on ${device} with prefix /${prefix}` : [];
  });
  const value = places.join(", ") || "on no interface";
  return [{ topic: "link", name: "the member's address", value, isOptional: true }];
}

function linkFacts(line: string): readonly Fact[] {
  const [, device, flags = "", mtu = ""] = /^\d+: ([^:@]+)\S* <(\S*)> mtu (\d+)/.exec(line) ?? [];
  if (device === undefined) return [];
  return [
    { topic: "link", name: `MTU of ${device}`, value: mtu, isOptional: true },
    { topic: "link", name: device, value: flags.includes("LOWER_UP") ? "up" : "down", isOptional: true },
  ];
}

function routeFact({ host, route }: Lookup): Fact {
  const [, gateway = "", device] = /(^local|via \S+)? ?(?:\S+ )?(dev \S+)/.exec(route) ?? [];
  const value = device === undefined
    ? `unusable: ${route.replace("RTNETLINK answers: ", "")}`
    : tidy(`${gateway} ${device}`);
  return { topic: "route", name: `to ${host}`, value, isOptional: true };
}

function nameFact({ host, addresses, hasTimedOut }: Lookup): Fact {
  const fact = { topic: "name", name: host, isOptional: true } as const;
  if (addresses !== "") return { ...fact, value: `resolved to ${addresses}` };
  const value = hasTimedOut ? "not resolved within 2 s: the resolver or the host is slow" : "not resolved";
  return { ...fact, value, isAbnormal: true };
}
