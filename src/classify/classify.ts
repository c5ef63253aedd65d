/**
 * From an observation to one verdict: steady, the one next change of a named case, a reason to look again, a refusal,
 * or a lost quorum. Pure: the same input gives the same verdict.
 *
 * @module
 */
import { type Change, stoppedIn, type Verdict } from "../model/change.ts";
import { tryKey } from "../model/change_key.ts";
import { type Member, showsNoQuorum } from "../model/observation.ts";
import { distinct, eachOf, keyOf, plain, preconditionsOf, type Refusal } from "../model/refusal.ts";
import { unlikeIntent } from "../rules/s01_bootstrap.ts";
import { needsRecovered } from "../rules/quorum/s06_recent_outage.ts";
import { dead } from "../rules/s05_health.ts";
import { undeclaredEffect } from "../rules/s13_undeclared_effect.ts";
import { notAllowed } from "../rules/s23_allowed_work.ts";
import { paused, readOnly } from "../rules/s23_paused.ts";
import { alarms, reachesNobody } from "../rules/reports/refused_writes_and_alarms.ts";
import { change, type Finding, hostNode, type Input, isDesired, refusal, wait } from "./input.ts";
import { findMembership, findUnfinishedJoins } from "./add_remove_replace.ts";
import { findRepairs, neverRan } from "./crashed_or_wiped.ts";
import { findDrift, findFirstLatches, isInBootstrap } from "./settings_drift.ts";
import { withConfirmation } from "./confirmation.ts";
import { findImpostors } from "./impostors.ts";
import { findLateData } from "./late_data.ts";
import { objectionsTo } from "./objections.ts";
import { withAdvice } from "./way_out/advice.ts";
import { findSurplus, findSurplusOfFailedJoins } from "./prune.ts";
import { requestedRebuild } from "./rebuild.ts";
import { findRetirees, findRisen } from "./retire.ts";
import { findBegunUpgrade, findUpgrades } from "./upgrades.ts";
import { bootstrapOr, restartOrLost, servedUnread } from "./bootstrap_or_lost_quorum.ts";
import { findTasks } from "./tasks.ts";
import {
  besideMaintenance,
  findExpired,
  findRequested,
  findUnmark,
  isBystander,
  isMaintained,
  withoutQuorum,
} from "./requests.ts";
import { type ExclusiveRequest, isExclusive } from "../model/request.ts";
import { unclearCluster } from "../rules/unclear_cluster.ts";

/**
 * Names the difference. A service that refuses writes is repaired like any other, and is not steady when nothing differs:
 * that it refuses them is said first.
 */
export function classify(input: Input): Verdict {
  const i = withConfirmation(input), { request } = i;
  const isUnrelated = isExclusive(request) && "node" in request && isBystander(i, request.node);
  if (isUnrelated) return besideMaintenance(i, { kind: "steady" });
  const isRequested = isExclusive(request) || request?.do === "rebuild" || request?.do === "defrag";
  const never = isRequested ? readOnly(i.target) : undefined;
  if (never !== undefined) return { kind: "refused", refusals: [never] };
  if (isExclusive(request)) return besideMaintenance(i, requested(i, request));
  const verdict = besideMaintenance(i, allowed(i));
  const raised = [undeclaredEffect(i) ?? [], alarms(i.seen)].flat();
  if (raised.length === 0 || verdict.kind === "change" || verdict.kind === "quorumLost") return verdict;
  if (verdict.kind === "steady") return { kind: "refused", refusals: raised };
  const others = verdict.refusals.filter((r) => raised.every((one) => keyOf(one) !== keyOf(r)));
  // Every command is refused then, also one that an alarm recommends.
  if (unclearCluster(i.target, i.seen, i.memory).length > 0) {
    return {
      ...verdict,
      refusals: [...others, ...raised.map((r) => behind(others, r))],
    };
  }
  // Until an operator has chosen the right data, S27 refuses whatever the other remedies ask for.
  const isSplit = i.seen.divergence?.minority.length === 0;
  return {
    ...verdict,
    refusals: [...raised, ...(isSplit ? others.map((r) => behind(raised, r)) : others)],
  };
}

/** Until the refusals `first` are lifted, the remedies of `r` would be refused. */
function behind(first: readonly Refusal[], r: Refusal): Refusal {
  const { remedies, ...rest } = r;
  const [one = { kind: "serviceWorks" }, ...others] = [...first, r].flatMap(preconditionsOf);
  return remedies === undefined ? r : { ...rest, preconditions: [one, ...others] };
}

