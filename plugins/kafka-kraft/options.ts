/**
 * The ids and addresses that follow from the `options:` of a service.
 *
 * @module
 */
import type { HostNode, Observation, OptionsOf } from "quorate";
import type { kafkaKraftOptions } from "./options_spec.ts";

export type KafkaKraftOptions = OptionsOf<typeof kafkaKraftOptions>;

/** `HOST:PORT`, with an IPv6 address in brackets. */
export const endpoint = (host: string, port: number): string =>
  `${host.includes(":") ? `[${host}]` : host}:${port}`;

export const endpointOf = (node: HostNode, options: KafkaKraftOptions): string =>
  endpoint(node.address, options.port);

/** The `node.id` with which a node joins; undefined if neither the config nor its properties file has one. */
export const nodeIdFor = (node: string, options: KafkaKraftOptions, seen: Observation): string | undefined =>
  Object.hasOwn(options.ids, node) ? options.ids[node] : seen.nodes[node]?.settings?.["node.id"];

/** A member id is `NODE_ID:DIRECTORY_ID`. The node id stays when a disk is lost, and the directory id does not. */
export const nodeIdIn = (memberId: string): string => memberId.split(":", 1)[0] ?? memberId;
