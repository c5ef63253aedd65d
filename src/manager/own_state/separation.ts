/**
 * Gives a config its own state directory if its nodes show a different cluster than the one that its presumed directory
 * belongs to (docs/design/copies.md). The new directory gets an owner only when its cluster has served. Until then,
 * each run decides again.
 *
 * @module
 */
import type { Chosen } from "../../config/config.ts";
import { viewOf } from "../../engine/view/view.ts";
import { clusterIdsOn } from "../../model/quorum/cluster_ids.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import { formerClusters, type Observation, originalClusters } from "../../model/facts/observation.ts";
import { latchedCopyName, newCopyName } from "../../model/policy/unconfirmed_copy.ts";
import { namedClusterDir } from "../../state/cluster_dirs.ts";
import { isKnownAbsent } from "../../state/path_exists.ts";
import { fileStore } from "../../state/store.ts";
import type { Composition, RunIngredients } from "../compose.ts";
import { type HostLocation, locateRecordedHost } from "../former_hosts/location.ts";
import { hostsRecord } from "../former_hosts/record.ts";
import { recomposed } from "../recompose.ts";
import { dirOfMembers, hasFileOf, type OwnedState, ownerRecord, shareOfHosts, statesOf } from "./owner.ts";
import { serves } from "../../model/quorum/member_lists.ts";
import { checkRecordedHost } from "../former_hosts/admission.ts";
import { unlistedHosts } from "../former_hosts/mod.ts";

/** A recorded directory, and further evidence about its cluster. */
export interface Candidate {
  readonly state: OwnedState;
  /** The clusters that this directory's cluster has replaced. */
  readonly replaced: readonly string[];
  /** Where the directory's recorded hosts are. They are checked only if the nodes show the directory's cluster id. */
  readonly locations: readonly HostLocation[];
}

/** Checks the nodes of a config that lacks the recorded hosts, and returns the run in the directory of their cluster. */
export async function withOwnState(run: Composition, origin: RunIngredients): Promise<Composition> {
  const seen = await viewOf(run).observe(true);
  const { name } = run.service;
  const examine = async (state: OwnedState): Promise<Candidate> => {
    // Ignore an unreadable memory here. The run reports it when it needs the memory.
    const replaced = await fileStore(state.dir, name).readMemory().then(
      ({ former = [] }) => former,
      () => [],
    );
    const known = (hostsRecord(state.dir, name).read().value ?? []).filter(({ clusterId, removed }) =>
      clusterId === state.owner?.clusterId && removed === undefined && shownClusters(seen).includes(clusterId)
    );
    const locations = await Promise.all(known.map((host) => locateRecordedHost(run, origin, seen, host)));
    return { state, replaced, locations };
  };
  const state = await stateBesideOriginal(run, origin, seen) ??
    stateFor(origin, await Promise.all(statesOf(origin.root, origin.chosen).map(examine)), seen);
  return state === origin.state ? run : recomposed(run, origin, { state });
}

/**
 * The directory for a second config whose nodes show no cluster yet, as before a rehearsed restore. Its runs must not
 * report an outage in the alerts, metrics and history of the recorded cluster. Undefined unless that cluster is seen to
 * serve, because otherwise the outage may be real.
 */
async function stateBesideOriginal(
  run: Composition,
  origin: RunIngredients,
  seen: Observation,
): Promise<OwnedState | undefined> {
  const { state, chosen } = origin;
  const clusterId = state.owner?.clusterId;
  if (clusterId === undefined || shownClusters(seen).length > 0 || hasFileOf(state, chosen)) return undefined;
  // If the recorded config is gone, this may be the same config at a new path, with SSH names that do not work yet.
  const isAnyReached = Object.values(seen.nodes).some(({ reached }) => reached);
  if (!isAnyReached && isKnownAbsent(state.owner?.config ?? "")) return undefined;
  const members = unlistedHosts(run).filter((host) =>
    host.clusterId === clusterId && host.removed === undefined
  );
  const serving = await Promise.all(
    members.map(async (known) =>
      serves((await checkRecordedHost(run, origin, known)).view) ? [known.host] : []
    ),
  );
  const hosts = serving.flat();
  if (hosts.length === 0) return undefined;
  const own = unrecordedState(dirOfMembers(origin.root, chosen), nameByDirectory(origin));
  return { ...own, servesElsewhere: { clusterId, hosts } };
}

