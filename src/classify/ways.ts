/**
 * Orders the repair options of an assessed state, so that the first option addresses the most urgent problem. Pure.
 *
 * @module
 */
import type { Change, Verdict } from "../model/change.ts";
import { tryKey } from "../model/change_key.ts";
import type { Problem } from "../model/problem.ts";
import { distinct, isRefusal, type Refusal } from "../model/refusal.ts";
import type { Way } from "../model/way.ts";
import { alarms } from "../rules/reports/refused_writes_and_alarms.ts";
import { failedBefore } from "../rules/retry_backoff.ts";
import { servesOldData } from "../rules/s32_rollback.ts";
import { restartOfFrozen } from "./future.ts";
import type { Input } from "./input.ts";
import { outdatedConfig } from "./outdated_config.ts";
import { isRoutine } from "./pending.ts";
import { withSetAsideData } from "./set_aside_way.ts";
import type { Copies } from "./way_out/copies.ts";
import { blockedPathsOf } from "./way_out/member.ts";
import { wayOut } from "./way_out/way_out.ts";

export const curesAlarm = (change: Change): boolean => change.case === "task" && change.cures !== undefined;

/** Why the pending change failed at its last try. */
export const lastFailureOf = ({ memory }: Input, verdict: Verdict): Refusal | undefined =>
  verdict.kind === "change" ? failedBefore(memory, tryKey(verdict.change)) : undefined;

export function waysOf(
  input: Input,
  verdict: Verdict,
  problems: readonly Problem[],
  copies: Copies,
): readonly Way[] {
  const ways = [
    ...verdict.kind === "change" ? toCurrentConfig(input) : [],
    ...withSetAsideData(input, waysOfVerdict(input, verdict, problems, copies)),
  ];
  const refusals = servesOldData(input.seen);
  if (refusals.length === 0) return ways;
  // Each new write makes it harder to go back, so the decision about a rollback comes before any repair.
  const decisions = wayOut(input, { kind: "refused", refusals }, copies).ways;
  return [...decisions, ...ways.filter((way) => decisions.every(({ text }) => text !== way.text))];
}

/** If the config is outdated, correcting it comes before the change that it asks for. */
function toCurrentConfig(input: Input): readonly Way[] {
  const { unblock: text, preconditions = [] } = outdatedConfig(input) ?? {};
  if (text === undefined) return [];
  return [{ rung: "correct", text, instruction: text, preconditions, remedies: [], loses: null }];
}

function waysOfVerdict(
  input: Input,
  verdict: Verdict,
  problems: readonly Problem[],
  copies: Copies,
): readonly Way[] {
  const waysPast = (refusals: readonly Refusal[]) =>
    wayOut(input, { kind: "refused", refusals }, copies).ways;

  // Put the advice for the last failure first, because `apply` would only repeat that failure. Without a quorum, the
  // verdict's options already begin with its cause.
  const failure = lastFailureOf(input, verdict);
  if (failure !== undefined && input.seen.state === "held") return waysPast([failure, ...alarms(input.seen)]);

  const { ways } = wayOut(input, verdict, copies);
  // The verdict can only advise a search for the cause, so a known cause comes first.
  const reason = problems[0]?.reason;
  if (reason?.kind === "notServing") return [...waysForKnownCause(input, reason.node), ...ways];

  // The verdict solves none of the problems, so their own advice comes first.
  const canWait = verdict.kind === "steady" || (verdict.kind === "change" && isRoutine(verdict.change));
  if (canWait) return [...waysPast(problems.filter(isRefusal)), ...ways];

  // Otherwise the verdict's options come first. An alarm that the pending change does not clear still needs the
  // operator afterwards.
  const leavesAlarms = verdict.kind === "change" && !curesAlarm(verdict.change);
  return leavesAlarms ? [...ways, ...waysPast(alarms(input.seen))] : ways;
}

/**
 * The options for a running member that is known to be frozen or cut off. They spare the operator the search for the
 * cause.
 */
function waysForKnownCause(input: Input, node: string): readonly Way[] {
  const restart = restartOfFrozen(input, node);
  if (restart !== undefined) return wayOut(input, restart).ways;
  return wayOut(input, { kind: "refused", refusals: distinct([blockedPathsOf(input, node)]) }).ways;
}
