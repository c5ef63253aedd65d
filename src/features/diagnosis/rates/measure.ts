/**
 * Measures all running members over the same interval. It only reads the hosts.
 *
 * So it misses the slow disk of an idle member, a fault that pauses during the interval, and the connections of a
 * container with its own network.
 *
 * @module
 */
import { askOn } from "../../../engine/view/node_checks.ts";
import type { ServiceRun } from "../../../engine/outside.ts";
import type { Rates } from "../../../model/problems/diagnosis.ts";
import type { HostNode } from "../../../model/facts/node.ts";
import { memberOn, type Observation } from "../../../model/facts/observation.ts";
import { placedOn } from "../../../playbook/contract/placement.ts";
import { quote, terse } from "../../../playbook/dsl/render.ts";
import { canonicalIp, isLoopbackAddress } from "../../../playbook/formats/ip_address.ts";
import { inTime } from "../time_limit.ts";
import { compareRates, showsSymptom } from "./compare.ts";
import functions from "./counters.sh" with { type: "text" };
import type { Owners } from "./links.ts";
import { type RateReading, readingOf } from "./reading.ts";

/** The length of a brief measurement. It is long enough to see a stall that is in progress. */
const BRIEF_SECONDS = 0.2;
/** The extra time that a slow host gets to answer, beyond the measured interval. */
const GRACE_MS = 4_000;

export async function measureRates(
  run: ServiceRun,
  seen: Observation,
  seconds: number,
): Promise<ReadonlyMap<string, Rates>> {
  const nodes = measuredNodes(run, seen);
  const readings = await readAll(run, seen, seconds);
  return compareRates(nodes.map(({ name }) => name), readings, ownersOf(nodes, seen), seconds);
}

/**
 * Whether a brief measurement on the hosts shows a symptom. A slow follower passes the health check and causes no
 * election, so only its host reveals it.
 */
export async function hostsShowSymptom(run: ServiceRun, seen: Observation): Promise<boolean> {
  const nodes = measuredNodes(run, seen);
  return nodes.length > 1 && showsSymptom(await readAll(run, seen, BRIEF_SECONDS), ownersOf(nodes, seen));
}

/**
 * The nodes to measure: those whose member may be running, even if the host did not answer or there is no member list.
 * A frozen member is left out, because the node check reports it.
 */
const measuredNodes = ({ target }: ServiceRun, seen: Observation): readonly HostNode[] =>
  target.nodes.filter(({ name }) =>
    seen.nodes[name]?.process !== "no" && !seen.nodes[name]?.activity?.stopped &&
    (memberOn(seen, name) !== undefined ||
      (seen.state !== "held" && target.desired.some((node) => node.name === name)))
  );

/** Maps each IP address to its node. It skips an address that several hosts have, such as that of a container bridge. */
function ownersOf(nodes: readonly HostNode[], seen: Observation): Owners {
  const pairs = nodes.flatMap(({ name, address }) =>
    [address, ...seen.nodes[name]?.addresses?.all ?? []].flatMap((one) => canonicalIp(one) ?? [])
      .filter((ip) => !isLoopbackAddress(ip)).map((ip) => [ip, name] as const)
  );
  return new Map(pairs.filter(([ip, name]) => pairs.every((other) => other[0] !== ip || other[1] === name)));
}

async function readAll(run: ServiceRun, seen: Observation, seconds: number): Promise<readonly RateReading[]> {
  const { service, outside } = run;
  const nodes = measuredNodes(run, seen);
  const limitMs = seconds * 1000 + GRACE_MS;
  const owners = [...ownersOf(nodes, seen)];
  const ports = nodes.flatMap((node) => service.ports?.(node) ?? []).filter(({ use }) => use === "peer");
  const readings = await Promise.all(nodes.map(async (node) => {
    const facts = seen.nodes[node.name];
    const pid = /^\d+(?=@)/.exec(facts?.activity?.run ?? "")?.[0];
    // Skip the node without root access, because the wait states of its threads could not be read.
    if (pid === undefined || facts?.notRoot) return [];
    const { dataDir, logDir = dataDir } = placedOn(service, node);
    const peers = owners.filter(([, owner]) => owner !== node.name).map(([ip]) => ip);
    const script = ratesScript({ pid, logDir, peers, ports: ports.map(({ port }) => port), seconds });
    const asks = await inTime(askOn(outside.fleet, service, node, script, limitMs), limitMs);
    return readingOf(node.name, asks ?? {}) ?? [];
  }));
  return readings.flat();
}

interface Subject {
  readonly pid: string;
  readonly logDir: string;
  /** The IP addresses of the other members. */
  readonly peers: readonly string[];
  /** The ports whose connections are measured. If empty, every connection to a peer counts. */
  readonly ports: readonly number[];
  readonly seconds: number;
}

export function ratesScript({ pid, logDir, peers, ports, seconds }: Subject): string {
  const filter = [
    peers.map((ip) => `dst ${ip.includes(":") ? `[${ip}]` : ip}`),
    [...new Set(ports)].map((port) => `sport = :${port} or dport = :${port}`),
  ].filter((terms) => terms.length > 0).map((terms) => `( ${terms.join(" or ")} )`).join(" and ");
  return `${terse(functions)}export LC_ALL=C
own_pid=${quote(pid)} log_dir=${quote(logDir)} sockets=${quote(peers.length === 0 ? "" : filter)}
centiseconds=${Math.round(seconds * 100)}
rates_read
`;
}
