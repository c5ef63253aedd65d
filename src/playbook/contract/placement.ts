/**
 * Where a service lies on one node: most have the same unit and directories everywhere, others are called after their
 * node.
 *
 * @module
 */
import type { HostNode } from "../../model/node.ts";
import type { Service } from "./plugin.ts";

/** The same service, with the unit and the directories that it has on this node; on no node in particular: as it is. */
export const placedOn = (service: Service, node: HostNode | undefined): Service =>
  node === undefined || service.placeOn === undefined ? service : { ...service, ...service.placeOn(node) };

/** The same for a node that is known by its name. */
export const placedAt = (service: Service, nodes: readonly HostNode[], name: string): Service =>
  placedOn(service, nodes.find((n) => n.name === name));
