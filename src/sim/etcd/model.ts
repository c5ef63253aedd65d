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
export const modelFor = (options: EtcdOptions): Model => ({
  peerUrl: (n) => peerUrl(n, options),
  clientUrl: (n) => clientUrl(n, options),
  versions,
  wanted: wantedOf(options.manifest === undefined ? options.archives : undefined),
  members: (world, version) =>
    new (options.manifest === undefined ? Etcd : EtcdInPods)(world, version, options.ctlEnv !== undefined),
});
