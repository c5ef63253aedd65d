/**
 * Decides whose view of the cluster counts (S2, S3).
 *
 * @module
 */
import { hasTrustedList, listsDiffer } from "../model/quorum/member_lists.ts";
import type { ServiceView } from "../model/facts/node.ts";
import { formerClusters, type Observation } from "../model/facts/observation.ts";
import { sameIdsOtherData, twoClusters } from "../rules/identity/s03_identity.ts";
import { leaderGroups, twoLeaders } from "../rules/identity/s03_leaders.ts";
import { isRunningCopy } from "../rules/identity/s03_possible_copy.ts";
import { isConfirmed, withLoneJoiners } from "../rules/identity/s03_joiner.ts";
import { type NodeView, sideOrder } from "./sides.ts";

export interface SortedViews {
  /** The views of this cluster that have a trusted member list. Empty without a quorum. */
  readonly trusted: readonly ServiceView[];
  /** The views of members that serve another cluster, follow another leader, may be copies, or have joined unconfirmed. */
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

export function sortViews(
  facts: Observation["nodes"],
  lastingLeaders: readonly string[],
  service: string,
): SortedViews {
  const nodes = Object.values(facts);
  const current = currentViews(facts);
  const copies = nodes.filter(isRunningCopy).flatMap(({ view }) => view ?? []);
  const claimed = current.filter(([, view]) => hasTrustedList(view) && !copies.includes(view));
  const order = sideOrder(claimed, facts);
  const serving = claimed.toSorted(order);

  const idConflicts = [...twoClusters(serving, nodes), ...sameIdsOtherData(serving, nodes, service)];
  const groups = idConflicts.length > 0 ? [] : leaderGroups(serving, facts, lastingLeaders);
  const [first] = serving;
  const withOtherLeader = groups.slice(1).flatMap((group) => group.nodes);
  const otherSides = serving.filter(([node, view]) =>
    view.identity?.clusterId !== first?.[1].identity?.clusterId || withOtherLeader.includes(node)
  );
  // If nothing but the order of the nodes favours one side, neither side is taken for the cluster.
  const isUndecided = first !== undefined && otherSides.some((other) => order(first, other) === 0);
  const listConflicts = groups.length > 0
    ? twoLeaders(groups, facts, isUndecided)
    : listsDiffer(serving, facts);

  const ownSide = isUndecided ? [] : serving.filter((one) => !otherSides.includes(one));
  const trusted = ownSide.filter(([node, view]) => {
    const isJoiner = facts[node]?.join !== undefined;
    return !isJoiner || isConfirmed(view, nodes);
  }).map(([, view]) => view);
  // Beside a quorum, a joiner that it does not confirm is unhealthy. Without one, the joiner's list is still evidence.
  const doubted = trusted.length > 0 || isUndecided ? serving : otherSides;
  const rivals = new Set([
    ...doubted.map(([, view]) => view).filter((view) => !trusted.includes(view)),
    ...copies,
  ]);
  return {
    trusted,
    rivals,
    accepted: current.map(([, view]) => view).filter((view) => !rivals.has(view)),
    conflicts: withLoneJoiners([...idConflicts, ...listConflicts], nodes, service),
  };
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
