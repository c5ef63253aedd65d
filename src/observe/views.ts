/**
 * Decides whose view of the cluster counts (S2, S3).
 *
 * @module
 */
import { hasTrustedList, listsDiffer } from "../model/member_lists.ts";
import type { ServiceView } from "../model/node.ts";
import { formerClusters, type Observation } from "../model/observation.ts";
import { sameIdsOtherData, twoClusters } from "../rules/s03_identity.ts";
import { leaderGroups, twoLeaders } from "../rules/s03_leaders.ts";
import { isRunningCopy } from "../rules/s03_possible_copy.ts";
import { latchedClusters } from "../model/cluster_ids.ts";

type NodeView = readonly [node: string, view: ServiceView];

export interface SortedViews {
  /** The views of this cluster that have a trusted member list. Empty without a quorum. */
  readonly trusted: readonly ServiceView[];
  /** The views of members that serve another cluster, follow another leader, or may be copies. */
  readonly rivals: ReadonlySet<ServiceView>;
  /** All views except those of rivals. */
  readonly accepted: readonly ServiceView[];
  readonly conflicts: Observation["conflicts"];
}

/**
 * The views of all running members. It leaves out a package's default instance (S1), and a cluster that a recovery has
 * replaced (S19).
 */
export function currentViews(facts: Observation["nodes"]): readonly NodeView[] {
  const former = formerClusters(facts);
  return Object.entries(facts).flatMap(([node, { view }]): readonly NodeView[] => {
    if (view === undefined || view.pristine === "yes") return [];
    return former.has(view.identity?.clusterId ?? "") ? [] : [[node, view]];
  });
}

export function sortViews(facts: Observation["nodes"], lastingLeaders: readonly string[]): SortedViews {
  const nodes = Object.values(facts);
  const current = currentViews(facts);
  const copies = nodes.filter(isRunningCopy).flatMap(({ view }) => view ?? []);
  const serving = likeliestFirst(
    current.filter(([, view]) => hasTrustedList(view) && !copies.includes(view)),
    latchedClusters(nodes),
  );
  const clusterId = serving[0]?.[1].identity?.clusterId;

  const idConflicts = [...twoClusters(serving, nodes), ...sameIdsOtherData(serving, nodes)];
  const groups = idConflicts.length > 0 ? [] : leaderGroups(serving, lastingLeaders);
  const listConflicts = groups.length > 0 ? twoLeaders(groups) : listsDiffer(serving);

  const withOtherLeader = groups.slice(1).flatMap((group) => group.nodes);
  const isRival = ([node, view]: NodeView): boolean =>
    view.identity?.clusterId !== clusterId || withOtherLeader.includes(node);
  const rivals = new Set([...serving.filter(isRival).map(([, view]) => view), ...copies]);
  const withoutRivals = (views: readonly NodeView[]): readonly ServiceView[] =>
    views.map(([, view]) => view).filter((view) => !rivals.has(view));
  return {
    trusted: withoutRivals(serving),
    rivals,
    accepted: withoutRivals(current),
    conflicts: [...idConflicts, ...listConflicts],
  };
}

/**
 * Sorts the views so that the cluster with the most latches comes first, whatever the order of the nodes. A member that
 * has started alone on an empty disk may have the same cluster id, and comes after the others.
 */
function likeliestFirst(views: readonly NodeView[], latchedIds: readonly string[]): readonly NodeView[] {
  const latches = (view: ServiceView): number =>
    latchedIds.filter((id) => id === view.identity?.clusterId).length;
  const alone = (view: ServiceView): number => Number(view.alwaysAlone === true);
  return views.toSorted(([, first], [, second]) =>
    latches(second) - latches(first) || alone(first) - alone(second)
  );
}

/** The view with the highest term, and then the highest index. */
export function newestView(views: readonly ServiceView[]): ServiceView | undefined {
  if (views.length === 0) return undefined;
  return views.reduce((newest, view) => isAhead(view, newest) ? view : newest);
}

function isAhead({ term = 0n, index = 0n }: ServiceView, other: ServiceView): boolean {
  const otherTerm = other.term ?? 0n;
  return term === otherTerm ? index > (other.index ?? 0n) : term > otherTerm;
}
