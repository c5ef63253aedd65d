/**
 * Chooses the state directory of a new cluster, and records there which cluster and hosts it replaces.
 *
 * @module
 */
import type { Lineage } from "../../model/history/old_cluster.ts";
import { fileStore } from "../../state/store.ts";
import { endpointOf, type OwnedState, ownerRecord, releaseHosts } from "../own_state/owner.ts";
import { newState, unrecordedState } from "../own_state/separation.ts";
import type { RecoveryAttempt } from "./ancestry.ts";
import { type FoundCluster, snapshotHosts } from "./old_cluster.ts";
import { hostsRecord } from "./record.ts";

/**
 * A cluster that gets another cluster's data is a copy from the start of that restore. Without `copyName`, this drops the
 * name that an abandoned restore has left.
 */
export function withPendingCopyName(state: OwnedState, copyName: string | undefined): OwnedState {
  if (state.owner === undefined) return state;
  const { pendingCopyName: _earlier, ...owner } = state.owner;
  return { ...state, owner: { ...owner, ...copyName !== undefined && { pendingCopyName: copyName } } };
}

/** A successor keeps the state directory of the old cluster, and a copy gets one of its own. */
export async function stateFor(
  { run, origin }: RecoveryAttempt,
  old: FoundCluster,
  { kind, copyName }: Lineage,
): Promise<OwnedState> {
  if (kind === "successor" && old.state !== undefined) return withPendingCopyName(old.state, copyName);
  if (origin.state.owner !== undefined) return newState(origin, copyName);
  // A state directory may have a memory, but no record of its owner. It is assumed to be the old cluster's.
  const isOriginals = kind === "copy" &&
    await run.outside.store.readMemory().then(({ clusterId }) => clusterId !== undefined, () => true);
  return isOriginals ? newState(origin, copyName) : unrecordedState(origin.state.dir, copyName);
}

/** Stores which hosts may be fenced. The permission takes effect only when a latch names their cluster as replaced. */
export async function recordSuccession(
  attempt: RecoveryAttempt,
  old: FoundCluster,
  lineage: Lineage,
): Promise<void> {
  const { run: { service, target }, origin: { root, chosen } } = attempt;
  const { state } = old;
  if (lineage.kind === "copy" || state === undefined) return;

  const record = hostsRecord(state.dir, service.name);
  const permitted = [
    ...lineage.givenUp.flatMap(({ addresses }) => addresses),
    ...target.nodes.map(({ address }) => address),
  ];
  const hosts = (record.read().value ?? []).map((host) =>
    host.clusterId === old.clusterId ? { ...host, givenUp: permitted.includes(host.address) } : host
  );
  await record.write(hosts);
  await recordReplacement(attempt, old, lineage.isCopyOfOther ? [] : snapshotHosts(attempt.snapshot));

  const { owner } = withPendingCopyName(state, lineage.copyName);
  const hadPendingName = state.owner?.pendingCopyName !== undefined;
  if ((lineage.isCopyOfOther || hadPendingName) && owner !== undefined) {
    await ownerRecord(state.dir, service.name).write(owner);
  }
  const members = chosen.config.nodes.filter(({ name }) => target.desired.some((node) => node.name === name));
  await releaseHosts(root, chosen, state.dir, members.map(endpointOf));
}

async function recordReplacement(
  { run }: RecoveryAttempt,
  { state, clusterId }: FoundCluster,
  hosts: readonly string[],
): Promise<void> {
  const oldId = state?.owner?.clusterId;
  if (state === undefined || oldId === undefined) return;
  const store = fileStore(state.dir, run.service.name);
  const memory = await store.readMemory();
  // If the nodes show another cluster, an unfinished recovery has started it, and it may have served since.
  const isRepeated = clusterId !== oldId && memory.replacement?.oldId === oldId;
  const atMs = isRepeated ? memory.replacement.atMs : run.outside.clock.wall();
  await store.writeMemory({
    ...memory,
    replacement: { oldId, atMs, ...hosts.length > 0 && { snapshotHosts: hosts } },
  });
}
