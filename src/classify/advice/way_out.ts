/**
 * Computes the ways out of a broken state: the options for repairing it. The verdict decides which kinds of repair
 * (rungs) could help, and each is checked against the rules. So no advice names a command that Quorate would refuse.
 *
 * @module
 */
import { causesIn } from "../../model/problems/causes.ts";
import { toRenew } from "../../model/facts/certificate_expiry.ts";
import type { Case, Change, Verdict } from "../../model/runs/change.ts";
import { hasExitedSilently, hasFailed, hasMoved, logsDamage } from "../../model/facts/member_process.ts";
import type { Reason } from "../../model/problems/reason.ts";
import { needsOperator, type Refusal } from "../../model/problems/refusal.ts";
import { quorate } from "../../model/advice/remedy.ts";
import { type ClosedWay, type Rung, rungs, type WayOut } from "../../model/advice/way.ts";
import { isFrozen } from "../../rules/quorum/s24_unknown_quorum.ts";
import type { Input } from "../input.ts";
import { neverHadQuorum } from "../no_quorum/never_formed.ts";
import { actionKey, type Attempt, type CandidateWay, isClosed, isOpen } from "./candidate.ts";
import type { Copies } from "./copies.ts";
import { isBehindBackup } from "./data_order.ts";
import { lossInSameCluster, UNKNOWN_LOSS } from "./loss.ts";
import { judgeAdvice } from "./manual_advice.ts";
import { memberWays } from "./member.ts";
import { hasMajorityWithData, newClusters } from "./new_cluster.ts";
import { ownAdvice, sharedAdvice } from "./own_advice.ts";
import { claimData, isAboutOwnData } from "./own_data.ts";
import { failedAmong, startedBy, toWork } from "./own_errors.ts";
import { restores } from "./restore.ts";
import { addUnlistedVoters, awaitedVoters, startAgain } from "./start.ts";
import { startByHand } from "./start_by_hand.ts";
import { waysToUnlistedCluster } from "./unlisted_cluster.ts";
import { isUseless } from "./useless_advice.ts";
import { worded } from "./wording.ts";

/** The repair options for the state with this verdict, the recommended one first. Pure. */
export function wayOut(input: Input, verdict: Verdict, copies: Copies = {}): WayOut {
  const { open, closed } = tryRungs(input, verdict, copies);
  return { ways: open.map((way) => worded(input, way)), closed };
}

/**
 * Like `wayOut`, but returns the options as data, without their text. Each occurs once, and the cheapest kind comes
 * first.
 */
export function tryRungs(
  input: Input,
  verdict: Verdict,
  copies: Copies = {},
): { readonly open: readonly CandidateWay[]; readonly closed: readonly ClosedWay[] } {
  const attempts = attemptsFor(input, verdict, copies);
  const unique = new Map(attempts.filter(isOpen).map((way) => [actionKey(way), way]));
  const costOf = (way: CandidateWay): number =>
    isBehindBackup(input, copies, way) ? rungs.length : rungs.indexOf(way.rung);
  return {
    open: [...unique.values()].sort((one, other) => costOf(one) - costOf(other)),
    closed: attempts.filter(isClosed),
  };
}

/** The options that resolve these refusals. */
export const waysPast = (
  input: Input,
  refusals: readonly Refusal[],
  copies?: Copies,
): readonly CandidateWay[] => tryRungs(input, { kind: "refused", refusals }, copies).open;

function attemptsFor(input: Input, verdict: Verdict, copies: Copies): readonly Attempt[] {
  switch (verdict.kind) {
    case "steady":
      return [];
    case "change":
      return forPendingChange(input, verdict.change, copies);
    case "wait": {
      const action = { kind: "wait", why: verdict.why } as const;
      const wait: CandidateWay = {
        rung: "wait",
        action,
        loses: lossInSameCluster(input),
        preconditions: [],
        remedies: [],
      };
      return [wait, ...forRefusals(input, verdict.refusals, copies)];
    }
    case "refused": {
      const urgent = verdict.refusals.filter(needsOperator);
      return forRefusals(input, urgent.length > 0 ? urgent : verdict.refusals, copies);
    }
    case "quorumLost":
      return forRefusals(input, [verdict.refusal], copies);
  }
}

const RUNG_OF: Readonly<Partial<Record<Case, Rung>>> = {
  bootstrap: "start",
  restart: "start",
  repairCrashed: "start",
  rebuild: "rebuild",
  repairWiped: "rebuild",
  add: "replace",
  remove: "replace",
  replace: "replace",
};

function forPendingChange(input: Input, change: Change, copies: Copies): readonly Attempt[] {
  const { seen, target } = input;
  // A member whose start corrects its address needs nothing from the operator.
  const started = startedBy(change);
  const uncorrected = started.filter((node) => !seen.nodes[node]?.startsAtNewAddress);
  const action = {
    kind: "apply",
    change,
    // While the quorum is held, `apply` tests the data, which is more than a silent log can tell.
    failed: failedAmong(seen, uncorrected).filter((node) =>
      seen.state !== "held" || !hasExitedSilently(seen.nodes[node])
    ),
    frozen: [],
    moved: [],
  } as const;
  const command = ["apply", target.service];
  const apply: CandidateWay = {
    rung: RUNG_OF[change.case] ?? "correct",
    action,
    loses: lossInSameCluster(input),
    preconditions: toWork(action.failed),
    remedies: [quorate(...command)],
    command,
  };
  if (change.case !== "restart") return [apply];

  // The survey has shown that these members cannot start, and that `recover` can rebuild their data.
  if (started.every((node) => copies.surveyed?.[node]?.replayable)) {
    const attempts = newClusters(input, copies, true);
    if (attempts.some(isOpen)) return attempts;
  }
  const moved = uncorrected.flatMap((node) => seen.nodes[node] ?? []).filter((facts) =>
    hasMoved(facts) && hasFailed(facts)
  );
  // Without a quorum, `apply` does not restart a frozen member, and the election may need its vote.
  const frozen = Object.values(seen.nodes).filter(isFrozen).map(({ node }) => node);
  if (moved.length === 0) {
    return [{
      ...apply,
      action: { ...action, frozen },
      preconditions: toWork([...action.failed, ...frozen]),
    }];
  }
  // The former addresses may be gone for good, so a new cluster is the alternative.
  const preconditions = moved.map((
    { node, staleAddress: address = "" },
  ) => ({ kind: "hasAddress", node, address } as const));
  return [{ ...apply, action: { ...action, moved }, preconditions }, ...newClusters(input, copies, true)];
}

