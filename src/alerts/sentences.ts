/**
 * The sentences of an alert: the state of the service, what Quorate did, and the details of any trouble.
 *
 * @module
 */
import { changeTitle, type NamedChange } from "../model/runs/change.ts";
import { summaryOf } from "../model/problems/diagnosis.ts";
import { duration } from "../model/text/duration.ts";
import type { Assessed } from "../model/runs/event.ts";
import { errorOf } from "../model/runs/failure.ts";
import { isRefusal, keyOf, type Refusal } from "../model/problems/refusal.ts";
import { sectionsOf } from "../report/first_screen.ts";
import { headlineOf, isRecovery, isUpgradePause, remedySentence, situationOf } from "../report/headline.ts";
import { sentence } from "../report/sentence.ts";
import { serviceStateText } from "../report/state_text.ts";
import { joinsOfSpares, matchesConfig, type RunSummary, servesAgain, sparesIn } from "./run_summary.ts";

/** The sentences of an alert. A sentence that does not apply is undefined. */
export type Sentences = readonly (string | undefined)[];

/** The sentences about the service's state, with which every alert begins. */
export function stateSentences({ state, isStateOutdated }: RunSummary): string {
  const text = serviceStateText(state);
  return isStateOutdated && state !== undefined
    ? `state not checked since the last step. Before it: ${text}`
    : text;
}

export function changeSentences(
  summary: RunSummary,
  refusals: readonly Refusal[],
  since?: string,
): Sentences {
  const pause = refusals.find(isUpgradePause);
  if (pause !== undefined) {
    return [
      sentence(situationOf(pause) ?? pause.evidence),
      `Next: ${inOneLine(pause.unblock)}.`,
      summary.done.length === 0 ? undefined : `Completed before: ${titlesOf(summary.done)}.`,
    ];
  }
  // A later change that fails does not undo the earlier ones.
  const isComplete = (change: NamedChange): boolean =>
    summary.done.some((done) => changeTitle(done) === changeTitle(change));
  const hasEnded = matchesConfig(summary) || summary.failure?.hook !== undefined;
  const completed = summary.changes.filter((change) => hasEnded || isComplete(change));
  const pending = summary.changes.filter((change) => !completed.includes(change));
  const start = since === undefined ? "" : ` since ${since}`;
  return [
    completed.length === 0 ? undefined : `Completed${start}: ${titlesOf(completed)}.`,
    pending.length === 0 ? undefined : `In progress${start}: ${titlesOf(pending)}.`,
    outageText(summary),
    sparesText(summary),
  ];
}

/** The sentences with which a recovery alert begins. `isOnlyQuorum`: the quorum has returned, but the incident continues. */
export function recoverySentences(summary: RunSummary, isOnlyQuorum: boolean, since?: string): Sentences {
  const { done, outage, time } = summary;
  const lengthMs = since === undefined || isOnlyQuorum ? 0 : Date.parse(time) - Date.parse(since);
  const isBack = servesAgain(summary) || isOnlyQuorum || (outage !== undefined && !matchesConfig(summary));
  const state = isBack ? "The cluster serves again" : "Resolved";
  // Any other change may only have coincided with an operator's fix, so it gets no credit.
  const cures = done.filter((one) => isRecovery(one) || (one.case === "restart" && outage !== undefined));
  const others = done.filter((one) => !cures.includes(one));
  return [
    cures.length === 0 ? `${state}.` : `${state} after ${titlesOf(cures)}.`,
    others.length === 0 ? undefined : `Completed meanwhile: ${titlesOf(others)}.`,
    outageText(summary) ??
      (lengthMs >= 1_000 ? `The incident lasted at least ${duration(lengthMs)}.` : undefined),
    sparesText(summary),
    stillBroken(summary),
  ];
}

