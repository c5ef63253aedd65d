/**
 * The part of `quorate forget` that concerns the manager's records of hosts.
 *
 * @module
 */
import { resolve } from "node:path";
import { existsSync } from "node:fs";
import type { Composition, RunIngredients } from "../manager/compose.ts";
import { hostsRecord, type KnownHost } from "../manager/former_hosts/record.ts";
import { ownerRecord, statesOf } from "../manager/own_state/owner.ts";

/** The directory that has the record of this cluster's hosts. A failover that was made as a copy has its own directory. */
function dirWithHosts({ root, chosen, state }: RunIngredients, clusterId: string): string {
  if (state.owner?.standsInFor !== clusterId) return state.dir;
  return statesOf(root, chosen).find(({ owner }) => owner?.clusterId === clusterId)?.dir ?? state.dir;
}

/** The recorded hosts of this cluster, if a recovery has replaced it, or a copy has taken its place. */
export function hostsOfReplaced({ origin, service }: Composition, clusterId: string): readonly KnownHost[] {
  const current = origin?.state.owner?.clusterId;
  if (origin === undefined || current === undefined || current === clusterId) return [];
  const known = hostsRecord(dirWithHosts(origin, clusterId), service.name).read().value ?? [];
  return known.filter((host) => host.clusterId === clusterId);
}

/**
 * The path of another config that manages this cluster. Undefined unless that file still exists, and this config has
 * none of the cluster's hosts.
 */
export function configOfCluster({ origin, configPath }: Composition, clusterId: string): string | undefined {
  const { owner, isProven } = origin?.state ?? {};
  if (isProven || owner?.clusterId !== clusterId || owner.config === undefined) return undefined;
  return owner.config !== resolve(configPath) && existsSync(owner.config) ? owner.config : undefined;
}

/** Deletes what this manager has recorded about the hosts of this cluster. Throws the file system's error. */
export async function forgetHosts({ origin, service }: Composition, clusterId: string): Promise<void> {
  if (origin === undefined) return;
  const hosts = hostsRecord(dirWithHosts(origin, clusterId), service.name);
  await hosts.write((hosts.read().value ?? []).filter((host) => host.clusterId !== clusterId));
  const owner = ownerRecord(origin.state.dir, service.name);
  if (owner.read().value?.clusterId === clusterId) await owner.write(undefined);
}
