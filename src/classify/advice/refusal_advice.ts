/**
 * Adds the ways out to the refusals of a verdict, so that an alert or a journal entry has complete advice.
 *
 * @module
 */
import type { Verdict } from "../../model/runs/change.ts";
import { adviceOf, keyOf, needsOperator, type Refusal } from "../../model/problems/refusal.ts";
import type { Remedy } from "../../model/advice/remedy.ts";
import { type ClosedWay, startsNewCluster } from "../../model/advice/way.ts";
import type { Input } from "../input.ts";
import { type CandidateWay, firstStepOf } from "./candidate.ts";
import { judgeAdvice } from "./manual_advice.ts";
import { tryRungs } from "./way_out.ts";
import { type Advice, adviceText } from "./wording.ts";

export function withAdvice(input: Input, verdict: Verdict): Verdict {
  if (verdict.kind === "steady" || verdict.kind === "change") return verdict;
  if (verdict.kind === "quorumLost") return { ...verdict, refusal: advised(input, verdict.refusal) };
  return { ...verdict, refusals: verdict.refusals.map((refusal) => advised(input, refusal)) };
}

/** The refusal with the remedies of all ways, and with a text that names the best of them. */
export function advised(input: Input, unjudged: Refusal): Refusal {
  const refusal = judgeAdvice(input, unjudged);
  if (!needsOperator(refusal)) return refusal;
  const { open, closed } = tryRungs(input, { kind: "refused", refusals: [refusal] });
  // Do not mention `restore` if a recovery is possible. If the disk turns out to be unusable, `recover` itself refers
  // to `restore`.
  const canRecover =
    open.find((way) => startsNewCluster(way) && way.source !== "awaited")?.rung === "recover";
  const [first, ...others] = open.filter(({ rung }) => rung !== "restore" || !canRecover);
  if (first === undefined) return refusal;
  if (first.isOwnAdvice && others.length === 0 && closed.length === 0) return refusal;

  const preconditions = [...first.preconditions];
  // If the second option has no remedies, its preconditions are all that it consists of, so include them.
  const [second] = others;
  if (second?.remedies.length === 0) preconditions.push(...second.preconditions);
  const advice = adviceOf(remediesOf([first, ...others]), preconditions);
  if (advice === undefined) return refusal;

  const ways = [first, ...alternativesToName(others.filter(({ isLastResort }) => !isLastResort))] as const;
  const hasNoUsableData = closed.some(({ objections }) =>
    objections.some(({ reason }) => reason?.kind === "noData")
  );
  const { remedies: _remedies, ...rest } = refusal;
  return {
    ...rest,
    // Set no `firstStep` if the alternative is to claim the data. Only the operator knows whose data it is, so both
    // options must be shown together.
    ...first.isOwnAdvice && second?.action.kind !== "claimData" &&
      { firstStep: firstStepOf(refusal) },
    unblock: adviceText(input, { ways, hasNoUsableData, limit: unmentionedLimit(closed, ways) }),
    preconditions,
    ...advice,
  };
}

function remediesOf(ways: readonly CandidateWay[]): readonly Remedy[] {
  const remedies = ways.flatMap((way) => way.remedies);
  return [...new Map(remedies.map((remedy) => [JSON.stringify(remedy), remedy])).values()];
}

/**
 * The options to name in the advice. A missing disk may never return, so the list continues up to the first option that
 * does not wait for one.
 */
function alternativesToName(ways: readonly CandidateWay[]): readonly CandidateWay[] {
  const last = ways.findIndex(({ source }) => source !== "awaited");
  return last < 0 ? ways : ways.slice(0, last + 1);
}

const isLimit = ({ reason, remedies = [] }: Refusal): boolean =>
  reason?.kind === "unsupported" || remedies.some((remedy) => remedy.do === "set");

/**
 * The first kind of repair that the plugin does not support, or that needs a line in the config, unless one of the options
 * already mentions that.
 */
function unmentionedLimit(closed: readonly ClosedWay[], ways: readonly CandidateWay[]): Advice["limit"] {
  const mentioned = ways.flatMap(({ action }) => {
    if (action.kind === "liftObjections") return action.objections;
    return "toLift" in action ? action.toLift : [];
  }).map(keyOf);
  for (const { rung, objections } of closed) {
    const objection = objections.find((one) => isLimit(one) && !mentioned.includes(keyOf(one)));
    if (objection !== undefined) return { rung, objection };
  }
  return undefined;
}
