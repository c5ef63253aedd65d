/**
 * Decides what to do when no quorum is seen: form a first cluster (bootstrap), start a stopped one (restart), or report
 * a lost one.
 *
 * @module
 */
import { causesIn } from "../model/causes.ts";
import type { Verdict } from "../model/change.ts";
import { failedChanges } from "../model/change_key.ts";
import { findCause } from "../model/diagnosis.ts";
import type { HostNode, NodeFacts } from "../model/node.ts";
import { formerClusters, type Observation } from "../model/observation.ts";
import { quorumOf } from "../model/quorum.ts";
import { distinct, type Refusal } from "../model/refusal.ts";
import { full, heldByPerson, startsInVain, unfit } from "../rules/node_fit.ts";
import { absentMeansProvenAbsent, resumeBootstrap } from "../rules/s01_bootstrap.ts";
import { serves } from "../rules/s02_member_list.ts";
import { startOrder } from "../rules/s27_start_order.ts";
import { divergedOnDisk } from "../rules/s27_stored_histories.ts";
import { cannotRun, hasMoved, isMute, movedText } from "../rules/recovery/s19_member_can_start.ts";
import { furtherVoters } from "../rules/recovery/s19_further_voters.ts";
import { notAVoter } from "../rules/recovery/s19_not_a_voter.ts";
import { withoutSuspicion } from "../rules/recovery/s19_suspected_damage.ts";
import { type Input, isDesired, lacks } from "./input.ts";
import { secondOrLost } from "./second_voter.ts";
import { isFrozen, unknownQuorum } from "../rules/s24_unknown_quorum.ts";

/** Never formed, or an unfinished bootstrap of ours. */
export function bootstrapOr(i: Input): Verdict {
  const resumed = resumeBootstrap(i.target, i.seen);
  const refusals = [
    ...absentMeansProvenAbsent(i.target, i.seen, i.memory, !lacks(i.judge, "cannotRestore")),
    ...resumed.refusals,
    ...i.target.desired.flatMap((n): readonly Refusal[] => {
      const f = i.seen.nodes[n.name];
      return f?.reached ? distinct([unfit(n, f), heldByPerson(n, f, "masked"), full(n, f)]) : [];
    }),
  ];
  if (refusals.length > 0) return { kind: "refused", refusals };
  return {
    kind: "change",
    change: { case: "bootstrap", nodes: resumed.startable, token: resumed.token ?? i.token },
  };
}

/**
 * Formed before, and nobody serves a linearizable read. A member that starts on its own data never lowers the quorum,
 * so S6 and S7 do not apply; it helps only if a majority can be started, and otherwise a person decides.
 */
export function restartOrLost(i: Input): Verdict {
  const verdict = restartOwnMembers(i), { unseen } = i.seen;
  if (unseen === undefined || verdict.kind === "change") return verdict;
  // S1 has found traces of a cluster whose members the config does not name. That cluster may not be this service at all.
  if (verdict.kind === "refused" && unseen.every((node) => i.seen.nodes[node] === undefined)) return verdict;
  const refusals = [unknownQuorum(i.seen, unseen)];
  return verdict.kind === "wait"
    ? { kind: "wait", why: "no member has reported the state of the quorum", refusals }
    : { kind: "refused", refusals };
}

function restartOwnMembers(i: Input): Verdict {
  const all = electorates(i);
  const [widest] = all;
  const verdict = startOrLost(i, all);
  if (isThisService(i, widest.nodes, widest.size)) return verdict;
  // What was found is not evidence of this service's own members: a stray disk, or another service's nodes. A manager that
  // remembers their cluster may say that it is lost, and starts nothing for that (S4): it may have been replaced since.
  const refusals = absentMeansProvenAbsent(i.target, i.seen, i.memory, !lacks(i.judge, "cannotRestore"));
  return refusals.length === 0 || (verdict.kind !== "change" && wasSeen(i))
    ? verdict
    : { kind: "refused", refusals };
}

