/**
 * Compares the rates of the members over one interval.
 *
 * @module
 */
import type { Bottleneck, MeasuredRate, Rates } from "../../../model/problems/diagnosis.ts";
import { rateText } from "../../../report/rates_text.ts";
import {
  isLossy,
  LEAST_SHARE,
  type Link,
  linksOf,
  lossOf,
  lossyMember,
  type Owners,
  splitAt,
} from "./links.ts";
import { FACTOR, type Rate, RATE_LIST, type RateName } from "./rates.ts";
import type { RateReading } from "./reading.ts";

/** The rates of each of `nodes`. A node without a reading has no values, but its peers may have measured its links. */
export function compareRates(
  nodes: readonly string[],
  readings: readonly RateReading[],
  owners: Owners,
  seconds: number,
): ReadonlyMap<string, Rates> {
  const links = linksOf(readings, owners);
  const values = [...RATE_LIST.map(([name, rate]) => measured(name, rate, readings)), resent(nodes, links)];
  return new Map(nodes.map((node) => {
    const own = readings.find((reading) => reading.node === node);
    const bottlenecks = [
      ...own === undefined ? [] : RATE_LIST.flatMap(([name, rate]) => outlier(name, rate, own, readings)),
      ...lossAt(node, links),
    ].toSorted((one, other) => Number(one.isIndirect ?? false) - Number(other.isIndirect ?? false));
    return [node, { seconds, nodes, values, bottlenecks }];
  }));
}

/** Whether a brief reading, or the kernel's counters from before it, justifies a full measurement. */
export function showsSymptom(readings: readonly RateReading[], owners: Owners): boolean {
  const earlier = readings.map((reading) => ({ ...reading, ...reading.earlier }));
  const hasOutlier = (all: readonly RateReading[], rates: typeof RATE_LIST): boolean =>
    all.some((own) => rates.some(([name, rate]) => outlier(name, rate, own, all).length > 0));
  return hasOutlier(readings, RATE_LIST.filter(([, { isIndirect }]) => !isIndirect)) ||
    hasOutlier(earlier, RATE_LIST) ||
    linksOf(readings, owners).some(({ resent }) => resent > 0) ||
    linksOf(earlier, owners).some(isLossy);
}

const valuesOf = (name: RateName, readings: readonly RateReading[]): readonly (readonly [string, number])[] =>
  readings.flatMap(({ node, rates: { [name]: value } }) => value === undefined ? [] : [[node, value]]);

function measured(name: RateName, rate: Rate, readings: readonly RateReading[]): MeasuredRate {
  const { resource, label, unit, floor } = rate;
  const values = valuesOf(name, readings);
  const high = values.filter(([, value]) => value >= floor).map(([node]) => node);
  return { name, resource, label, unit, byNode: Object.fromEntries(values), high };
}

function resent(nodes: readonly string[], links: readonly Link[]): MeasuredRate {
  const splits = nodes.map((node) => splitAt(node, links)).filter(({ own }) => own.segments > 0);
  return {
    name: "retransmitted",
    resource: "network",
    label: "TCP retransmissions",
    unit: "share",
    byNode: Object.fromEntries(splits.map(({ node, own }) => [node, lossOf(own)])),
    high: splits.filter(({ own }) => isLossy(own)).map(({ node }) => node),
  };
}

/**
 * Reports a member whose rate stands out. It compares with the lower median of the peers, so that a second slow member
 * does not hide the first.
 */
function outlier(
  name: RateName,
  rate: Rate,
  own: RateReading,
  all: readonly RateReading[],
): readonly Bottleneck[] {
  const value = own.rates[name];
  const peers = valuesOf(name, all.filter((reading) => reading !== own));
  const usual = peers.map(([, one]) => one).sort((a, b) => a - b)[Math.floor((peers.length - 1) / 2)] ??
    rate.normal;
  if (value === undefined || usual === undefined || value < Math.max(rate.floor, FACTOR * usual)) return [];
  const shown = rateText(value, rate.unit);
  const compared = [...Map.groupBy(peers, ([, one]) => rateText(one, rate.unit))]
    .map(([text, same]) => `${same.map(([node]) => node).join(", ")}: ${text}`).join("; ");
  const beside = peers.length === 0 ? "" : ` (${compared})`;
  const longest = name === "stalled" ? `, once for at least ${rateText(own.longestStallMs, "ms")}` : "";
  return [{
    resource: rate.resource,
    subject: `the ${rate.resource} of ${own.node}`,
    evidence: `${rate.describe?.(shown) ?? `the ${rate.label} was ${shown}`}${beside}${longest}`,
    ...rate.isIndirect && { isIndirect: true },
  }];
}

function lossAt(node: string, links: readonly Link[]): readonly Bottleneck[] {
  const lossy = lossyMember(links);
  if (lossy?.node !== node) return [];
  const { own, others } = splitAt(node, links);
  const affected = links.filter((link) => link.ends.includes(node) && lossOf(link) >= LEAST_SHARE);
  const peers = affected.flatMap(({ ends }) => ends).filter((end) => end !== node);
  const compared = others.segments === 0 ? "" : ` (other links: ${others.resent} of ${others.segments})`;
  return [{
    resource: "network",
    // A single lossy link does not show which of its ends has the fault. If there are no other links, the whole network
    // may be at fault.
    subject: peers.length === 1 || others.segments === 0
      ? `the network between ${node} and ${peers.join(", ")}`
      : `the network of ${node}`,
    evidence:
      `${own.resent} of ${own.segments} TCP segments to and from ${node} were retransmitted${compared}`,
  }];
}
