/**
 * S2: a member list is trusted only if the same endpoint served a linearizable read right before, because a majority then
 * confirmed that it is not partitioned. etcd before 3.5 lists members from local state, so the read has to come first.
 * Lists that differ mean that a membership change is in progress.
 *
 * Source: etcd "Why learner" and PR 11639 (linearizable MemberList, 3.5); Ongaro's thesis, section 6.4.
 *
 * @module
 */
import { movingDataAside, oneAtATime } from "./manual_work.ts";
import type { ServiceView } from "./node.ts";
import type { Refusal } from "./refusal.ts";

/** A majority has just taken part in what this member was asked; a package's pristine default asks nobody. */
export const serves = (v: ServiceView | undefined): boolean =>
  v?.linearizable === "yes" && v.pristine !== "yes";

/** This view's member list may be taken for the truth. */
export const truthful = (v: ServiceView): boolean =>
  v.linearizable === "yes" && v.identity !== undefined && v.members !== undefined &&
  v.members.some((m) => m.id === v.identity?.memberId);

type Truths = readonly (readonly [string, ServiceView])[];

const key = (v: ServiceView): string =>
  (v.members ?? []).map((m) => `${m.id} ${m.role} ${[...m.peerUrls].sort().join(",")}`).sort().join("\n");

/** A leader's id alone is no proof, because each ZooKeeper ensemble has a server 1. */
function leaderOf({ leaderId, term, members }: ServiceView): string | undefined {
  const urls = members?.find(({ id }) => id === leaderId)?.peerUrls;
  return urls && `${leaderId} ${term} ${urls.toSorted()}`;
}

/**
 * What an operator does about lists that stay different. A member that gets the list of another cluster joins it with its own data.
 * So the lists may only be made equal where all members are seen to follow one leader.
 */
export function toEqualLists(
  truths: Truths,
): { readonly advice: string; readonly strangers: readonly string[] } {
  const [most = [], ...others] = [...Map.groupBy(truths, ([, v]) => key(v)).values()]
    .sort((a, b) => b.length - a.length);
  const leaders = most.flatMap(([, v]) => leaderOf(v) ?? []), own = most.map(([node]) => node).join(", ");
  const odd = others.flat(),
    strangers = odd.filter(([, v]) => !leaders.includes(leaderOf(v) ?? "")).map(([n]) => n);
  const restart =
    `give all members the same list, that of the leader, with the same spelling of each address. Restart ${oneAtATime()}`;
  const names = strangers.join(", ");
  return {
    strangers,
    advice: strangers.length === 0
      ? `all members follow the same leader, so ${restart}`
      : `${names} may belong to another cluster than ${own}. Before you change any list, write a new value through ${
        most[0]?.[0]
      }, ` +
        `and read it through ${names}. If the value arrives, ${restart}. If it does not, and ${own} should have your data, ${
          movingDataAside(names)
        }`,
  };
}

/** Views that all are linearizable and yet differ: look again before anything is done. */
export function listsDiffer(truths: Truths): readonly Refusal[] {
  const [first, ...rest] = truths;
  const one = first === undefined || rest.length === 0 ? "" : key(first[1]);
  const other = rest.find(([, v]) => key(v) !== one);
  if (first === undefined || other === undefined) return [];
  return [{
    rule: "S2",
    evidence: `${first[0]} and ${other[0]} report different member lists`,
    unblock: `if somebody is changing the members, wait for the next run. Otherwise ${
      toEqualLists(truths).advice
    }`,
    reason: { kind: "listsDiffer", nodes: [first[0], other[0]] },
  }];
}