function startOrLost(i: Input, [widest, ...narrower]: ReturnType<typeof electorates>): Verdict {
  const second = secondOrLost(i);
  if (second !== undefined) return second;
  const judgedOf = ({ nodes }: Electorate) => nodes.map((n) => ({ n, ...startable(i, n) }));
  const enough = (e: Electorate): boolean =>
    judgedOf(e).filter((j) => j.is !== "out").length >= quorumOf(e.size, 0).needed;
  // A smaller size only lets stopped members start. If all of them run and still find no leader, the widest list tells who is missing.
  const isStopped = ({ n, is }: { readonly n: HostNode; readonly is: string }): boolean =>
    is === "down" && i.seen.nodes[n.name]?.process === "no";
  const expected = enough(widest)
    ? widest
    : narrower.find((e) => enough(e) && (i.patient || judgedOf(e).some(isStopped))) ?? widest;
  const { size } = expected;
  const { needed } = quorumOf(size, 0);
  const found = judgedOf(expected);
  // A stored list may be old, so it counts only when nothing is left to start or to wait for.
  const isSettled = !i.patient && found.every((j) => j.is !== "down");
  const judged = found.map((j): typeof j => {
    const why = isSettled && j.is === "up" ? notAVoter(i.seen, j.n.name, size) : undefined;
    return why === undefined ? j : { n: j.n, is: "out", why };
  });
  const down = judged.filter((j) => j.is === "down");
  // Who joined right before has its data, and is named by no latch yet: on its own data it cannot do harm.
  const late = i.target.nodes.flatMap((n) => {
    const f = i.seen.nodes[n.name];
    // A former member that shares its process has data and no latch too.
    const mayVote = isLate(f) && (!f?.sharesProcess || isDesired(i, n.name));
    return judged.some((j) => j.n.name === n.name) || !mayVote ? [] : [{ n, ...startable(i, n) }];
  }).filter((j) => j.is !== "out");
  const up = judged.filter((j) => j.is === "up");
  const out = judged.filter((j) => j.is === "out");
  const able = up.length + down.length;
  // If enough members run and find no leader, the cluster may be larger than the latches say.
  const further = isSettled && able >= needed
    ? furtherVoters(i.target, i.seen, expected.nodes.map((n) => n.name), size)
    : [];
  const voters = size + further.length, majority = quorumOf(voters, 0).needed;
  const lost = [...out.map((j) => j.n.name), ...further.map(({ name }) => name)];
  // An operator may keep a diverged member out, so that a majority with one history can start.
  const returning = able < needed ? judged : [...up, ...down];
  const split = divergedOnDisk(i.seen, [...returning, ...late].map((j) => j.n.name));
  if (split !== undefined) return { kind: "quorumLost", lost, refusal: split };
  const started = up.map((j) => j.n.name).filter((name) => i.startedInVain?.includes(name));
  const causes = able < needed ? undefined : causesIn(i.seen);
  const reason = { kind: "quorumLost", missing: lost, needed: majority, voters } as const;
  const refusal: Refusal = {
    rule: "S19",
    evidence: [
      `the cluster serves neither reads nor writes: ${able} of ${voters} members can run, ${
        able < majority ? `but ${majority} are needed` : "which is enough for a quorum"
      }`,
      ...[...out, ...further].map(({ why }) => why),
      ...up.filter((j) => isMute(i.seen.nodes[j.n.name])).map((j) => `${j.n.name} runs but does not answer`),
      ...up.flatMap((j) => i.seen.nodes[j.n.name] ?? []).filter(hasMoved).map(movedText),
      ...(started.length === 0
        ? []
        : [`the service was started on ${started.join(", ")} but does not serve`]),
      ...causes === undefined ? [] : [causes.evidence],
    ].join("; "),
    // `way_out` replaces this with what the rules permit.
    unblock: "bring members back with their data",
    reason,
  };
  if (late.length === 0 && up.length + down.length < needed) return { kind: "quorumLost", lost, refusal };
  const stopped = [...down, ...late.filter((j) => j.is === "down")].map((j) => j.n);
  const order = startOrder(judged.flatMap((j) => i.seen.nodes[j.n.name] ?? []), needed, {
    startable: stopped.map((n) => n.name),
    tried: failedChanges(i.memory).flatMap((one) => one.case === "restart" ? one.nodes : []),
  });
  const later = stopped.filter((n) => order?.later.includes(n.name));
  const nodes = stopped.filter((n) => !later.includes(n));
  if (
    order !== undefined &&
    (able - later.length < needed || (nodes.length === 0 && !i.patient))
  ) {
    const evidence = [order.refusal.evidence, ...out.map(({ why }) => why)].join("; ");
    return { kind: "quorumLost", lost: [...lost, ...order.later], refusal: { ...order.refusal, evidence } };
  }
  if (nodes.length > 0) return { kind: "change", change: { case: "restart", nodes, ...order && { later } } };
  if (up.length < needed) return { kind: "quorumLost", lost, refusal };
  if (i.patient) {
    return {
      kind: "wait",
      why: "the members are running and are electing a leader",
      refusals: [order ? { ...order.refusal, reason } : refusal],
    };
  }
  return { kind: "quorumLost", lost, refusal };
}