/** An operator's request is also carried out while the service is paused or has an alarm. */
function requested(i: Input, request: ExclusiveRequest): Verdict {
  if (request.do === "maintain" && i.seen.accepted !== undefined && isMaintained(i, request)) {
    return { kind: "steady" };
  }
  const unmark = request.do === "resume" ? findUnmark(i, request) : [];
  if (unmark.length > 0) return pick(i, unmark);
  const verdict = allowed({ ...i, target: { ...i.target, policy: { ...i.target.policy, paused: false } } });
  if (verdict.kind !== "change" || i.seen.state === "held") return verdict;
  const mayStart = request.do === "resume" && verdict.change.case === "restart";
  return mayStart ? verdict : { kind: "refused", refusals: [withoutQuorum(i)] };
}

const allowed = (i: Input): Verdict => withAdvice(i, permitted(i));

function permitted(i: Input): Verdict {
  const verdict = judged(i);
  if (verdict.kind !== "change") return verdict;
  const stop = paused(i.target);
  if (stop !== undefined) return { kind: "refused", refusals: [stop] };
  const picked = pick(i, [change(verdict.change)]);
  const [first] = picked.kind === "refused" ? picked.refusals : [];
  if (verdict.change.case !== "restart" || first?.reason?.kind !== "notAllowed") return picked;
  if (i.seen.state !== "lost") return picked;
  // The service is down until an operator approves the start, so this must be as urgent as any lost quorum.
  return { kind: "quorumLost", lost: stoppedIn(verdict.change), refusal: first };
}

function judged(i: Input): Verdict {
  const refusals = unclearCluster(i.target, i.seen, i.memory);
  if (refusals.length > 0) {
    // Lists that differ may be another manager's change in progress, so they are checked again.
    return i.patient && refusals.every((r) => r.rule === "S2")
      ? { kind: "wait", why: "the member lists differ", refusals }
      : { kind: "refused", refusals };
  }
  const staysOrIsWell = (m: Member) => isDesired(i, m.node) || m.health === "healthy";
  switch (showsNoQuorum(i.seen) ? "lost" : i.seen.state) {
    case "never-formed":
      return bootstrapOr(i);
    case "unknown": {
      const nobody = reachesNobody(i.target, i.seen);
      if (nobody !== undefined) return { kind: "refused", refusals: [nobody] };
      return servedUnread(i) ?? bootstrapOr(i);
    }
    case "lost": {
      const fence = pick(i, findImpostors(i));
      if (fence.kind === "change") return fence;
      const verdict = restartOrLost(i);
      return verdict.kind === "refused" && fence.kind === "refused"
        ? { ...verdict, refusals: [...verdict.refusals, ...fence.refusals] }
        : verdict;
    }
    case "held": {
      if (i.target.policy.readOnly !== undefined) return pick(i, findWhileReadOnly(i));
      const rebuild = requestedRebuild(i);
      if (rebuild !== undefined) return pick(i, [...findRisen(i), ...findFirstLatches(i), rebuild]);
      const [drift, begun] = [findDrift(i, staysOrIsWell), findBegunUpgrade(i)];
      const found = [
        ...findImpostors(i),
        ...findRisen(i),
        ...findUnfinishedBootstrap(i),
        ...findFirstLatches(i),
        ...findExpired(i),
        ...findRepairs(i),
        ...findUnfinishedJoins(i),
        ...findRetirees(i),
        ...findSurplusOfFailedJoins(i),
        ...drift.filter((d) => isAtRest(d) && !begun.some((b) => nodeOf(b) === nodeOf(d))),
        ...begun,
        ...drift.filter(isAtRest),
        ...drift.filter((d) => !isAtRest(d)),
        ...findMembership(i),
        // Who is ill and is to go is replaced rather than mended; where it cannot be, to mend it may be what helps.
        ...findDrift(i, (m) => !staysOrIsWell(m)),
        ...findUpgrades(i),
      ];
      if (isExclusive(i.request)) return pick(i, findRequested(i, i.request, found));
      const open = [...found, ...findLateData(i)], isSettled = open.length === 0;
      return pick(i, [
        ...(isSettled ? findSurplus(i) : open),
        ...findTasks(i, isSettled),
      ]);
    }
  }
}

/** A read-only service has no latches and keeps its settings, so only its members count. */
const findWhileReadOnly = (i: Input): readonly Finding[] => [
  ...findRepairs(i),
  ...findUnfinishedJoins(i),
  ...findMembership(i),
  ...findUpgrades(i),
];

