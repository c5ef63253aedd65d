/**
 * Binds a run to its own cluster before it begins, and records that cluster afterwards (docs/design/copies.md).
 *
 * @module
 */
import type { Happening } from "../model/runs/event.ts";
import type { Work } from "../features/job.ts";
import { formerClusters, type Observation, originalClusters } from "../model/facts/observation.ts";
import type { Store } from "../model/io/store.ts";
import { servesThisService } from "../classify/no_quorum/ownership.ts";
import { reasonOf } from "../state/state_error.ts";
import type { Composition } from "./compose.ts";
import { recordHosts, withFormerHosts } from "./former_hosts/mod.ts";
import { originalOf } from "./own_state/original.ts";
import { type OwnedState, ownerRecord, releaseHosts, updatedOwner } from "./own_state/owner.ts";
import { clusterKeyIn } from "../state/paths.ts";

/**
 * Moves the run to the state directory of its cluster. If the config has the recorded hosts, the run is returned
 * unchanged. `storesSnapshots` is false for a command that only reads.
 */
export async function inOwnState(run: Composition, storesSnapshots: boolean): Promise<Composition> {
  const { origin, target: { policy: { backup } } } = run;
  if (origin === undefined || origin.state.isProven) return run;
  // Without a record there is no other cluster to separate this one from. But a copy must still be recognized before it
  // writes to a backup target.
  const hasTargets = backup !== false && (backup.dir !== undefined || backup.copyTo !== undefined);
  if (origin.state.owner === undefined && !(storesSnapshots && hasTargets)) return run;
  return await (await import("./own_state/separation.ts")).withOwnState(run, origin);
}

/** Prepares the run as `apply` would, with its own state directory and former hosts, for a command that only reads. */
export const asApplyWould = async (run: Composition): Promise<Composition> =>
  await withFormerHosts(await inOwnState(run, false));

/** The key that keeps the alerts of a further cluster apart from those of the first one with its service name. */
export const alertKeyOf = ({ stateDir = "", target }: Composition): string | undefined =>
  clusterKeyIn(stateDir, target.service) ?? target.recordedCopyName;

/**
 * Wraps `work` so that it records the cluster and its hosts afterwards. A directory without an owner also gets them at the
 * first quorum. `wallMs` must be a time before `withFormerHosts` was called.
 */
export function recordingCluster(work: Work, wallMs: number, warn: (text: string) => void): Work {
  return async (run: Composition, emit: (happening: Happening) => void) => {
    let lastHeld: Observation | undefined;
    const onObserved = (seen: Observation): void => {
      if (seen.state === "held") lastHeld = seen;
      run.outside.onObserved?.(seen);
    };
    // A run may be killed. Without an owner, its memory would then be applied to any cluster with the same id.
    let lacksOwner = run.origin?.state.owner?.clusterId === undefined;
    // The next run gives such a cluster its own directory, so this run's memory of it would only spoil the owner's.
    let isForeign = false;
    const { store } = run.outside;
    const writeMemory: Store["writeMemory"] = (memory) =>
      isForeign ? Promise.resolve() : store.writeMemory(memory);
    const beforeStoring = async (seen: Observation): Promise<void> => {
      if (seen.state !== "held" || run.origin === undefined) return;
      isForeign ||= belongsToAnother(run.origin.state, seen);
      if (!lacksOwner || !servesThisService(run.target, seen)) return;
      lacksOwner = false;
      await recordCluster(run, seen, wallMs, warn);
    };
    const outside = { ...run.outside, store: { ...store, writeMemory }, onObserved, beforeStoring };
    const code = await work({ ...run, outside }, emit);
    if (lastHeld !== undefined) await recordCluster(run, lastHeld, wallMs, warn);
    return code;
  };
}

async function recordCluster(
  run: Composition,
  seen: Observation,
  wallMs: number,
  warn: (text: string) => void,
): Promise<void> {
  const { origin, service: { name } } = run;
  if (origin === undefined) return;
  const { dir } = origin.state;
  try {
    if (hasAppearedMeanwhile(origin.state, seen) || await isReplaced(run, seen)) return;
    await recordOwner(run, seen);
    await recordHosts(run, dir, seen, wallMs);
  } catch (error) {
    warn(`the hosts of ${name} could not be recorded in ${dir}: ${reasonOf(error)}`);
  }
}

/**
 * Whether the directory was chosen before the nodes showed this cluster, as while they were booting. The cluster must not
 * take over another one's records, so the next run decides.
 */
const hasAppearedMeanwhile = (state: OwnedState, seen: Observation): boolean =>
  state.servesElsewhere !== undefined || belongsToAnother(state, seen);

/** Whether the directory was only presumed, and its owner is neither the serving cluster nor one that it has replaced. */
function belongsToAnother({ owner, isProven }: OwnedState, seen: Observation): boolean {
  if (isProven || owner?.clusterId === undefined || owner.clusterId === seen.clusterId) return false;
  return !formerClusters(seen.nodes).has(owner.clusterId) ||
    originalClusters(seen.nodes).includes(owner.clusterId);
}

/**
 * Whether the serving cluster is one that a recovery has replaced (S19). It must not take over the records of its
 * successor.
 */
async function isReplaced(
  { origin, outside }: Composition,
  { clusterId = "" }: Observation,
): Promise<boolean> {
  if (clusterId === origin?.state.owner?.clusterId) return false;
  return (await outside.store.readMemory()).former?.includes(clusterId) === true;
}

async function recordOwner({ origin, service, target }: Composition, seen: Observation): Promise<void> {
  if (origin === undefined || !servesThisService(target, seen)) return;
  const record = ownerRecord(origin.state.dir, service.name);
  const updated = updatedOwner(origin.state.owner, origin.chosen, seen);
  const { confirmedCopy } = target.policy;
  const original = confirmedCopy !== undefined && updated.copyName === confirmedCopy
    ? await originalOf(origin, seen, confirmedCopy)
    : undefined;
  const standsInFor = original?.isAbandoned ? original.state?.owner?.clusterId : undefined;
  const owner = { ...updated, ...standsInFor !== undefined && { standsInFor } };
  if (record.holds(owner)) return;
  await record.write(owner);
  await releaseHosts(
    origin.root,
    origin.chosen,
    origin.state.dir,
    owner.hosts.map(({ endpoint }) => endpoint),
  );
}
