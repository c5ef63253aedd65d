/**
 * Decides the settings that a broker shares with its controller (`alsoOfBroker`). Dedicated controllers usually leave them at their
 * defaults, so their values say nothing about how a broker should treat its topics and clients.
 *
 * A stricter `min.insync.replicas` or `allow.everyone.if.no.acl.found` in a broker's file is never overwritten: a new
 * node is refused, and a repaired one keeps the value.
 *
 * @module
 */
import type { GivenSettings, NodeFacts, Settings } from "quorate";
import { isBroker } from "../broker/broker.ts";
import { kafkaKraftSettings as table, namesWith, valueIn } from "./table.ts";

/** For each safeguard of a broker: whether the first value protects more than the second. */
const IS_STRICTER: Readonly<Record<string, (own: string, other: string) => boolean>> = {
  "min.insync.replicas": (own, other) => Number(own) > Number(other),
  "allow.everyone.if.no.acl.found": (own, other) => /false/i.test(own) && /true/i.test(other),
};

/** The safeguards that a broker's file sets more strictly than a peer. Only an operator may weaken them. */
export const stricterNames = (given: GivenSettings, peers: readonly NodeFacts[]): readonly string[] =>
  Object.entries(IS_STRICTER).flatMap(([name, isStricter]) => {
    const own = given[name]?.value;
    return own && peers.some(({ running = {} }) => isStricter(own, valueIn(running, name))) ? [name] : [];
  });

/** Where brokers and dedicated controllers differ: the values on which the peers of the joiner's kind agree. */
export function valuesOfKind(joinsAsBroker: boolean, peers: readonly NodeFacts[]): Settings {
  const alike = peers.filter(({ settings }) => isBroker(settings) === joinsAsBroker);
  const [first] = alike;
  if (first === undefined) return {};
  return Object.fromEntries(
    namesWith("alsoOfBroker").flatMap((name) => {
      const value = valueIn(first.running ?? {}, name);
      const hasIt = ({ running }: NodeFacts): boolean => table.isSame(name, value, running?.[name]?.value);
      return alike.every(hasIt) && !peers.every(hasIt) ? [[name, value]] : [];
    }),
  );
}
