/**
 * Decides what to do about a cluster that was formed, and in which no member serves.
 *
 * A member that starts on its own data can only add a vote, so S6 and S7 do not apply. But the starts help only if a majority can
 * run afterwards. Otherwise the quorum is lost, and an operator decides.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { causesIn } from "../../model/problems/causes.ts";
import type { Verdict } from "../../model/runs/change.ts";
import { failedChanges, namedBy } from "../../model/runs/change_key.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import { type LeaderLimit, leaderLimitText, limitOnAll } from "../../model/quorum/eligible_leaders.ts";
import { serves } from "../../model/quorum/member_lists.ts";
import { hasMoved, isMute, loggedDamageText, movedText } from "../../model/facts/member_process.ts";
import { formerClusters } from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Reason } from "../../model/problems/reason.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { unstartedVoters } from "../../rules/recovery/s19_never_started.ts";
import { unidentifiedCluster } from "../../rules/identity/s01_bootstrap.ts";
import { onlyJoinersServe } from "../../rules/identity/s03_joiner.ts";
import { unknownQuorum } from "../../rules/quorum/s24_unknown_quorum.ts";
import { startOrder } from "../../rules/data/s27_start_order.ts";
import { divergedOnDisk } from "../../rules/data/s27_stored_histories.ts";
import { signsOfEarlierCluster } from "./bootstrap.ts";
import { likeliestElectorates } from "./electorates.ts";
import type { Input } from "../input.ts";
import { neverHadQuorum, notFormed } from "./never_formed.ts";
import { hasLatch, isRemembered, isThisService } from "./ownership.ts";
import { secondOrLost } from "./second_voter.ts";
import { countVoters, type VoterCount } from "./voter_count.ts";

export function restartOrLost(input: Input): Verdict {
  const verdict = restartOwnMembers(input);
  const { unseen, nodes } = input.seen;
  if (verdict.kind === "quorumLost" && neverHadQuorum(input)) {
    return { kind: "refused", refusals: [notFormed(input)] };
  }
  if (unseen === undefined || verdict.kind === "change") return verdict;
  // S1 has found traces of a cluster whose members the config does not name. That cluster may not be this service at all.
  if (verdict.kind === "refused" && unseen.every((node) => nodes[node] === undefined)) return verdict;
  // S24: members that Quorate cannot see may hold the quorum, so it is not reported as lost.
  const refusals = [
    unidentifiedCluster(input.target, input.seen, unseen) ?? unknownQuorum(input.seen, unseen),
  ];
  if (verdict.kind === "wait") {
    return { kind: "wait", why: "no member has reported the state of the quorum", refusals };
  }
  return { kind: "refused", refusals };
}

function restartOwnMembers(input: Input): Verdict {
  const verdict = secondOrLost(input) ?? startOrLost(input, countVoters(input));
  // A removed member may still run with an outdated list, which must not hide what the latches prove.
  if (likeliestElectorates(input).some((electorate) => isThisService(input, electorate))) return verdict;
  // The manager's memory is enough to report a lost quorum, but not to start members (S4), because the cluster may have
  // been replaced since.
  if (verdict.kind !== "change" && isRemembered(input)) return verdict;
  const refusals = signsOfEarlierCluster(input);
  return refusals.length === 0 ? verdict : { kind: "refused", refusals };
}

function startOrLost(input: Input, count: VoterCount): Verdict {
  const { seen, memory, mayWait } = input;
  const { electorate, running, startable, able, needed } = count;
  const joiners = [...count.joiners.running, ...count.joiners.startable];
  const reason = reasonOf(count);
  const refusal = lostQuorumRefusal(input, count, reason);
  const quorumLost = { kind: "quorumLost", lost: reason.missing, refusal } as const;

  // S27: members with different histories must not run together. An operator may keep one of them stopped, so that a
  // majority can start.
  const returning = able < needed ? electorate.nodes : [...running, ...startable];
  const diverged = divergedOnDisk(seen, namesOf([...returning, ...joiners]));
  if (diverged !== undefined) return { ...quorumLost, refusal: diverged };
  if (joiners.length === 0 && able < needed) return quorumLost;

  // S27: some members may start only after the election, because they could win it with older data.
  const stopped = [...startable, ...count.joiners.startable];
  const order = startOrder(electorate.nodes.flatMap(({ name }) => seen.nodes[name] ?? []), needed, {
    startable: namesOf(stopped),
    tried: failedChanges(memory).flatMap((failed) => failed.case === "restart" ? failed.nodes : []),
  });
  const later = stopped.filter(({ name }) => order?.later.includes(name));
  const nodes = stopped.filter((node) => !later.includes(node));
  const cannotElect = able - later.length < needed || (nodes.length === 0 && !mayWait);
  if (order !== undefined && cannotElect) {
    const evidence = [order.refusal.evidence, ...count.unable.map(({ why }) => why)].join("; ");
    return {
      kind: "quorumLost",
      lost: [...reason.missing, ...order.later],
      refusal: { ...order.refusal, evidence },
    };
  }

  if (nodes.length > 0) return { kind: "change", change: { case: "restart", nodes, ...order && { later } } };
  if (running.length < needed || !mayWait || limitOnAble(input, count)) return quorumLost;
  const refusals = [order === undefined ? refusal : { ...order.refusal, reason }];
  return { kind: "wait", why: "the members are running and are electing a leader", refusals };
}

/** The limit that keeps all voters that can run from leading, if there is one. */
const limitOnAble = ({ seen }: Input, { running, startable }: VoterCount): LeaderLimit | undefined =>
  limitOnAll(seen.members, namesOf([...running, ...startable]));

