/**
 * Chooses the simulated etcd for the options of a service.
 *
 * @module
 */
import { clientUrl, type EtcdOptions, peerUrl } from "../../../plugins/etcd/options.ts";
import type { Model } from "../model.ts";
import { wantedOf } from "../programs.ts";
import { Etcd } from "./cluster.ts";
import { EtcdInPods } from "./pods.ts";
import { versions } from "./versions.ts";

/** etcd with these options. A file of credentials means that authentication is on. */
export const modelFor = (options: EtcdOptions, on: (node: string) => EtcdOptions): Model => ({
  peerUrl: (node) => peerUrl(node, on(node.name)),
  clientUrl: (node) => clientUrl(node, on(node.name)),
  versions,
  wanted: wantedOf(options.manifest === undefined ? options.archives : undefined),
  members: (world, version) =>
    options.manifest === undefined
      ? new Etcd(world, version, options.ctlEnv !== undefined)
      : new EtcdInPods(world, version, options.ctlEnv !== undefined, options.configureMembers),
});
