/**
 * Records which cluster a state directory belongs to, and finds the directory of a config without contacting a host.
 *
 * @module
 */
import { resolve } from "node:path";
import * as v from "valibot";
import type { Chosen, NodeConfig } from "../../config/config.ts";
import { type Observation, type Target, voters } from "../../model/facts/observation.ts";
import { latchedCopyName } from "../../model/policy/unconfirmed_copy.ts";
import { clusterDirs, newClusterDir } from "../../state/cluster_dirs.ts";
import { servicePaths } from "../../state/paths.ts";
import { storedRecord } from "../../state/record.ts";
import { hostsRecord } from "../former_hosts/record.ts";

const hostSchema = v.object({
  name: v.string(),
  /** How SSH reaches the host. Hosts in separate networks may have the same address, but not the same endpoint. */
  endpoint: v.string(),
  address: v.string(),
  machine: v.exactOptional(v.string()),
  memberId: v.exactOptional(v.string()),
  peerUrls: v.array(v.string()),
});
const ownerSchema = v.object({
  /** The absolute path of the config. An owner that is derived from the record of the hosts has none. */
  config: v.exactOptional(v.string()),
  /** The cluster's id. It is missing only before the cluster has served, when the record is not stored yet. */
  clusterId: v.exactOptional(v.string()),
  /** The hosts of the voters. */
  hosts: v.array(hostSchema),
  /** Set if the cluster is a copy. */
  copyName: v.exactOptional(v.string()),
  /** Set while a restore turns the cluster into a copy. The next quorum's latches show whether that has happened. */
  pendingCopyName: v.exactOptional(v.string()),
  /** Set if the cluster is a failover that was made as a copy, and is confirmed: the id of its original. */
  standsInFor: v.exactOptional(v.string()),
});

type StateOwner = Readonly<v.InferOutput<typeof ownerSchema>>;
type OwnerHost = Readonly<v.InferOutput<typeof hostSchema>>;

/** A state directory, and the cluster that it belongs to. */
export interface OwnedState {
  readonly dir: string;
  /** The cluster that the directory belongs to. Undefined if none has been recorded there. */
  readonly owner: StateOwner | undefined;
  /**
   * True if the config has at least half of the recorded hosts. Otherwise only a check of the nodes can show whether
   * the config describes that cluster.
   */
  readonly isProven: boolean;
  /** Set if the config's nodes show no cluster, while a recorded one serves elsewhere. No owner is then recorded. */
  readonly servesElsewhere?: Target["servesElsewhere"];
}

export const ownerRecord = (dir: string, service: string): ReturnType<typeof storedRecord<StateOwner>> =>
  storedRecord<StateOwner>(servicePaths(dir, service).owner, ownerSchema);

/** The name of the copy, if the recorded cluster is a copy or is becoming one. */
export const copyNameOf = (owner: StateOwner | undefined): string | undefined =>
  owner?.pendingCopyName ?? owner?.copyName;

/** A node's SSH endpoint, as `HOST[:PORT][ via JUMP]`. */
export const endpointOf = ({ host, ssh: { port, jump } }: Pick<NodeConfig, "host" | "ssh">): string =>
  `${host}${port === undefined ? "" : `:${port}`}${jump === undefined ? "" : ` via ${jump}`}`;

/** The directory for a further cluster on the config's members, unless it has the name of a copy. */
export function dirOfMembers(root: string, { config, service }: Chosen): string {
  const members = config.nodes.filter(({ name }) => service.members.some((member) => member.name === name));
  return newClusterDir(root, service.name, members.map(endpointOf).sort().join());
}

/** The state directories of all clusters of this service. */
export const statesOf = (root: string, chosen: Chosen): readonly OwnedState[] =>
  clusterDirs(root, chosen.service.name).map((dir) => {
    const owner = ownerRecord(dir, chosen.service.name).read().value ?? ownerByHostsRecord(dir, chosen);
    return { dir, owner, isProven: owner !== undefined && shareOfHosts(owner, chosen) >= 0.5 };
  });

/** Whether the cluster was last applied with this config's file. */
export const hasFileOf = ({ owner }: OwnedState, { config }: Chosen): boolean =>
  owner?.config === resolve(config.path);

/**
 * The state directory whose recorded hosts match this config. If none does, it is the directory that was last used with
 * this config file, or else `root`.
 */
export function findState(root: string, chosen: Chosen): OwnedState {
  const states = statesOf(root, chosen);
  const hasFile = (state: OwnedState): boolean => hasFileOf(state, chosen);
  const share = ({ owner }: OwnedState): number => owner === undefined ? 0 : shareOfHosts(owner, chosen);
  const proven = states.filter(({ isProven }) => isProven).toSorted((one, other) =>
    share(other) - share(one)
  );
  return proven.find(hasFile) ?? proven[0] ?? states.find(hasFile) ?? states[0] ??
    { dir: root, owner: undefined, isProven: false };
}

/** The directory of the cluster that has a host at one of these addresses or SSH endpoints. */
export const stateWithHost = (
  states: readonly OwnedState[],
  addresses: readonly string[],
): OwnedState | undefined =>
  states.find(({ owner }) =>
    owner?.hosts.some(({ address, endpoint }) =>
      [address, endpoint, endpoint.replace(/(:\d+)?( via .*)?$/, "")].some((word) => addresses.includes(word))
    )
  );

/**
 * Removes these hosts from the records of all other clusters, because the cluster in `dir` has them now, and a host has
 * only one member of a service.
 */
export async function releaseHosts(
  root: string,
  chosen: Chosen,
  dir: string,
  endpoints: readonly string[],
): Promise<void> {
  for (const { dir: otherDir, owner } of statesOf(root, chosen)) {
    if (otherDir === dir || owner === undefined) continue;
    const hosts = owner.hosts.filter(({ endpoint }) => !endpoints.includes(endpoint));
    if (hosts.length < owner.hosts.length) {
      await ownerRecord(otherDir, chosen.service.name).write({ ...owner, hosts });
    }
  }
}

/** The fraction of the recorded hosts that is under `nodes:`, from 0 to 1. */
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
      memberId: voter.id,
      peerUrls: [...voter.peerUrls],
    }];
  });
  // Clones that serve under the original's id have no mark on their nodes, so only this record shows them.
  const isSameCluster = (before?.clusterId ?? seen.clusterId) === seen.clusterId;
  const copyName = latchedCopyName(seen.nodes) ?? (isSameCluster ? before?.copyName : undefined);
  return {
    config: resolve(config.path),
    ...seen.clusterId !== undefined && { clusterId: seen.clusterId },
    hosts,
    ...copyName !== undefined && { copyName },
  };
}

/**
 * Derives the owner of a state directory that has no owner file. Its record of the hosts has most of the same facts.
 */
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
    memberId: host.memberId,
    peerUrls: [],
  }));
  return { clusterId, hosts };
}