const nodeOf = (f: Finding): string | undefined =>
  f.kind === "change" && "node" in f.change ? f.change.node?.name : undefined;

/** What is put in order on a node while its member runs on. */
const isAtRest = (f: Finding): boolean =>
  f.kind === "change" && f.change.case === "repairConfig" && f.change.latchOnly;

/** The first finding that may be acted on; what is worth a wait holds back what comes after it. */
function pick(i: Input, findings: readonly Finding[]): Verdict {
  const refusals: Refusal[] = [];
  let isJoinWithheld = false;
  for (const found of failingLast(i, findings)) {
    const all = found.kind === "change" ? unlessForbidden(i, found.change) : [found];
    // A healthy member stays until all that are to come have joined.
    if (isJoinWithheld && all.some(removesHealthy)) continue;
    isJoinWithheld ||= found.kind === "change" && all.some(isWithheld) &&
      (found.change.case === "add" || found.change.case === "replace");
    for (const f of all) {
      if (f.kind === "change") return f;
      if (f.kind === "wait" && i.patient) return { kind: "wait", why: f.why, refusals: eachOf(f.refusal) };
      refusals.push(...eachOf(f.refusal).map(plain));
    }
  }
  // What holds back all of several changes is said once.
  return refusals.length === 0 ? { kind: "steady" } : { kind: "refused", refusals: distinct(refusals) };
}

const isWithheld = (f: Finding): boolean => f.kind === "refusal" && f.refusal.reason?.kind === "notAllowed";
const removesHealthy = (f: Finding): boolean =>
  f.kind === "change" && f.change.case === "remove" && f.change.member.role === "voter" &&
  !dead(f.change.member);

/**
 * A failure ends the run. If runs are further apart than the backoff, a change that keeps failing would hold up all later
 * ones for ever. So such changes come last, and take turns.
 */
function failingLast({ memory, target }: Input, findings: readonly Finding[]): readonly Finding[] {
  const failedMs = (f: Finding): number => {
    const tried = f.kind === "change" ? memory.attempts[tryKey(f.change)] : undefined;
    return tried !== undefined && tried.count >= target.policy.repairTries ? tried.lastMs : -1;
  };
  return findings.toSorted((a, b) => failedMs(a) - failedMs(b));
}

/** The change, or every objection to it. */
function unlessForbidden(i: Input, c: Change): readonly Finding[] {
  const objections = objectionsTo(i, c);
  if (objections.length === 0) {
    const withheld = distinct([notAllowed(i, c), needsRecovered(i, c)]);
    return withheld.length === 0 ? [change(c)] : withheld.map(refusal);
  }
  return objections.map((r) => objections[0]?.passes ? wait(r.evidence, plain(r)) : refusal(plain(r)));
}

/**
 * The quorum is held, and intents of its bootstrap still lie on nodes: start those that never started, then latch and
 * finish. Nodes that lost their disk in between are a repair, which goes on its own.
 */
function findUnfinishedBootstrap(i: Input): readonly Finding[] {
  const begun = i.seen.members.flatMap((m) => {
    const node = hostNode(i, m.node);
    const f = node === undefined ? undefined : i.seen.nodes[node.name];
    if (node === undefined || f === undefined || typeof f.intent === "string" || !isInBootstrap(f)) return [];
    // Started and empty is wiped: to start it again as `new` is what must never happen.
    // A bootstrap makes voters: who was registered as a learner since joins.
    const may = isDesired(i, node.name) && m.role === "voter" && m.name !== "" &&
      (f.started === "none" || f.data.state === "present");
    // Once members have changed it cannot end as it began any more: who never started is a member to repair.
    return may && (!neverRan(f) || isRecorded(i, f.intent.members)) ? [{ node, m, f, intent: f.intent }] : [];
  });
  const [first] = begun;
  if (first === undefined) return [];
  const unstarted = begun.some(({ f }) => neverRan(f));
  if (!unstarted && begun.some(({ m }) => m.health !== "healthy")) return [];
  const unlike = unstarted ? unlikeIntent(i.target, first.intent) : undefined;
  if (unlike !== undefined) return [refusal(unlike)];
  return [change({ case: "bootstrap", nodes: begun.map((b) => b.node), token: first.intent.token })];
}

/** The members are still on exactly these nodes. */
const isRecorded = ({ seen }: Input, nodes: readonly string[]): boolean =>
  seen.members.length === nodes.length &&
  seen.members.every((m) => m.node !== undefined && nodes.includes(m.node));