/**
 * S24: a cluster that was formed serves linearizable reads, so it is not lost; but who its members are could not be read
 * along with any of them.
 */
export function servedUnread(i: Input): Verdict | undefined {
  const former = formerClusters(i.seen.nodes);
  const on = i.target.nodes.filter((n) => {
    const view = i.seen.nodes[n.name]?.view;
    return serves(view) && !former.has(view?.identity?.clusterId ?? "");
  });
  if (on.length === 0 || !i.target.nodes.some((n) => hasLatch(i.seen.nodes[n.name]))) return undefined;
  const refusals: readonly Refusal[] = [{
    rule: "S24",
    evidence: "the quorum is held, but the member list could not be read: " +
      on.map((n) => `${n.name} (${i.seen.nodes[n.name]?.view?.trouble ?? "it gave none"})`).join(", "),
    unblock: findCause(on[0]?.name ?? "NODE"),
    reason: { kind: "membersUnread", nodes: on.map((n) => n.name) },
  }];
  return i.patient
    ? { kind: "wait", why: "the member list could not be read", refusals }
    : { kind: "refused", refusals };
}

interface Electorate {
  readonly nodes: readonly HostNode[];
  readonly size: number;
}

/**
 * The voters by the best evidence that there is: a running member's list, the latches, or the config; the widest first. A
 * voter that a latch names and no node of the config is counts as missing.
 *
 * Members that are removed one after the other leave latches that differ, until a run has written all of them anew. Which
 * of them is the newest cannot be told while nobody serves, and believing the smaller size is safe: all that follows from
 * it is that members start on their own data, which never lowers a quorum; how many votes are needed they know from their
 * own logs. For the same reason a latch whose data is proven gone is no evidence of the size while others have theirs.
 */
function electorates(i: Input): readonly [Electorate, ...Electorate[]] {
  const voters = i.seen.members.filter((m) => m.role === "voter");
  const listed = i.target.nodes.filter((n) => voters.some((m) => m.node === n.name));
  // A member that was cut off while others were removed has an old list: the latches may know better.
  const own = voters.length > 0 && listed.length === voters.length
    ? [{ nodes: listed, size: listed.length }]
    : [];
  const former = formerClusters(i.seen.nodes);
  const latches = Object.values(i.seen.nodes).flatMap((f) =>
    typeof f.latch === "string" || former.has(f.latch.clusterId)
      ? []
      : [{ voters: f.latch.voters, gone: isGone(f) }]
  );
  const backed = latches.filter((l) => !l.gone);
  const told = (backed.length > 0 ? backed : latches).map((l) => l.voters);
  const named = (names: readonly string[]): Electorate => {
    const latched = new Set(names.filter((n) => !putAway(i.seen.nodes[n])));
    return { nodes: i.target.nodes.filter((n) => latched.has(n.name)), size: latched.size };
  };
  const all = named(told.flat());
  // A removed Ceph monitor has blank data, and the run may have ended before it wrote the latches.
  const wasRemoved = (n: string): boolean => !isDesired(i, n) && i.seen.nodes[n]?.data.state === "blank";
  const staying = named(told.flat().filter((n) => !leftItsLatch(i.seen.nodes[n]) && !wasRemoved(n)));
  // An operator may have removed members before they were latched.
  const latchedOnly = named(told.flat().filter((n) => i.seen.nodes[n]?.latch !== "none"));
  const [widest, ...narrower] = [...own, all, ...told.map(named), staying, latchedOnly].filter((e) =>
    e.nodes.length > 0
  );
  return widest === undefined
    ? [{ nodes: i.target.desired, size: i.target.desired.length }]
    : [widest, ...narrower];
}

/** A latch, and not without its data, is of the cluster that this manager saw formed, whatever nodes the config names by now. */
const wasSeen = ({ seen, memory }: Input): boolean =>
  Object.values(seen.nodes).some((f) =>
    typeof f.latch !== "string" && f.latch.clusterId === memory.clusterId && !isGone(f)
  );

