/**
 * S2: a member list is trusted only if the same endpoint served a linearizable read right before, because a majority then
 * confirmed that it is not partitioned. etcd before 3.5 lists members from local state, so the read has to come first.
 * Lists that differ mean that a membership change is in progress.
 *
 * Source: etcd "Why learner" and PR 11639 (linearizable MemberList, 3.5); Ongaro's thesis, section 6.4.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import { advise } from "../advice/advise.ts";
import { oneAtATime } from "../advice/manual_work.ts";
import type { NodeFacts, ServiceView } from "../facts/node.ts";
import { dataAside } from "../advice/procedures.ts";
import type { Refusal } from "../problems/refusal.ts";

/**
 * Whether the member has just served a linearizable read. The unused default instance that a package installs does not
 * count.
 */
export const serves = (view: ServiceView | undefined): boolean =>
  view?.linearizable === "yes" && view.pristine !== "yes";

/** Whether the member list in this view can be trusted. */
export const hasTrustedList = (view: ServiceView): boolean =>
  view.linearizable === "yes" && view.identity !== undefined && view.members !== undefined &&
  view.members.some((member) => member.id === view.identity?.memberId);

type TrustedViews = readonly (readonly [string, ServiceView])[];

/** Equal for two views that have the same members, with the same roles and addresses. */
export const listKey = (view: ServiceView): string =>
  (view.members ?? []).map((member) => `${member.id} ${member.role} ${[...member.peerUrls].sort().join(",")}`)
    .sort().join("\n");

/**
 * A key for the leader that this view follows: its id, term and peer URLs. The id alone is ambiguous, because every
 * ZooKeeper ensemble has a server 1.
 */
function leaderOf({ leaderId, term, members }: ServiceView): string | undefined {
  const urls = members?.find(({ id }) => id === leaderId)?.peerUrls;
  return urls && `${leaderId} ${term} ${urls.toSorted()}`;
}

/**
 * The advice for member lists that keep differing. A member that is given the list of another cluster would join that
 * cluster with its own data. So the advice is to make the lists equal only if all members are seen to follow one
 * leader.
 */
export function toEqualLists(
  views: TrustedViews,
  facts: Readonly<Record<string, NodeFacts>>,
): { readonly advice: AdviceText; readonly strangers: readonly string[] } {
  const [largestGroup = [], ...others] = [...Map.groupBy(views, ([, view]) => listKey(view)).values()]
    .sort((a, b) => b.length - a.length);
  const leaders = largestGroup.flatMap(([, view]) => leaderOf(view) ?? []);
  const own = largestGroup.map(([node]) => node).join(", ");
  const differing = others.flat();
  const strangers = differing.filter(([, view]) => !leaders.includes(leaderOf(view) ?? "")).map(([node]) =>
    node
  );
  const restart = advise(
    { give: ["all members", "the same list, that of the leader, with the same spelling of each address"] },
    { restart: oneAtATime() },
  );
  if (strangers.length === 0) {
    return { strangers, advice: advise({ note: "all members follow the same leader" }, ":", restart) };
  }

  const names = strangers.join(", ");
  const writer = largestGroup[0]?.[0];
  const advice = advise(
    { note: `the members on ${names} may belong to another cluster than ${own}` },
    {
      check:
        `whether a new value that you write through ${writer} can be read through ${names}, before you change any list`,
    },
    { if: "the value arrives", do: restart },
    {
      if: `it does not, and ${own} should have your data`,
      do: dataAside(strangers.flatMap((node) => facts[node] ?? [])),
    },
  );
  return { strangers, advice };
}

/** Refuses if two trusted member lists differ. */
export function listsDiffer(
  views: TrustedViews,
  facts: Readonly<Record<string, NodeFacts>>,
): readonly Refusal[] {
  const [first, ...rest] = views;
  const firstKey = first === undefined || rest.length === 0 ? "" : listKey(first[1]);
  const other = rest.find(([, view]) => listKey(view) !== firstKey);
  if (first === undefined || other === undefined) return [];
  return [{
    rule: "S2",
    evidence: `${first[0]} and ${other[0]} report different member lists`,
    unblock: advise(
      { if: "somebody is changing the members", wait: "for the next run" },
      "otherwise",
      toEqualLists(views, facts).advice,
    ),
    reason: { kind: "listsDiffer", nodes: [first[0], other[0]] },
    effect: { does: "restarts", byHand: true },
  }];
}
