/**
 * The plugin's part of the node check, and the questions to members about others (S4).
 *
 * @module
 */
import { type HostNode, quote, type RecordedMember } from "quorate";
import { endpointOf, type KafkaKraftOptions } from "../options.ts";

/** On a node that is meant for a controller, a port in use may be a cluster that the options do not describe (S1). */
export function controllerCheck(options: KafkaKraftOptions, node: HostNode): string {
  const port = options.port.toString(16).toUpperCase().padStart(4, "0");
  const unlessMeant = Object.hasOwn(options.ids, node.name) ? "" : ` || [ ! -e ${quote(options.config)} ]`;
  return `kafka_check ${[endpointOf(node, options), options.config, options.home].map(quote).join(" ")}\n` +
    "ask other-disks 0 kafka_topic_disks settings.out\n" +
    `[ -n "$pid" ]${unlessMeant} || ask port 0 kafka_listens ${port}\n`;
}

/** Eight pauses are 2 s, after which a follower would give up on the leader too (`controller.quorum.fetch.timeout.ms`). */
export const askPeers = (
  options: KafkaKraftOptions,
  members: readonly RecordedMember[],
  from: HostNode,
): string =>
  `ids=$(kafka_ids "$dir") && ask quorum 0 kafka_quorum ${quote(endpointOf(from, options))} "\${ids%% *}" 8 ${
    members.map(({ id }) => quote(id)).join(" ")
  }\n`;
