/**
 * Estimates who the voters are while no member serves, so that no member list is known to be current.
 *  Latches differ if a run ended between a removal and the update of the latches. Nothing shows which latch is the
 * newest, so each gives a possible set of voters, called an electorate. It is safe to assume an electorate that is too
 * small. The only consequence is that members start on their own data, and each member knows from its own log how many
 * votes it needs.
 *
 * @module
 */
import type { HostNode, NodeFacts } from "../../model/facts/node.ts";
import { formerClusters, voters } from "../../model/facts/observation.ts";
import { type Input, isDesired } from "../input.ts";

/** A possible set of voters. */
export interface Electorate {
  readonly nodes: readonly HostNode[];
  /** The number of voters, including those that have no node in the config. */
  readonly size: number;
}

/** The possible electorates, the best supported first: from a running member's list, from the latches, or else from the config. */
export function electorates(input: Input): readonly [Electorate, ...Electorate[]] {
  const { desired } = input.target;
  const [first, ...others] = [...fromMemberList(input), ...fromLatches(input)].filter(({ nodes }) =>
    nodes.length > 0
  );
  return first === undefined ? [{ nodes: desired, size: desired.length }] : [first, ...others];
}

/** The likeliest electorate, and the one that would take its place if no member were running. */
export const likeliestElectorates = (input: Input): readonly Electorate[] => [
  electorates(input)[0],
  ...fromLatches(input).slice(0, 1).filter(({ nodes }) => nodes.length > 0),
];

/** The voters in a running member's own list. That list is outdated if the member was cut off while others were removed. */
function fromMemberList({ target, seen }: Input): readonly Electorate[] {
  const listed = voters(seen);
  const nodes = target.nodes.filter(({ name }) => listed.some(({ node }) => node === name));
  return nodes.length === listed.length ? [{ nodes, size: nodes.length }] : [];
}

function fromLatches(input: Input): readonly Electorate[] {
  const lists = latchedVoterLists(input);
  const everyNamed = lists.flat();
  return [
    everyNamed,
    ...lists,
    everyNamed.filter((node) => !mayHaveLeft(input, node)),
    // Also try without the nodes that have no latch, because an operator may have removed those members before they got
    // one.
    everyNamed.filter((node) => input.seen.nodes[node]?.latch !== "none"),
  ].map((names) => electorateOf(input, names));
}

/**
 * The voter lists in the latches of the nodes that have data. The latches of empty nodes are used only if there are no
 * others.
 */
function latchedVoterLists({ seen }: Input): readonly (readonly string[])[] {
  const former = formerClusters(seen.nodes);
  const listsOn = (nodes: readonly NodeFacts[]) =>
    nodes.flatMap(({ latch }) =>
      typeof latch === "string" || former.has(latch.clusterId) ? [] : [latch.voters]
    );
  const nodes = Object.values(seen.nodes);
  const withData = listsOn(nodes.filter((facts) => !hasNoData(facts)));
  return withData.length > 0 ? withData : listsOn(nodes);
}

function mayHaveLeft(input: Input, node: string): boolean {
  const facts = input.seen.nodes[node];
  // A node with neither latch nor data was removed so that it could join again, or its host was reinstalled.
  if (facts?.latch === "none" && hasNoData(facts)) return true;
  // A removed Ceph monitor has `blank` data: its ids remain, but its data does not.
  return !isDesired(input, node) && facts?.data.state === "blank";
}

function electorateOf({ target, seen }: Input, names: readonly string[]): Electorate {
  // A fenced node without data has been removed (S15, S17), or is about to be.
  const isRemoved = (facts: NodeFacts | undefined): boolean => facts?.fenced === "yes" && hasNoData(facts);
  const remaining = new Set(names.filter((name) => !isRemoved(seen.nodes[name])));
  return { nodes: target.nodes.filter(({ name }) => remaining.has(name)), size: remaining.size };
}

export const hasNoData = ({ data }: NodeFacts): boolean => data.state === "empty" || data.state === "blank";

/**
 * Whether the node may have joined right before the outage. It would have no latch yet, and no other latch would name
 * it.
 */
export const mayHaveJustJoined = (facts: NodeFacts | undefined): boolean =>
  facts?.latch === "none" && facts.fenced === "no";
