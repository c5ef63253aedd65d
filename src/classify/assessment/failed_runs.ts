/**
 * Finds, in the events of past runs, why the change that is due has not been made. The result changes the report, and
 * never a verdict. Pure.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { changeTitle, type NamedChange, namedChange, type Verdict } from "../../model/runs/change.ts";
import { namedBy } from "../../model/runs/change_key.ts";
import type { Event } from "../../model/runs/event.ts";
import { errorOf } from "../../model/runs/failure.ts";
import { nodesOf, type Problem } from "../../model/problems/problem.ts";
import { spanText } from "../../model/problems/protection.ts";
import { keyOf, needsOperator, type Refusal } from "../../model/problems/refusal.ts";
import type { RuleName } from "../../model/problems/rule_name.ts";
import { quorate } from "../../model/advice/remedy.ts";

/** The tries of the due change since its last success. */
export interface FailedRuns {
  /** What has ended the newest try. */
  readonly why: Refusal;
  /** The change in words. */
  readonly title: string;
  readonly count: number;
  /** The wall-clock times of the first and the newest try. */
  readonly sinceMs: number;
  readonly lastMs: number;
}

type Run = readonly Event[];
interface Try extends Pick<FailedRuns, "why" | "title" | "lastMs"> {
  /** The refusal may concern only a moment, as when a member fails during the change. */
  readonly mayHavePassed?: boolean;
  /** The id of the step that has not succeeded. */
  readonly stepId?: string | undefined;
}

/** The longest back-off is one day. After a longer pause, a failure belongs to another incident. */
const LONGEST_PAUSE_MS = 25 * 3_600_000;

/** The failed tries of the change that the verdict makes, or holds back. `runs` has the oldest run first. */
export function failedRunsIn(runs: readonly Run[], verdict: Verdict): FailedRuns | undefined {
  const tries: Try[] = [];
  for (const [at, run] of [...runs.entries()].reverse()) {
    const found = tryIn(run, verdict);
    if (found === "done") break;
    // A run that was killed, or is in progress, has no result. It may still have passed the step that failed before.
    if (tries.length === 0 && runs.slice(at + 1).some((later) => passes(later, found, verdict))) break;
    if (found !== undefined) {
      if ((tries.at(-1)?.lastMs ?? 0) - found.lastMs > LONGEST_PAUSE_MS) break;
      tries.push(found);
    }
    // The runs before an edit had another config.
    if (run.some((event) => event.event === "runStarted" && event.configChanges !== undefined)) break;
  }
  const [newest, before] = tries;
  if (newest === undefined) return undefined;
  const isRepeated = before !== undefined && keyOf(before.why) === keyOf(newest.why);
  if (newest.mayHavePassed && !isRepeated) return undefined;
  return { ...newest, count: tries.length, sinceMs: tries.at(-1)?.lastMs ?? newest.lastMs };
}

/** How a run has ended for the due change. Undefined if the run has not tried it, as during a back-off. */
function tryIn(run: Run, verdict: Verdict): Try | "done" | undefined {
  const lastMs = Date.parse(run.at(-1)?.time ?? "");
  const refusals = refusalsIn(run);
  const [begin, ...own] = eventsOfDue(run, verdict);
  if (begin?.event !== "changeStarted") {
    const observed = run.findLast((event) => event.event === "observed");
    // A run is also steady while the change waits for its time.
    if (observed?.case === "steady" && verdict.kind !== "steady") return "done";
    if (verdict.kind !== "change") return undefined;
    const change = namedChange(verdict.change);
    // The lease, the locks and the test ports come before the first step, and only a run tries them.
    const wereAllReached = Object.values(observed?.manageable ?? {}).every(Boolean);
    const why = refusals.find((one) => (one.rule === "S20" && wereAllReached) || isRejectedPort(one, change));
    return why && { why, lastMs, title: changeTitle(change) };
  }

  const title = changeTitle(begin);
  if (own.some(({ event }) => event === "changeDone")) return "done";
  const failed = own.find((event) => event.event === "stepFailed");
  if (failed !== undefined) {
    return { why: failureOf(title, failed, verdict), lastMs, title, stepId: failed.step.id };
  }
  const why = refusals.find((one) => isOfStep(one, begin));
  const last = own.findLast((event) => event.event === "stepStarted" || event.event === "stepDone");
  const stepId = last?.event === "stepStarted" ? last.step.id : undefined;
  return why && { why, lastMs, title, stepId, mayHavePassed: !LASTING.includes(why.rule) };
}

/** The events of the run's last try of the due change, beginning with its `changeStarted`. */
function eventsOfDue(run: Run, verdict: Verdict): Run {
  const start = run.findLastIndex((event) => event.event === "changeStarted" && isDue(event, verdict));
  const next = run.findIndex(({ event }, at) => at > start && event === "changeStarted");
  return start < 0 ? [] : run.slice(start, next < 0 ? undefined : next);
}

