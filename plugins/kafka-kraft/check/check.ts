/**
 * The plugin's part of the node check, and the queries with which a member checks other members (S4).
 *
 * @module
 */
import { type HostNode, quote, type RecordedMember } from "quorate";
import { endpointOf, type KafkaKraftOptions } from "../options.ts";
import { settingsRequest } from "../settings/running.ts";
import { sampleCheck } from "../settings/sample.ts";

/** The shell text that checks the controller on this node. read.ts decodes its answers. */
export function controllerCheck(options: KafkaKraftOptions, node: HostNode): string {
  const request = settingsRequest(options);
  const checkArguments = [endpointOf(node, options), options.config, options.home, request].map(quote)
    .join(" ");
  return `kafka_check ${checkArguments}\n` + "ask other-disks 0 kafka_topic_disks settings.out\n" +
    sampleCheck(options) + portCheck(options, node);
}

/**
 * If the unit does not run but its port is in use, the node may have a cluster that the options do not describe (S1).
 * That matters only on a node that is meant for a controller: it has an id in the config, or a properties file.
 */
function portCheck(options: KafkaKraftOptions, node: HostNode): string {
  // /proc/net/tcp shows a port as four upper-case hex digits.
  const hexPort = options.port.toString(16).toUpperCase().padStart(4, "0");
  const isRunning = '[ -n "$pid" ]';
  const lacksFile = `[ ! -e ${quote(options.config)} ]`;
  const skipIf = Object.hasOwn(options.ids, node.name) ? isRunning : `${isRunning} || ${lacksFile}`;
  return `${skipIf} || ask port 0 kafka_listens ${hexPort}\n`;
}

/**
 * The polls take 2 s in all, after which a follower would give up on the leader too
 * (`controller.quorum.fetch.timeout.ms`).
 */
const PEER_POLLS = 8;

/** The shell text with which the node `from` asks its leader whether these members still fetch records. */
export function askPeers(
  options: KafkaKraftOptions,
  members: readonly RecordedMember[],
  from: HostNode,
): string {
  const ownEndpoint = quote(endpointOf(from, options));
  // The first word that `kafka_ids` prints.
  const clusterId = '"${ids%% *}"';
  const memberIds = members.map(({ id }) => quote(id)).join(" ");
  return `ids=$(kafka_ids "$dir") && ask quorum 0 kafka_quorum ${ownEndpoint} ${clusterId} ${PEER_POLLS} ${memberIds}\n`;
}