function forRefusals(input: Input, unjudged: readonly Refusal[], copies: Copies): readonly Attempt[] {
  const refusals = unjudged.filter((refusal) => !isUseless(input, refusal)).map((refusal) =>
    judgeAdvice(input, refusal)
  );
  const toUnlisted = waysToUnlistedCluster(input, refusals, copies);
  if (toUnlisted !== undefined) return toUnlisted;
  if (input.seen.state !== "held") {
    return refusals.flatMap((refusal) => withoutQuorum(input, refusal, copies));
  }
  return refusals.flatMap((
    refusal,
  ) => [sharedAdvice(input, refusal, refusals), ...memberWays(input, refusal)]);
}

function withoutQuorum(input: Input, refusal: Refusal, copies: Copies): readonly Attempt[] {
  const { reason } = refusal;
  const own = ownAdvice(input, refusal);
  if (reason?.kind === "quorumUnknown") return [restoreView(input, own, reason.nodes)];
  if (reason?.kind === "quorumLost") {
    // A rule other than S19 knows why the quorum is lost, and has said what helps.
    const start = refusal.rule === "S19" ? startAgain(input, reason, copies) : own;
    return forLostQuorum(input, reason, start, copies);
  }
  // Members that were wiped and started again also look new, so a snapshot may have their data.
  if (neverHadQuorum(input)) {
    const fromSnapshot = restores(input, copies).filter(isOpen);
    return [own, ...copies.hasSnapshot === false ? fromSnapshot.map(asLastResort) : fromSnapshot];
  }
  if (isAboutOwnData(input, refusal)) {
    const claim = claimData(input);
    return claim === undefined ? [own, ...newClusters(input, copies, false)] : [own, claim];
  }
  const manualStart = startByHand(input, refusal);
  return manualStart === undefined ? [own] : [manualStart, ...restores(input, copies).filter(isOpen)];
}

/** The repair options for a lost quorum. `start` is the option of starting the members again, if that is possible. */
function forLostQuorum(
  input: Input,
  { voters, missing, needed }: Reason<"quorumLost">,
  start: CandidateWay | undefined,
  copies: Copies,
): readonly Attempt[] {
  // Members with expired certificates may still serve their clients, so nothing that stops them is advised.
  const renewal = renewalOf(toRenew(input.seen, voters - missing.length - needed, missing));
  if (renewal !== undefined) {
    return [{ rung: "correct", loses: lossInSameCluster(input), remedies: [], ...renewal }];
  }
  const attempts = newClusters(input, copies, start !== undefined);
  // A voter that is not in the config may be running, so do not treat it as lost.
  const addition = addUnlistedVoters(input, awaitedVoters(input, missing, copies));
  if (addition !== undefined) {
    return [start?.action.kind === "bringBack" ? start : addition, ...attempts.map(asLastResort)];
  }
  if (start === undefined) return attempts;
  if (hasMajorityWithData(input)) return [start, ...attempts.map(asLastResort)];
  // Check whether the members' data is intact, because neither waiting nor a restart repairs damaged data.
  const { nodes } = input.seen;
  const isUnexplained = start.action.kind === "enableElection" && !start.action.isExplained;
  const isDamageTheCause = isUnexplained && Object.values(nodes).some(logsDamage);
  const hasIntactDisk = attempts.filter(isOpen).some(({ source, node = "" }) =>
    source === "disk" && !logsDamage(nodes[node])
  );
  return isDamageTheCause && hasIntactDisk ? attempts : [start, ...attempts];
}

const asLastResort = (attempt: Attempt): Attempt =>
  isOpen(attempt) ? { ...attempt, isLastResort: true } : attempt;

/** While the quorum is unknown, the cluster may be serving. So the only advice is to let Quorate query these nodes. */
function restoreView({ seen }: Input, own: CandidateWay, nodes: readonly string[]): CandidateWay {
  const renewal = renewalOf(toRenew(seen, Math.floor((nodes.length - 1) / 2)));
  if (renewal !== undefined) return { ...own, ...renewal, isOwnAdvice: false };
  const causes = causesIn(seen);
  const way: CandidateWay = { ...own, loses: causes?.loses ?? UNKNOWN_LOSS, restoresView: true };
  const failed = failedAmong(seen, nodes);
  if (causes !== undefined || failed.length === 0) return way;
  return {
    ...way,
    action: { kind: "readLog", nodes: failed },
    preconditions: toWork(failed),
    isOwnAdvice: false,
  };
}

function renewalOf(
  renewal: ReturnType<typeof toRenew>,
): Pick<CandidateWay, "action" | "preconditions"> | undefined {
  return renewal &&
    { action: { kind: "cure", tests: [renewal] }, preconditions: renewal.preconditions };
}
