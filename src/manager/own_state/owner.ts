/**
 * Records which cluster a state directory belongs to, and finds the directory of a config without contacting a host.
 *
 * @module
 */
import { resolve } from "node:path";
import * as v from "valibot";
import type { Chosen, NodeConfig } from "../../config/config.ts";
import { type Observation, originalClusters, voters } from "../../model/observation.ts";
import { clusterDirs } from "../../state/cluster_dirs.ts";
import { servicePaths } from "../../state/paths.ts";
import { storedRecord } from "../../state/record.ts";
import { hostsRecord } from "../former_hosts/record.ts";

const hostSchema = v.object({
  name: v.string(),
  /** How SSH reaches it. Hosts in separate networks may have the same address, but not the same endpoint. */
  endpoint: v.string(),
  address: v.string(),
  machine: v.exactOptional(v.string()),
  peerUrls: v.array(v.string()),
});
const ownerSchema = v.object({
  /** The absolute path of the config. The record of 0.6.0 has none. */
  config: v.exactOptional(v.string()),
  /** Left out only in memory, until the cluster has served. */
  clusterId: v.exactOptional(v.string()),
  /** The voters. */
  hosts: v.array(hostSchema),
  /** The clusters of which this one is a copy. */
  originals: v.array(v.string()),
});

export type StateOwner = Readonly<v.InferOutput<typeof ownerSchema>>;
type OwnerHost = Readonly<v.InferOutput<typeof hostSchema>>;

/** A state directory, and the cluster that it belongs to. */
export interface OwnedState {
  readonly dir: string;
  /** Undefined: no cluster has been recorded there. */
  readonly owner: StateOwner | undefined;
  /** The config has at least half of the recorded hosts. Otherwise only a check of the nodes shows whether it is that cluster's. */
  readonly isProven: boolean;
}

export const ownerRecord = (dir: string, service: string): ReturnType<typeof storedRecord<StateOwner>> =>
  storedRecord<StateOwner>(servicePaths(dir, service).owner, ownerSchema);

/** `HOST[:PORT][ via JUMP]`. */
export const endpointOf = ({ host, ssh: { port, jump } }: Pick<NodeConfig, "host" | "ssh">): string =>
  `${host}${port === undefined ? "" : `:${port}`}${jump === undefined ? "" : ` via ${jump}`}`;

/** The state directories of all clusters of this service. */
export const statesOf = (root: string, chosen: Chosen): readonly OwnedState[] =>
  clusterDirs(root, chosen.service.name).map((dir) => {
    const owner = ownerRecord(dir, chosen.service.name).read().value ?? ownerByHostsRecord(dir, chosen);
    return { dir, owner, isProven: owner !== undefined && shareOfHosts(owner, chosen) >= 0.5 };
  });

/** The directory that has this config's hosts. If none has, the one that had its file, or else `root`. */
export function findState(root: string, chosen: Chosen): OwnedState {
  const states = statesOf(root, chosen);
  const hasFile = ({ owner }: OwnedState): boolean => owner?.config === resolve(chosen.config.path);
  const share = ({ owner }: OwnedState): number => owner === undefined ? 0 : shareOfHosts(owner, chosen);
  const proven = states.filter(({ isProven }) => isProven).toSorted((one, other) =>
    share(other) - share(one)
  );
  return proven.find(hasFile) ?? proven[0] ?? states.find(hasFile) ?? states[0] ??
    { dir: root, owner: undefined, isProven: false };
}

/** The part of the recorded hosts that is under `nodes:`, from 0 to 1. */
export function shareOfHosts({ hosts }: StateOwner, { config }: Chosen): number {
  const endpoints = new Set(config.nodes.map(endpointOf));
  return hosts.filter(({ endpoint }) => endpoints.has(endpoint)).length / Math.max(1, hosts.length);
}

/** The record after a check that has found the quorum. A voter whose own node was not seen keeps its entry. */
export function updatedOwner(
  before: StateOwner | undefined,
  { config }: Chosen,
  seen: Observation,
): StateOwner {
  const hosts = voters(seen).flatMap((voter): readonly OwnerHost[] => {
    const node = config.nodes.find(({ name }) => name === voter.node);
    const facts = seen.nodes[voter.node ?? ""];
    const earlier = before?.hosts.find(({ peerUrls }) =>
      peerUrls.some((url) => voter.peerUrls.includes(url))
    );
    if (node === undefined || facts?.possibleCopy !== undefined) {
      return earlier === undefined ? [] : [earlier];
    }
    const machine = facts?.reached ? facts.machine?.id : earlier?.machine;
    const { name, address } = node;
    return [{
      name,
      endpoint: endpointOf(node),
      address,
      ...machine !== undefined && { machine },
      peerUrls: [...voter.peerUrls],
    }];
  });
  // Clones that serve under the original's id have no mark on their nodes, so only this record shows them.
  const isClone = seen.clusterId !== undefined && before?.originals.includes(seen.clusterId) === true;
  return {
    config: resolve(config.path),
    ...seen.clusterId !== undefined && { clusterId: seen.clusterId },
    hosts,
    originals: [...new Set([...originalClusters(seen.nodes), ...isClone ? [seen.clusterId ?? ""] : []])],
  };
}

/** 0.6.0 has written no owner, but its record of the hosts has most of the same facts. */
function ownerByHostsRecord(dir: string, { config, service }: Chosen): StateOwner | undefined {
  const known = hostsRecord(dir, service.name).read().value ?? [];
  // The hosts of the serving cluster come first.
  const clusterId = known[0]?.clusterId;
  if (clusterId === undefined) return undefined;
  const hosts = known.filter((host) => host.clusterId === clusterId && host.removed === undefined).map((
    host,
  ) => ({
    name: host.name,
    endpoint: endpointOf({ host: host.host, ssh: { ...config.ssh, ...host.ssh } }),
    address: host.address,
    machine: host.machine,
    peerUrls: [],
  }));
  return { clusterId, hosts, originals: [] };
}