/** The name for a copy that has none in its latches, such as clones that serve under the original's id. */
const nameByDirectory = ({ root, chosen }: PresumedState): string =>
  newCopyName(dirOfMembers(root, chosen).slice(-8));

/** A config, and the state directory that is presumed for it. */
export type PresumedState = Pick<RunIngredients, "root" | "chosen" | "state">;

/** The directory for the cluster in `seen`. */
export function stateFor(
  place: PresumedState,
  candidates: readonly Candidate[],
  seen: Observation,
): OwnedState {
  const { chosen, state: presumed } = place;
  // If the nodes show no cluster, keep the presumed directory. After a disaster all hosts are new, and its memory must
  // still forbid a bootstrap (S1).
  if (shownClusters(seen).length === 0) return presumed;
  const withRelation = (relation: Relation): readonly OwnedState[] =>
    candidates.filter((one) => relationTo(one, chosen, seen) === relation).map(({ state }) => state);
  const own = withRelation("same");
  if (own.some(({ dir }) => dir === presumed.dir)) return presumed;
  if (own[0] !== undefined) return own[0];

  const copyName = withRelation("clone").length > 0 ? nameByDirectory(place) : latchedCopyName(seen.nodes);
  if (presumed.owner !== undefined) return newState(place, copyName);
  return copyName === undefined ? presumed : unrecordedState(presumed.dir, copyName);
}

/** A new state directory for another cluster with the same service name. `copyName` is set if that cluster is a copy. */
export function newState(
  { root, chosen }: PresumedState,
  copyName: string | undefined,
): OwnedState {
  // A copy's name is also the key of its directory and of its alerts, so that operators see only one id.
  const named = copyName && namedClusterDir(root, chosen.service.name, copyName);
  const isFree = named && ownerRecord(named, chosen.service.name).read().state === "missing";
  return unrecordedState(isFree ? named : dirOfMembers(root, chosen), copyName);
}

/** Describes the state directory `dir` for a cluster that has not been recorded yet. */
export const unrecordedState = (dir: string, copyName: string | undefined): OwnedState => ({
  dir,
  owner: { hosts: [], ...copyName !== undefined && { copyName } },
  isProven: true,
});

/**
 * How the cluster on the nodes relates to a recorded one. `same` includes a successor, and a predecessor that has
 * returned. `clone`: the same cluster id is on other machines.
 */
type Relation = "same" | "other" | "clone";

const usedNodes = ({ nodes }: Observation): readonly NodeFacts[] =>
  Object.values(nodes).filter(({ data }) => data.state !== "pristine");
const shownClusters = (seen: Observation): readonly string[] => usedNodes(seen).flatMap(clusterIdsOn);

function relationTo({ state, replaced, locations }: Candidate, chosen: Chosen, seen: Observation): Relation {
  const { owner } = state;
  if (owner?.clusterId === undefined || originalClusters(seen.nodes).includes(owner.clusterId)) {
    return "other";
  }
  if (formerClusters(seen.nodes).has(owner.clusterId)) return "same";
  const shown = shownClusters(seen);
  // A replaced cluster that has returned keeps this directory, because S19 needs its memory to refuse that cluster.
  if (!shown.includes(owner.clusterId)) return shown.some((id) => replaced.includes(id)) ? "same" : "other";
  if (shareOfHosts(owner, chosen) > 0 || locations.includes("inConfig")) return "same";
  if (locations.includes("elsewhere")) return "clone";

  // No recorded host answers, and there is no quorum. Assuming the same cluster is safe, because stopped members are
  // started only on their own machines (S3).
  if (seen.state !== "held") return "same";
  const machines = usedNodes(seen).flatMap(({ machine }) => [machine?.id, machine?.placeholderId])
    .filter((id) => id !== undefined);
  if (owner.hosts.some(({ machine = "" }) => machines.includes(machine))) {
    // Clones may keep their machine ids. So if the original's config file may still exist, treat a different config
    // as describing clones.
    const hasOtherConfig = owner.config !== undefined && !hasFileOf(state, chosen) &&
      !isKnownAbsent(owner.config);
    return hasOtherConfig ? "clone" : "same";
  }
  // A recorded member on another machine means a clone. If all members are new, another manager has simply replaced the
  // hosts.
  const hasRecordedMember = owner.hosts.some(({ memberId, machine }) =>
    machine !== undefined && seen.members.some(({ id }) => id === memberId)
  );
  return hasRecordedMember && machines.length > 0 ? "clone" : "same";
}
