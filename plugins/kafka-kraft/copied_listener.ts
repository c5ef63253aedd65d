/**
 * A clone, or a copied properties file, has the endpoint of another controller. Kafka records the endpoint that a voter advertises
 * (advertised.ts), so the new voter would count for the majority, but would receive no request for its vote.
 *
 * @module
 */
import { advise, type HostNode, type Member, memberText, type Objection, type Observation } from "quorate";
import { listenersIn } from "./broker/broker.ts";
import { endpoint, endpointOf, type KafkaKraftOptions } from "./options.ts";

/** Refuses the join of such a node. It may take over the endpoint of a dead member that is `leaving`, such as its DNS name. */
export function copiedListener(
  node: HostNode,
  leaving: Member | undefined,
  seen: Observation,
  options: KafkaKraftOptions,
): Objection | undefined {
  const { name } = node;
  const ownEndpoint = endpointOf(node, options);
  const deadId = leaving?.health === "unhealthy" ? leaving.id : undefined;
  const others = seen.members.filter((member) => member.node !== name && member.id !== deadId);
  const copied = ["listeners", "advertised.listeners"].flatMap((key) => {
    const entry = listenersIn(seen.nodes[name]?.settings?.[key]).find((listener) =>
      listener.name === options.listener
    );
    if (entry?.host === undefined) return [];
    const found = endpoint(entry.host, entry.port);
    const owner = others.find(({ peerUrls }) => peerUrls.includes(found));
    return owner === undefined || found === ownEndpoint ? [] : [{ key, found, owner }];
  });
  const [first] = copied;
  return first && {
    rule: "S22",
    evidence: `${options.config} on ${name} has the endpoint of ${memberText(first.owner)}, ${first.found}`,
    unblock: advise({
      set: `${options.listener}://${ownEndpoint}`,
      in: copied.map(({ key }) => key).join(" and "),
      on: name,
    }),
    reason: { kind: "unsupported", what: "listener", node: name },
    preconditions: [{ kind: "hostSetting", node: name }],
  };
}
