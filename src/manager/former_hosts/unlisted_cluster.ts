/**
 * Checks the hosts of the recorded cluster if the config has none of them, read-only.
 *
 * @module
 */
import type { Chosen } from "../../config/config.ts";
import { viewOf } from "../../engine/view/view.ts";
import { clusterIdsOn } from "../../model/quorum/cluster_ids.ts";
import { serves } from "../../model/quorum/member_lists.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { formerClusters } from "../../model/facts/observation.ts";
import type { OldHost, UnlistedCluster } from "../../model/history/old_cluster.ts";
import { withoutElectionWait } from "../../node/check.ts";
import { isKnownAbsent } from "../../state/path_exists.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { hasFileOf, type OwnedState } from "../own_state/owner.ts";
import { checkRecordedHost } from "./admission.ts";
import type { KnownHost } from "./record.ts";

/** Undefined if the nodes show that cluster or its successor, as after the hosts got new addresses. */
export async function checkUnlistedCluster(
  run: Composition,
  origin: RunIngredients,
  unlisted: readonly KnownHost[],
): Promise<UnlistedCluster | undefined> {
  const { state, chosen } = origin;
  const clusterId = state.owner?.clusterId;
  const members = unlisted.filter((known) => known.clusterId === clusterId && known.removed === undefined);
  if (clusterId === undefined || members.length === 0) return undefined;
  const [{ nodes }, hosts] = await Promise.all([
    viewOf({ ...run, service: withoutElectionWait(run.service) }).observe(true),
    Promise.all(members.map(async (known): Promise<OldHost> => {
      const facts = await checkRecordedHost(run, origin, known);
      return { ...namesOf(known), state: stateOf(facts), isVoter: true, isRecorded: true };
    })),
  ]);
  const shown = [...Object.values(nodes).flatMap(clusterIdsOn), ...formerClusters(nodes)];
  return shown.includes(clusterId)
    ? undefined
    : { clusterId, hosts, otherConfig: otherConfigOf(state, chosen) };
}

/** The config file that has last managed this cluster, if that is another file, which may still exist. */
export function otherConfigOf(state: OwnedState | undefined, chosen: Chosen): string | undefined {
  const path = state?.owner?.config;
  if (state === undefined || path === undefined) return undefined;
  return hasFileOf(state, chosen) || isKnownAbsent(path) ? undefined : path;
}

export function stateOf({ reached, view, process }: NodeFacts): OldHost["state"] {
  if (serves(view)) return "serves";
  return !reached || process === "no" ? "silent" : "answers";
}

export const namesOf = ({ name, address, host }: KnownHost): Pick<OldHost, "name" | "addresses"> => ({
  name,
  addresses: [...new Set([address, host])],
});