const namesOf = (nodes: readonly { readonly name: string }[]): readonly string[] =>
  nodes.map(({ name }) => name);

function reasonOf({ electorate, unable, further }: VoterCount): Reason<"quorumLost"> {
  const voters = electorate.size + further.length;
  return {
    kind: "quorumLost",
    missing: namesOf([...unable, ...further]),
    needed: quorumOf(voters, 0).needed,
    voters,
  };
}

/** A failed start older than this is ignored, because it may belong to an earlier outage. */
const RECENT_FAILURE_MS = 15 * 60_000;

/** The nodes that a recent run has started, after which no quorum has formed. */
export function recentFailedStarts(input: Input): readonly string[] {
  return Object.entries(input.memory.attempts)
    .filter(([, { count, lastMs }]) => count > 0 && Math.abs(input.wallMs - lastMs) < RECENT_FAILURE_MS)
    .map(([key]) => namedBy(key))
    .flatMap((failed) => failed.case === "restart" ? failed.nodes : []);
}

function lostQuorumRefusal(
  input: Input,
  count: VoterCount,
  reason: Reason<"quorumLost">,
): Refusal {
  const { seen, startedWithoutQuorum = recentFailedStarts(input) } = input;
  const { able } = count;
  const running = count.running.flatMap(({ name }) => seen.nodes[name] ?? []);
  const needed = reason.needed === 1 ? "1 is needed" : `${reason.needed} are needed`;
  // A voter that is not in the config cannot be checked, and may be running.
  const hasUnlisted = count.further.some(({ name }) => seen.nodes[name] === undefined);
  const ableText = hasUnlisted
    ? `Quorate has found ${able} of ${reason.voters} members that can run`
    : `${able} of ${reason.voters} members can run`;
  const damage = loggedDamageText(running);
  // A member with damaged data may run and still be unable to vote.
  const although = damage === undefined ? `, although ${able} of ${reason.voters} members can run` : "";
  const unstarted = unstartedVoters(input.target, seen).filter(({ name }) => reason.missing.includes(name));
  const limit = limitOnAble(input, count);
  const noQuorum = limit === undefined
    ? `the members have formed no quorum${although}`
    : `${ableText}, but ${leaderLimitText(limit)}`;
  const evidence = [
    able < reason.needed ? `${ableText}, but ${needed}` : noQuorum,
    ...[...count.unable, ...count.further].map(({ why }) => why),
    ...unstarted.map(({ name, witnesses }) =>
      `${name} was added as a voter, but never started, as far as ${witnesses.join(" and ")} ${
        witnesses.length === 1 ? "knows" : "know"
      }`
    ),
    ...running.filter(hasMoved).map(movedText),
  ];
  if (damage !== undefined) evidence.push(damage);
  const mute = running.filter(isMute).map(({ node }) => node);
  if (mute.length === 1) evidence.push(`${mute[0]} runs but does not answer`);
  if (mute.length > 1) evidence.push(`${mute.join(", ")} run but do not answer`);
  const started = namesOf(count.running).filter((name) => startedWithoutQuorum.includes(name));
  if (started.length > 0) {
    evidence.push(`the service was started on ${started.join(", ")} but does not serve`);
  }
  const causes = causesIn(seen);
  if (causes !== undefined && able >= count.needed) evidence.push(causes.evidence);
  // `withAdvice` replaces this advice with what the rules permit.
  return {
    rule: "S19",
    evidence: evidence.join("; "),
    unblock: advise({ bringBack: "members", with: "their data" }),
    reason,
  };
}

/** S24: the verdict for a cluster that serves linearizable reads, and so is not lost, but has not returned its member list. */
export function unreadMemberList({ target, seen, mayWait }: Input): Verdict | undefined {
  const former = formerClusters(seen.nodes);
  const all = target.nodes.flatMap(({ name }) => seen.nodes[name] ?? []);
  const serving = all.filter(({ view }) => serves(view) && !former.has(view?.identity?.clusterId ?? ""));
  if (serving[0] === undefined || !all.some(hasLatch)) return undefined;
  const answers = serving.map(({ node, view }) => `${node} (${view?.trouble ?? "it gave none"})`);
  const others = target.desired.map(({ name }) => name).filter((name) =>
    !serving.some(({ node }) => node === name)
  );
  const refusals: readonly Refusal[] = [
    onlyJoinersServe(serving, others, target.service) ?? {
      rule: "S24",
      evidence: `the quorum is held, but the member list could not be read: ${answers.join(", ")}`,
      unblock: findCause(serving[0].node),
      reason: { kind: "membersUnread", nodes: serving.map(({ node }) => node) },
    },
  ];
  return mayWait
    ? { kind: "wait", why: "the member list could not be read", refusals }
    : { kind: "refused", refusals };
}