/** All that is wrong, with the evidence and every option. `assessed` supplies the first screen of `status`. */
export function detailSentences(
  summary: RunSummary,
  refusals: readonly Refusal[],
  assessed: Assessed | undefined,
): Sentences {
  const { failure, end, done, diagnoses = [] } = summary;
  const headline = headlineOf(refusals);
  const error = failure && errorOf(failure);
  const first = assessed?.assessment.problems[0];
  const further = refusals.filter((refusal) =>
    first === undefined || !isRefusal(first) || keyOf(refusal) !== keyOf(first)
  );
  return [
    end?.outcome === "failed"
      ? sentence([failureHeadline(summary), failure?.what ?? end.why].filter(Boolean).join(": "))
      : undefined,
    error && `Error: ${error}.`,
    failure && `Fix: ${inOneLine(failure.next)}.`,
    headline && sentence(headline),
    ...assessed === undefined ? [] : screenSentences(assessed),
    ...further.map((refusal) => `Problem: ${refusal.evidence}. ${adviceText(summary, refusal)}`),
    outageText(summary),
    done.length === 0 ? undefined : `Completed: ${titlesOf(done)}.`,
    ...diagnoses.map((one) => `Evidence on ${one.node}: ${summaryOf(one).join("; ")}.`),
  ];
}

/** What the first screen of `status` says about the first problem. */
function screenSentences({ assessment, ...assessed }: Assessed): readonly string[] {
  return sectionsOf({ ...assessed, assessment: { ...assessment, problems: assessment.problems.slice(0, 1) } })
    .map(({ label, paragraphs, commands = [] }) =>
      [`${label}:`, ...paragraphs.map(inOneLine), ...commands.map((command) => `\`${command}\`.`)].join(" ")
    );
}

/** What has failed, such as "Add n4 failed (step start:n4 on n4)". */
export function failureHeadline({ failure, changes, done }: RunSummary): string {
  const unfinished = changes.length > done.length ? changes.at(-1) : undefined;
  const change = unfinished === undefined ? "the run" : changeTitle(unfinished);
  const work = failure?.hook === undefined ? change : `the hook ${failure.hook}`;
  const place = failure === undefined ? "" : ` (step ${failure.step} on ${failure.on})`;
  return `${work.charAt(0).toUpperCase()}${work.slice(1)} failed${place}`;
}

const adviceText = ({ done }: RunSummary, refusal: Refusal): string =>
  remedySentence(refusal, done.some(isRecovery)) ?? `Fix: ${inOneLine(refusal.unblock)}.`;

/** Says how long the outage lasted. The loss may have begun before Quorate noticed it. */
function outageText({ outage }: RunSummary): string | undefined {
  if (outage?.until === undefined) return undefined;
  const length = duration(Date.parse(outage.until) - Date.parse(outage.since));
  const start = outage.since.slice(0, 19).replace("T", " ");
  return `The quorum was lost for at least ${length}, from ${start} UTC.`;
}

/** Describes the spares that have joined, for example "n2 is down, and the spare n4 stands in for it. 1 spare is left." */
function sparesText(summary: RunSummary): string | undefined {
  const joined = joinsOfSpares(summary, summary.done);
  const left = sparesIn(summary)?.ready.length;
  if (joined.length === 0) return undefined;
  return [
    ...joined.map(({ spare, member, isDown }) =>
      `${member} ${isDown ? "is down" : "has failed"}, and the spare ${spare} stands in for it.`
    ),
    `${left || "No"} ${left !== undefined && left > 1 ? "spares are" : "spare is"} left.`,
  ].join(" ");
}

/**
 * Names the protections that are still broken, so that the end of a service's incident does not read as if all were
 * well.
 */
function stillBroken(summary: RunSummary): string | undefined {
  // `sparesText` has counted the spares already.
  const countsSpares = joinsOfSpares(summary, summary.done).length > 0;
  const open = (summary.protections ?? []).filter(({ name, state }) =>
    state === "broken" && name !== "alerts" && !(name === "spares" && countsSpares)
  );
  return open.length === 0
    ? undefined
    : `Still open: ${
      open.map(({ evidence }) => evidence).join("; ")
    }. See \`quorate status ${summary.service}\`.`;
}

/** Joins a fix into one line. In a fix, each command is on a line of its own. */
export const inOneLine = (text: string): string => text.replaceAll(":\n", ": ").replaceAll("\n", "; ");

export const titlesOf = (changes: RunSummary["changes"]): string => changes.map(changeTitle).join(", ");