const passes = (run: Run, failed: Try | undefined, verdict: Verdict): boolean =>
  failed !== undefined &&
  eventsOfDue(run, verdict).some((event) => event.event === "stepDone" && event.step.id === failed.stepId);

const refusalsIn = (run: Run): readonly Refusal[] =>
  run.findLast((event) => event.event === "refused")?.refusals.filter(needsOperator) ?? [];

/** An interrupted repair or replacement continues as the addition of its node. */
function workOf(
  { case: kind = "", subject }: { readonly case: string | undefined; readonly subject: string },
) {
  return ["add", "replace", "repairWiped"].includes(kind) ? subject.split("→").at(-1) : `${kind} ${subject}`;
}

/** Whether the verdict makes this change, or holds it back only for a back-off, an approval or its time. */
function isDue(change: NamedChange, verdict: Verdict): boolean {
  if (verdict.kind === "change") return workOf(namedChange(verdict.change)) === workOf(change);
  const deferred = verdict.kind === "steady" ? verdict.deferred ?? [] : [];
  return (verdict.kind === "refused" ? verdict.refusals : deferred).some(({ reason }) => {
    if (reason?.kind === "notAllowed" || reason?.kind === "deferred") {
      return reason.work.endsWith(changeTitle(change));
    }
    const isBackoff = reason?.kind === "triedJustNow" || reason?.kind === "triedInVain";
    return isBackoff && workOf(namedBy(reason.change)) === workOf(change);
  });
}

/** The refusals of a step that last until an operator acts. */
const LASTING: readonly RuleName[] = ["S12", "S18", "S22", "S28", "playbook", "plugin"];

const nodesIn = ({ subject }: NamedChange): readonly string[] => subject.split(/[ ,→]/);

/** Whether a refusal of a run that has begun this change is about that change, and no check can confirm it. */
function isOfStep(refusal: Refusal, change: NamedChange): boolean {
  const { rule, reason } = refusal;
  if (rule === "S28") return isRejectedPort(refusal, change);
  // A run continues after a failed preflight, and then also reports the refusals of other changes.
  const isOfOtherNode = rule === "S12" && !nodesOf(refusal).every((node) => nodesIn(change).includes(node));
  return !isOfOtherNode && reason?.kind !== "notAllowed" && rule !== "S8";
}

/**
 * A firewall that rejects connections to a joiner looks like a closed port, unless a run listens there. The present
 * check finds any other blocked path itself. The journal has that difference only in the text.
 */
const isRejectedPort = ({ reason, evidence }: Refusal, change: NamedChange): boolean =>
  reason?.kind === "pathBlocked" && nodesIn(change).includes(reason.to) && evidence.includes("(refused");

function failureOf(
  title: string,
  { service, step, failure }: Extract<Event, { event: "stepFailed" }>,
  verdict: Verdict,
): Refusal {
  const { on, cause, what, next } = failure;
  const place = on === "management" ? "the management node" : on;
  const error = errorOf(failure);
  // After the cure, a change that needs an approval needs it again.
  const approval = verdict.kind === "refused"
    ? verdict.refusals.find(({ reason }) => reason?.kind === "notAllowed")?.remedies?.[0]
    : undefined;
  return {
    rule: on === "management" ? "playbook" : "node",
    certainty: "proven",
    evidence: `the last run could not ${title}: its step ${step.id} failed${
      on === "everywhere" ? "" : ` on ${place}`
    }: ${error ?? what}`,
    unblock: cause === "exited" && error !== undefined ? advise({ fix: "that error", on: place }) : next,
    preconditions: [{ kind: "serviceWorks" }],
    remedies: [approval ?? quorate("apply", service)],
  };
}

/** Says since when and how often the due change has failed. */
export function historyOf({ title, count, sinceMs, lastMs }: FailedRuns, wallMs: number): Problem {
  const since = `${new Date(sinceMs).toISOString().slice(0, 19).replace("T", " ")} UTC`;
  const ago = `${spanText(wallMs - lastMs)} ago`;
  return {
    certainty: "proven",
    evidence: count === 1
      ? `1 run has failed to ${title}, at ${since} (${ago})`
      : `${count} runs have failed to ${title} since ${since}, the last one ${ago}`,
  };
}

/** The refusals that may depend on the process that runs: its keys, secrets, user and network. */
const OF_PROCESS: readonly RuleName[] = ["reach", "node", "state", "config", "plugin", "S20", "S24"];

/** What has blocked the newest run, and may not affect this command. */
export const lastRefusalsIn = (
  runs: readonly Run[],
  wallMs: number,
): readonly { readonly refusal: Refusal; readonly ageMs: number }[] => {
  const run = runs.findLast((events) => {
    const end = events.at(-1);
    return end?.event === "runEnded" && !end.isBackup;
  }) ?? [];
  const ageMs = wallMs - Date.parse(run.at(-1)?.time ?? "");
  return refusalsIn(run).filter(({ rule }) => OF_PROCESS.includes(rule)).map((refusal) => ({
    refusal,
    ageMs,
  }));
};
