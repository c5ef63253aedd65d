/**
 * The repair options that follow from the verdict, with those for the most urgent problem first. Pure.
 *
 * @module
 */
import type { Change, Verdict } from "../../model/runs/change.ts";
import { tryKey } from "../../model/runs/change_key.ts";
import type { Problem } from "../../model/problems/problem.ts";
import { distinct, isRefusal, type Refusal } from "../../model/problems/refusal.ts";
import { alarms } from "../../rules/reports/refused_writes_and_alarms.ts";
import { failedBefore } from "../../rules/steps/retry_backoff.ts";
import { restartOfFrozen } from "../assessment/future.ts";
import type { Input } from "../input.ts";
import { isRoutine } from "../assessment/pending.ts";
import type { CandidateWay } from "./candidate.ts";
import type { Copies } from "./copies.ts";
import { blockedPathsOf } from "./member.ts";
import { ownAdvice } from "./own_advice.ts";
import { tryRungs, waysPast } from "./way_out.ts";

export const curesAlarm = (change: Change): boolean => change.case === "task" && change.cures !== undefined;

/** Why the pending change failed at its last try. */
export const lastFailureOf = ({ memory }: Input, verdict: Verdict): Refusal | undefined =>
  verdict.kind === "change" ? failedBefore(memory, tryKey(verdict.change)) : undefined;

export function waysOfVerdict(
  input: Input,
  verdict: Verdict,
  problems: readonly Problem[],
  copies: Copies,
): readonly CandidateWay[] {
  // Put the advice for the last failure first, because `apply` would only repeat that failure. Without a quorum, the
  // verdict's options already begin with its cause.
  const failure = lastFailureOf(input, verdict);
  if (failure !== undefined && input.seen.state === "held") {
    return waysPast(input, [failure, ...alarms(input.seen)], copies);
  }

  const ways = withWaitingEdit(input, tryRungs(input, verdict, copies).open);
  // The verdict can only advise a search for the cause, so a known cause comes first.
  const reason = problems[0]?.reason;
  if (reason?.kind === "notServing") return [...waysForKnownCause(input, reason.node), ...ways];

  // The verdict solves none of the problems, so their own advice comes first.
  const canWait = verdict.kind === "steady" || (verdict.kind === "change" && isRoutine(verdict.change));
  if (canWait) return [...waysPast(input, problems.filter(isRefusal), copies), ...ways];

  // Otherwise the verdict's options come first. An alarm that the pending change does not clear still needs the
  // operator afterwards.
  const leavesAlarms = verdict.kind === "change" && !curesAlarm(verdict.change);
  return leavesAlarms ? [...ways, ...waysPast(input, alarms(input.seen), copies)] : ways;
}

/** If the config already takes a lost host out, the operator has given it up. The next action lets that edit through. */
function withWaitingEdit(input: Input, ways: readonly CandidateWay[]): readonly CandidateWay[] {
  const edits = ways.flatMap(({ action }) =>
    action.kind === "waitingEdit" && !input.seen.nodes[action.node]?.reached ? [action] : []
  );
  if (edits[0] === undefined) return ways;
  const isGivenUp = (node: string | undefined): boolean => edits.some((edit) => edit.node === node);
  const others = ways.filter(({ node, preconditions }) =>
    !isGivenUp(node) && !preconditions.some((one) => "node" in one && isGivenUp(one.node))
  );
  return [ownAdvice(input, edits[0].hold), ...others];
}

/**
 * The options for a running member that is known to be frozen or cut off. They spare the operator the search for the
 * cause.
 */
function waysForKnownCause(input: Input, node: string): readonly CandidateWay[] {
  const restart = restartOfFrozen(input, node);
  if (restart !== undefined) return tryRungs(input, restart).open;
  return waysPast(input, distinct([blockedPathsOf(input, node)]));
}
