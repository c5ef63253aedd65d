/**
 * The location of a service on one node. Some services name their unit and directories after the node.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Service } from "./plugin.ts";

/** The service with the unit and the directories that it has on this node. Without a node, the service is unchanged. */
export const placedOn = (service: Service, node: HostNode | undefined): Service =>
  node === undefined || service.placeOn === undefined ? service : { ...service, ...service.placeOn(node) };

/** The same for a node that is known by its name. */
export const placedAt = (service: Service, nodes: readonly HostNode[], name: string): Service =>
  placedOn(service, nodes.find((node) => node.name === name));
