/**
 * Matches a fact of one host with the corresponding fact of another host. Names and values may contain each host's own
 * name or address.
 *
 * @module
 */
import { type Fact, factKey, type HostState } from "./fact.ts";

const OWN_HOST = "<own host>";

export interface IndexedHost extends HostState {
  /** Replaces the host's own names and addresses with a placeholder that is the same on all hosts. */
  neutral(text: string): string;
  readonly byKey: ReadonlyMap<string, Fact>;
  readonly byNeutralKey: ReadonlyMap<string, Fact>;
}

export function indexHost(state: HostState): IndexedHost {
  const longestFirst = state.ownNames.toSorted((a, b) => b.length - a.length);
  const anyName = longestFirst.map((name) => RegExp.escape(name)).join("|");
  const pattern = new RegExp(`(?<![A-Za-z0-9])(${anyName})(?![A-Za-z0-9])`, "g");
  const neutral = (text: string): string => anyName === "" ? text : text.replaceAll(pattern, OWN_HOST);
  return {
    ...state,
    neutral,
    byKey: new Map(state.facts.map((fact) => [factKey(fact), fact])),
    byNeutralKey: new Map(state.facts.map((fact) => [neutralKey(fact, { neutral }), fact])),
  };
}

export const neutralKey = ({ topic, name }: Fact, host: Pick<IndexedHost, "neutral">): string =>
  factKey({ topic, name: host.neutral(name) });

/** A fact on one host; `fact` is undefined if it is not set there. */
export interface Side {
  readonly host: IndexedHost;
  readonly fact: Fact | undefined;
}

/** One fact on the diagnosed host, on its peers, and in its last healthy state. */
export interface Sides {
  /** The fact that is compared: the diagnosed host's own, or a peer's if the host lacks it. */
  readonly about: Fact;
  readonly own: Side;
  readonly peers: readonly Side[];
  readonly before: Side | undefined;
}

/** The fact on `host` that corresponds to a fact of `origin`. Undefined if `host` was not asked for it. */
export function sideOf(host: IndexedHost, fact: Fact, origin: IndexedHost): Side | undefined {
  const counterpart = counterpartOf(host, fact, origin);
  const wasAsked = !fact.isOptional && host.topics.includes(fact.topic);
  return counterpart !== undefined || wasAsked ? { host, fact: counterpart } : undefined;
}

function counterpartOf(host: IndexedHost, fact: Fact, origin: IndexedHost): Fact | undefined {
  const exact = host.byKey.get(factKey(fact));
  // Facts about names and routes refer to a particular host, so they must match exactly.
  if (fact.topic === "name" || fact.topic === "route") return exact;
  const neutral = host.byNeutralKey.get(neutralKey(fact, origin));
  // A path that contains a host's name is that host's own file, so prefer the match that ignores host names.
  return fact.isOptional ? neutral ?? exact : exact ?? neutral;
}

/** Whether two hosts have the same value. Values that differ only in each host's own name or address count as the same. */
export function isSame(left: Side, right: Side): boolean {
  if (left.fact === undefined || right.fact === undefined) return left.fact === right.fact;
  if (left.fact.value === right.fact.value) return true;
  if (left.fact.topic === "name") return false;
  return left.host.neutral(left.fact.value) === right.host.neutral(right.fact.value);
}
