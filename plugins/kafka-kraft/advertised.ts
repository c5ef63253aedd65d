/**
 * The endpoint that a controller advertises.
 *
 * In a dynamic quorum, each follower replaces its recorded endpoint with the one that it advertises. Without an entry in
 * advertised.listeners, that is the host of its listener. For a wildcard it is the canonical host name, which other hosts may not
 * resolve. Newer releases take the host from controller.quorum.voters while that line exists (KAFKA-20380).
 *
 * @module
 */
import type { HostNode, NodeFacts, Notice } from "quorate";
import { listenersIn, listIn } from "./broker/broker.ts";
import { detailsOf } from "./details.ts";
import { endpoint, endpointOf, type KafkaKraftOptions } from "./options.ts";

type Settings = NodeFacts["settings"];

/**
 * The value of advertised.listeners with which a controller keeps this `HOST:PORT`. Undefined if the
 * controller needs no entry, or already has one.
 */
export function advertisedWith(
  wanted: string,
  settings: Settings,
  { listener }: Pick<KafkaKraftOptions, "listener">,
): string | undefined {
  const { listeners, "advertised.listeners": advertised } = settings ?? {};
  const entryIn = (list: string | undefined) => listenersIn(list).find(({ name }) => name === listener);
  const bound = entryIn(listeners);
  if (bound === undefined || entryIn(advertised)?.host !== undefined) return undefined;
  const isBoundThere = bound.host !== undefined && endpoint(bound.host, bound.port) === wanted;
  if (isBoundThere && entryIn(advertised) === undefined) return undefined;
  // Without the key, a broker advertises its listeners. Kafka rejects 0.0.0.0 there, and treats an empty host the same way.
  const others = listIn(advertised || listeners).filter((one) =>
    !one.toUpperCase().startsWith(`${listener}:`)
  )
    .map((one) => one.replace("://0.0.0.0:", "://:"));
  return [...others, `${listener}://${wanted}`].join();
}

/** The line for the properties file, if one is needed and would take effect. */
export function advertising(
  wanted: string,
  facts: NodeFacts | undefined,
  options: KafkaKraftOptions,
): readonly string[] {
  const value = advertisedWith(wanted, facts?.settings, options);
  return value === undefined || detailsOf(facts).overridesAdvertised ? [] : [`advertised.listeners=${value}`];
}

/**
 * Advice for correcting a `recorded` endpoint that Kafka has derived, and that differs from the node's
 * endpoint.
 */
export function advertisingAdvice(
  node: HostNode,
  recorded: string | undefined,
  settings: Settings,
  options: KafkaKraftOptions,
): readonly Notice[] {
  const own = endpointOf(node, options);
  const value = advertisedWith(own, settings, options);
  if (value === undefined || [undefined, own, endpoint(node.host, options.port)].includes(recorded)) {
    return [];
  }
  const text =
    `Kafka has recorded this voter at ${recorded}, because advertised.listeners has no address for ${options.listener}. ` +
    `To advertise ${own}, set advertised.listeners=${value} in ${options.config}, which needs a restart`;
  return [{ code: "network", certainty: "proven", text, effect: { does: "restarts" } }];
}

/** The endpoint of the controller on `target` in the static voters of `source`. */
export function listedEndpoints(source: NodeFacts, target: NodeFacts): readonly string[] {
  const prefix = `${target.settings?.["node.id"]}@`;
  const voters = listIn(source.settings?.["controller.quorum.voters"]);
  return voters.filter((voter) => voter.startsWith(prefix)).map((voter) => voter.slice(prefix.length));
}
