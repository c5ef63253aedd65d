/**
 * Finds the member whose network loses packets. Both ends of a lossy link retransmit, so links are compared, and not hosts.
 *
 * @module
 */
import { FACTOR } from "./rates.ts";
import { type RateReading, sum } from "./reading.ts";

/** The traffic between two members, in both directions. */
export interface Link {
  readonly ends: readonly string[];
  readonly segments: number;
  readonly resent: number;
}

/** Maps each IP address to the node that has it. */
export type Owners = ReadonlyMap<string, string>;

const LEAST_RESENT = 3;
export const LEAST_SHARE = 0.02;

export function linksOf(
  readings: readonly Pick<RateReading, "node" | "traffic">[],
  owners: Owners,
): readonly Link[] {
  const flows = readings.flatMap(({ node, traffic }) =>
    traffic.flatMap(({ address, segments, resent }) => {
      const peer = owners.get(address) ?? node;
      return peer === node || segments <= 0 ? [] : [{ ends: [node, peer].sort(), segments, resent }];
    })
  );
  return [...Map.groupBy(flows, ({ ends }) => ends.join(" ")).values()].map(totalOf);
}

const totalOf = (links: readonly Link[]): Link => ({
  ends: [...new Set(links.flatMap(({ ends }) => ends))].sort(),
  segments: sum(links.map(({ segments }) => segments)),
  resent: sum(links.map(({ resent }) => resent)),
});

export const isLossy = ({ segments, resent }: Link): boolean =>
  resent >= LEAST_RESENT && resent >= LEAST_SHARE * segments;

export const lossOf = ({ segments, resent }: Link): number => segments === 0 ? 0 : resent / segments;

/** The links of one member, and all other links. */
interface Split {
  readonly node: string;
  readonly own: Link;
  readonly others: Link;
}

export const splitAt = (node: string, links: readonly Link[]): Split => ({
  node,
  own: totalOf(links.filter(({ ends }) => ends.includes(node))),
  others: totalOf(links.filter(({ ends }) => !ends.includes(node))),
});

/**
 * The member whose links account for the packet loss. Followers may talk only to their leader. If a single link is
 * lossy, the follower is chosen, because the leader's other links lower its share of the loss.
 */
export const lossyMember = (links: readonly Link[]): Split | undefined =>
  totalOf(links).ends.map((node) => splitAt(node, links))
    .filter(({ own, others }) => isLossy(own) && lossOf(own) >= FACTOR * lossOf(others))
    .toSorted((one, other) => lossOf(other.own) - lossOf(one.own))[0];
