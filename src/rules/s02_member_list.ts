/**
 * S2: a member list is trusted only if the same endpoint served a linearizable read right before, because a majority then
 * confirmed that it is not partitioned. etcd before 3.5 lists members from local state, so the read has to come first.
 * Lists that differ mean that a membership change is in progress.
 *
 * Source: etcd "Why learner" and PR 11639 (linearizable MemberList, 3.5); Ongaro's thesis, section 6.4.
 *
 * @module
 */

export { listsDiffer, serves, toEqualLists, truthful } from "../model/member_lists.ts";