/**
 * The traces are those of this service if they are on, or name, a majority of the desired members; or if a majority of
 * the voters that the latches name holds its own data, and a desired node holds data of the same cluster: one that was
 * stopped while it grew, or whose config has moved on since. Where a person let it begin again (S19), one latch is enough.
 */
function isThisService(i: Input, expected: readonly HostNode[], size: number): boolean {
  const mine = expected.filter((n) => isDesired(i, n.name));
  const facts = (n: HostNode) => i.seen.nodes[n.name];
  const traced = mine.filter((n) =>
    hasLatch(facts(n)) || ["present", "damaged"].includes(facts(n)?.data.state ?? "")
  );
  const named = mine.filter((n) => traced.includes(n) || isLatchedVoter(i, n.name));
  const latched = i.target.nodes.some((n) => hasLatch(facts(n)));
  // A service that runs says whose data it has where its disk cannot be read.
  const hasData = (n: HostNode) =>
    typeof facts(n)?.data.identity === "object" ||
    (facts(n)?.data.state === "unknown" && facts(n)?.view?.identity !== undefined &&
      facts(n)?.view?.pristine !== "yes");
  const whole = latched
    ? i.target.nodes.filter((n) =>
      hasData(n) && (expected.some((e) => e.name === n.name) || isLate(facts(n)))
    )
    : [];
  const begunAgain = mine.some((n) => {
    const latch = facts(n)?.latch;
    return typeof latch === "object" && latch.former !== undefined;
  });
  // A frozen member may be able to say whose data it has only after its restart.
  const hasTrace = traced.length > 0 || mine.flatMap((n) => facts(n) ?? []).some(isFrozen);
  // Without latches, only the config can say that a minority of disks is what is left of this service.
  return begunAgain || (i.target.policy.existing === true && hasTrace) ||
    (traced.length > 0 && named.length >= quorumOf(i.target.desired.length, 0).needed) ||
    (whole.length >= quorumOf(size, 0).needed && i.target.desired.some(hasData));
}
/**
 * Fenced by us, and its data gone: it was removed (S15, S17), or it is wiped and about to be. Neither has anything to
 * serve, and to believe the smaller size is safe.
 */
const putAway = (f: NodeFacts | undefined): boolean => f?.fenced === "yes" && isGone(f);
const isGone = (f: NodeFacts): boolean => f.data.state === "empty" || f.data.state === "blank";
/** As who is removed and joins again, and a host that was installed anew: it has nothing to serve either. */
const leftItsLatch = (f: NodeFacts | undefined): boolean => f?.latch === "none" && isGone(f);
const hasLatch = (f: NodeFacts | undefined): boolean => f !== undefined && typeof f.latch !== "string";
const isLate = (f: NodeFacts | undefined): boolean => f?.latch === "none" && f.fenced === "no";
const isLatchedVoter = (i: Input, node: string): boolean =>
  Object.values(i.seen.nodes).some((f) => typeof f.latch !== "string" && f.latch.voters.includes(node));

/** A fault of the host may have caused an error that suggests damage, and may have ended since. A start shows that, and does no harm. */
const givenAStart = ({ seen, startedInVain }: Input, { name }: HostNode): Observation =>
  startedInVain?.includes(name) ? seen : withoutSuspicion(seen, name);

function startable(
  i: Input,
  n: HostNode,
): { readonly is: "up" | "down" } | { readonly is: "out"; readonly why: string } {
  const f = i.seen.nodes[n.name];
  const why = cannotRun(givenAStart(i, n), n);
  if (why !== undefined || f === undefined) return { is: "out", why: why ?? `${n.name} was not checked` };
  if (f.data.state === "unknown" || f.hold !== undefined) return { is: "up" };
  if (i.startedInVain?.includes(n.name)) {
    const error = f.lastError === undefined ? "" : `: ${f.lastError}`;
    return f.process === "no" || startsInVain(f)
      ? { is: "out", why: hasMoved(f) ? movedText(f) : `${n.name} was started and has exited again${error}` }
      : { is: "up" };
  }
  if (i.seen.unseen?.includes(n.name)) return { is: "up" };
  // A member that finds no leader may find one with its newest settings. It does not serve, so the restart costs nothing.
  if (f.process === "yes") {
    return { is: i.judge.outdated?.(f) || (startsInVain(f) && !i.patient) ? "down" : "up" };
  }
  // Whether it runs may not be known: then it may, and all that follows is that others start on their own data.
  return { is: f.process === "unknown" ? "up" : "down" };
}
