/**
 * S2: a member list is trusted only if the same endpoint served a linearizable read right before, because a majority then
 * confirmed that it is not partitioned. etcd before 3.5 lists members from local state, so the read has to come first.
 * Lists that differ mean that a membership change is in progress.
 *
 * Source: etcd "Why learner" and PR 11639 (linearizable MemberList, 3.5); Ongaro's thesis, section 6.4.
 *
 * @module
 */
import type { ServiceView } from "../model/node.ts";
import type { Refusal } from "../model/refusal.ts";

/** A majority has just taken part in what this member was asked; a package's pristine default asks nobody. */
export const serves = (v: ServiceView | undefined): boolean =>
  v?.linearizable === "yes" && v.pristine !== "yes";

/** This view's member list may be taken for the truth. */
export const truthful = (v: ServiceView): boolean =>
  v.linearizable === "yes" && v.identity !== undefined && v.members !== undefined &&
  v.members.some((m) => m.id === v.identity?.memberId);

/** Views that all are linearizable and yet differ: look again before anything is done. */
export function listsDiffer(truths: readonly (readonly [string, ServiceView])[]): readonly Refusal[] {
  const key = (v: ServiceView) =>
    (v.members ?? []).map((m) => `${m.id} ${m.role} ${[...m.peerUrls].sort().join(",")}`).sort().join("\n");
  const [first, ...rest] = truths;
  const one = first === undefined || rest.length === 0 ? "" : key(first[1]);
  const other = rest.find(([, v]) => key(v) !== one);
  if (first === undefined || other === undefined) return [];
  return [{
    rule: "S2",
    evidence: `${first[0]} and ${other[0]} report different member lists`,
    unblock:
      "if somebody is changing the members, wait for the next run; otherwise compare the lists that the two " +
      "members are configured with",
    reason: { kind: "listsDiffer", nodes: [first[0], other[0]] },
  }];
}
