/**
 * Gives a config a state directory of its own if its nodes show another cluster than the presumed directory belongs to
 * (docs/design/copies.md). The directory gets its owner only when that cluster has served. Until then, each run decides again.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Chosen } from "../../config/config.ts";
import { viewOf } from "../../engine/facts/view.ts";
import { formerClusters, type Observation, originalClusters } from "../../model/observation.ts";
import type { NodeFacts } from "../../model/node.ts";
import { clusterIdsOn } from "../../model/cluster_ids.ts";
import { newClusterDir } from "../../state/cluster_dirs.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { recomposed } from "../recompose.ts";
import { endpointOf, type OwnedState, shareOfHosts, type StateOwner, statesOf } from "./owner.ts";

/** Checks the nodes of a config that lacks the recorded hosts, and returns the run in the directory of their cluster. */
export async function withOwnState(run: Composition, origin: RunIngredients): Promise<Composition> {
  const seen = await viewOf(run).observe(true);
  const state = stateFor(origin, statesOf(origin.root, origin.chosen), seen);
  return state === origin.state ? run : recomposed(run, origin, { state });
}

type Place = Pick<RunIngredients, "root" | "chosen" | "state">;

/** The directory for the cluster in `seen`. `states`: all recorded ones. */
export function stateFor(place: Place, states: readonly OwnedState[], seen: Observation): OwnedState {
  const { chosen, state: presumed } = place;
  // After a disaster all hosts are new, and the memory of the presumed directory must still forbid a bootstrap (S1).
  if (usedNodes(seen).flatMap(clusterIdsOn).length === 0) return presumed;
  const relationOf = ({ owner }: OwnedState): Relation =>
    owner === undefined ? "other" : relationTo(owner, chosen, seen);
  const own = [presumed, ...states].find((state) => relationOf(state) === "same");
  if (own !== undefined) return own;

  const cloned = states.filter((state) => relationOf(state) === "clone").flatMap(({ owner }) =>
    owner?.clusterId ?? []
  );
  const originals = [...originalClusters(seen.nodes), ...cloned];
  if (presumed.owner !== undefined) return newState(place, originals);
  return originals.length === 0 ? presumed : unrecordedState(presumed.dir, originals);
}

/** A directory for a further cluster. `originals`: the clusters of which that is a copy. */
export function newState(
  { root, chosen: { config, service } }: Place,
  originals: readonly string[],
): OwnedState {
  const members = config.nodes.filter(({ name }) => service.members.some((member) => member.name === name));
  return unrecordedState(newClusterDir(root, service.name, members.map(endpointOf).sort().join()), originals);
}

/** The directory `dir` for a cluster that has not been recorded yet. */
export const unrecordedState = (dir: string, originals: readonly string[]): OwnedState => ({
  dir,
  owner: { hosts: [], originals: [...originals] },
  isProven: true,
});

/** `same` includes a successor. `clone`: the same cluster id serves on other machines. */
type Relation = "same" | "other" | "clone";

const usedNodes = ({ nodes }: Observation): readonly NodeFacts[] =>
  Object.values(nodes).filter(({ data }) => data.state !== "pristine");

function relationTo(owner: StateOwner, chosen: Chosen, seen: Observation): Relation {
  const { clusterId = "" } = owner;
  if (originalClusters(seen.nodes).includes(clusterId)) return "other";
  if (formerClusters(seen.nodes).has(clusterId)) return "same";
  if (!usedNodes(seen).flatMap(clusterIdsOn).includes(clusterId)) return "other";
  if (seen.state !== "held" || shareOfHosts(owner, chosen) > 0) return "same";

  const recorded = owner.hosts.flatMap(({ machine }) => machine ?? []);
  const found = usedNodes(seen).flatMap(({ machine }) => [machine?.id, machine?.placeholderId])
    .filter((id) => id !== undefined);
  if (recorded.length > 0 && found.length > 0 && !found.some((id) => recorded.includes(id))) return "clone";
  // Clones may keep their machine ids. With new hosts in the same file, only the way to the members has changed.
  return owner.config === undefined || owner.config === resolve(chosen.config.path) ? "same" : "other";
}
