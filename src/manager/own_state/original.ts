/**
 * Finds the original of a copy in the manager's records, and decides whether the copy is a failover.
 *
 * It is one only if the original was silent when the copy was made, the config file that last managed the original now
 * describes the copy, and that file confirms it. A rehearsal has its own file, or was made while the original served,
 * so it cannot silence production's alerts.
 *
 * After a failover, no run checks the original any more. So the copy's run ends the original's incidents, and reports a
 * quorum on its hosts. It fences nothing: nobody has given those hosts up, and the clients may use either side.
 *
 * @module
 */
import type { AbandonedIncidents } from "../../alerts/abandoned_incidents.ts";
import { latchedOrigin } from "../../model/history/copy_origin.ts";
import { formerClusters, type Observation, originalClusters } from "../../model/facts/observation.ts";
import { clusterKeyIn } from "../../state/paths.ts";
import { fileStore } from "../../state/store.ts";
import type { RunIngredients } from "../compose.ts";
import { dirOfMembers, hasFileOf, type OwnedState, ownerRecord, statesOf } from "./owner.ts";

/** The original of a copy. */
export interface Original {
  /** Its state directory. Undefined if this manager has not recorded it. */
  readonly state: OwnedState | undefined;
  /** When the copy's data was taken from it. Undefined if that is unknown. */
  readonly dataMs: number | undefined;
  /** It was silent when the copy was made, and its config file now describes the copy. */
  readonly isAbandoned: boolean;
}

/** The original of the copy `name`. If a recovery has replaced the original since, the result describes its successor. */
export async function originalOf(
  { root, chosen, state: own }: RunIngredients,
  seen: Observation,
  name: string,
): Promise<Original> {
  const { dataMs, wasSilent = false, originalId } = latchedOrigin(formerClusters(seen.nodes), name) ?? {};
  // Clones that serve without a recovery have the id of their original.
  const id = originalId ?? originalClusters(seen.nodes).at(-1) ?? seen.clusterId ?? "";
  const others = statesOf(root, chosen).filter(({ dir, owner }) => dir !== own.dir && owner !== undefined);
  const hasReplaced = await Promise.all(
    others.map(({ dir }) =>
      fileStore(dir, chosen.service.name).readMemory().then(({ former }) => former?.includes(id), () => false)
    ),
  );
  const state = others.find(({ owner }) => owner?.clusterId === id) ?? others[hasReplaced.indexOf(true)];
  return { state, dataMs, isAbandoned: wasSilent && state !== undefined && hasFileOf(state, chosen) };
}

/** The other directories in which this config may have raised incidents that no run will end. */
export function abandonedIncidents(origin: RunIngredients | undefined): readonly AbandonedIncidents[] {
  if (origin === undefined) return [];
  const { service } = origin.chosen;
  // The run may have written this record only now.
  const own = ownerRecord(origin.state.dir, service.name).read().value;
  if (own === undefined) return [];
  const whyAbandoned = ({ dir, owner }: OwnedState): string | undefined => {
    if (own.copyName === undefined) {
      return owner?.copyName && `the config now describes cluster ${own.clusterId}, and no longer this copy`;
    }
    // Before the restore, the runs of this config found empty hosts.
    if (owner === undefined && dir === dirOfMembers(origin.root, origin.chosen)) {
      return `these hosts now run the copy ${own.copyName}`;
    }
    if (own.standsInFor === undefined || owner?.clusterId !== own.standsInFor) return undefined;
    return `the config now describes the confirmed copy ${own.copyName}, which serves in place of ` +
      `cluster ${own.standsInFor}. The hosts of that cluster were not given up, so they will not be fenced`;
  };
  return statesOf(origin.root, origin.chosen).flatMap((state) => {
    const { dir, owner } = state;
    const why = dir === origin.state.dir ? undefined : whyAbandoned(state);
    const clusterKey = clusterKeyIn(dir, service.name) ?? owner?.copyName;
    return why === undefined ? [] : [{ dir, clusterKey, config: owner?.config, why }];
  });
}
