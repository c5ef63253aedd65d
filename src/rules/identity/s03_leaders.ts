/**
 * S3: members that follow different leaders are different clusters until proven otherwise. An equal cluster id proves
 * nothing: it is copied with the data, and a ZooKeeper ensemble that Quorate did not create has none.
 *  One check may also span an election. But a member that has served a linearizable read after an election knows the
 * new leader. So two leaders that stay the same through three checks in a row do not belong to one cluster.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { whichCluster } from "../../model/advice/decision.ts";
import type { ServiceView } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/**
 * How many checks must show the same two leaders. A member may report its leader before it serves the read, so only the
 * third check is certain to reflect an election.
 */
export const LEADER_CHECKS = 3;

type TrustedViews = readonly (readonly [node: string, view: ServiceView])[];

/** The nodes whose members follow one leader in one term. */
interface Following {
  readonly key: string;
  readonly leader: string;
  readonly nodes: readonly string[];
}

/**
 * Groups the members by leader and term, in the order of the views. Empty unless they name different leaders. `keys`: the groups that
 * the earlier checks have found; other groups are ignored.
 */
export function leaderGroups(
  views: TrustedViews,
  facts: Observation["nodes"],
  keys?: readonly string[],
): readonly Following[] {
  const withLeader = views.filter(([, view]) => view.leaderId !== undefined);
  if (withLeader.every(([, view]) => view.leaderId === withLeader[0]?.[1].leaderId)) return [];
  const groups = [...Map.groupBy(withLeader, ([, view]) => `${view.leaderId} ${view.term}`)]
    .filter(([key]) => keys?.includes(key) ?? true)
    .map(([key, followers]) => ({
      key,
      leader: followers[0]?.[1].leaderId ?? "",
      nodes: [...new Set(followers.flatMap(([node, view]) => [node, ...quorumNodes(view, facts)]))],
    }));
  return groups.some(({ leader }) => leader !== groups[0]?.leader) ? groups : [];
}

/** The nodes whose members are in the quorum of this view, for a service in which one member reads for all. */
export const quorumNodes = (
  { inQuorum = [], leaderId }: ServiceView,
  facts: Observation["nodes"],
): readonly string[] =>
  Object.values(facts).filter(({ view }) =>
    view?.leaderId === leaderId && inQuorum.includes(view?.identity?.memberId ?? "")
  ).map(({ node }) => node);

/** The refusal for groups that stayed the same through all checks. Unless it `isUndecided`, the evidence favours the first. */
export function twoLeaders(
  groups: readonly Following[],
  facts: Observation["nodes"],
  isUndecided = false,
): readonly Refusal[] {
  const [likeliest, ...others] = groups;
  if (likeliest === undefined) return [];
  const described = groups.map(({ leader, nodes }) => `member ${leader} leads ${nodes.join(", ")}`);
  const doubted = (isUndecided ? groups : others).flatMap(({ nodes }) => nodes);
  const factsOf = ({ nodes }: Following) => nodes.flatMap((node) => facts[node] ?? []);
  const decision = whichCluster(factsOf(likeliest), others.flatMap(factsOf));
  return [{
    rule: "S3",
    evidence: `two clusters serve at once, each with its own leader and data: ${described.join("; ")}`,
    ...decision,
    unblock: advise(
      decision.unblock,
      { doNot: ["give", "these members the same list while they have different data"] },
    ),
    reason: { kind: "twoLeaders", nodes: doubted },
  }];
}
