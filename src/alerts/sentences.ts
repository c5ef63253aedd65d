/**
 * The sentences of an alert: the state of the service, what Quorate did or failed to do, what helps, and then the evidence.
 * For an alert about trouble they are the `details`, and brief.ts writes the `text`.
 *
 * @module
 */
import { changeTitle } from "../model/change.ts";
import { duration } from "../model/duration.ts";
import type { Assessed } from "../model/event.ts";
import { errorOf } from "../model/failure.ts";
import { isRefusal, keyOf, type Refusal } from "../model/refusal.ts";
import { sectionsOf } from "../report/first_screen.ts";
import { headlineOf, isRecovery, isUpgradePause, remedyOf, situationOf } from "../report/headline.ts";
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
      completedText(summary),
    ];
  }
  const state = matchesConfig(summary) || summary.failure?.hook !== undefined ? "Completed" : "In progress";
  const start = since === undefined ? "" : ` since ${since}`;
  return [
    `${state}${start}: ${titlesOf(summary.changes)}.`,
    outageText(summary),
    sparesText(summary),
  ];
}

/** The sentences with which a recovery alert begins. `isOnlyQuorum`: the quorum has returned, but the incident continues. */
export function recoverySentences(summary: RunSummary, isOnlyQuorum: boolean): Sentences {
  const { done } = summary;
  const state = servesAgain(summary) || isOnlyQuorum ? "The cluster serves again" : "Resolved";
  return [
    done.length === 0 ? `${state}.` : `${state} after ${titlesOf(done)}.`,
    outageText(summary),
    sparesText(summary),
    stillBroken(summary),
  ];
}

/** The trouble that remains after a recovery. */
export const remainingSentences = (summary: RunSummary, refusals: readonly Refusal[]): Sentences => [
  ...summary.end?.outcome === "failed" ? [`Then ${failureText(summary)}`, fixText(summary)] : [],
  ...refusals.map((refusal) =>
    `Next: ${situationOf(refusal) ?? refusal.evidence}. ${adviceText(summary, refusal)}`
  ),
];

export const failureSentences = (summary: RunSummary, refusals: readonly Refusal[]): Sentences => [
  capitalized(failureText(summary)),
  outageText(summary),
  fixText(summary),
  ...refusals.map((refusal) => `Also: ${refusal.evidence}. ${adviceText(summary, refusal)}`),
  completedText(summary),
];

export const lostQuorumSentences = (summary: RunSummary, refusals: readonly Refusal[]): Sentences => [
  lostQuorumText(summary),
  ...details(summary, refusals),
];

/** Undefined if the sentences about the state have already said that the quorum is lost. */
export const lostQuorumText = ({ state }: RunSummary): string | undefined =>
  state?.availability === "notServing" && state.quorum.voters > 0 ? undefined : "The quorum is lost.";

export function refusalSentences(summary: RunSummary, refusals: readonly Refusal[]): Sentences {
  const headline = headlineOf(refusals);
  const [first, ...others] = refusals;
  if (headline !== undefined || first === undefined) {
    const news = headlineOf(refusals.filter((refusal) => !isInState(summary, refusal)));
    return [sentence(news ?? "an operator is needed"), ...details(summary, refusals)];
  }
  const cause = summary.assessed === undefined ? `: ${first.evidence}` : "";
  return [`A change is blocked${cause}.`, ...details(summary, refusals, others)];
}

/** Whether the alert's opening sentences about the state have already said that this member is down. */
export const isInState = ({ state }: RunSummary, { reason }: Refusal): boolean =>
  reason?.kind === "memberSilent" && state?.faults[reason.node ?? ""] !== undefined;

/**
 * Capitalizes the first letter. Use it only for text that begins with an ordinary word, because a name must keep its
 * case.
 */
const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * The advice and the evidence of an alert. `causes` lists the refusals whose evidence the first sentence has not
 * quoted.
 */
function details(summary: RunSummary, refusals: readonly Refusal[], causes = refusals): Sentences {
  if (summary.assessed !== undefined) {
    return [...screenSentences(summary.assessed, refusals), completedText(summary)];
  }
  return [
    ...new Set(refusals.map((refusal) => adviceText(summary, refusal))),
    ...causes.map(({ evidence }) => `Cause: ${evidence}.`),
    completedText(summary),
  ];
}

/**
 * What the first screen of `status` says about this state. The next action comes first, because some receivers cut a
 * long text off. That action concerns the first problem, so each further problem in `refusals` gets its own fix.
 */
function screenSentences(assessed: Assessed, refusals: readonly Refusal[]): readonly string[] {
  const { assessment } = assessed;
  const [first] = assessment.problems;
  const sections = sectionsOf({
    ...assessed,
    assessment: { ...assessment, problems: assessment.problems.slice(0, 1) },
  })
    .toSorted((one, other) => Number(one.label === "Problem") - Number(other.label === "Problem"));
  const firstKey = first !== undefined && isRefusal(first) ? keyOf(first) : undefined;
  const further = refusals.filter((refusal) => keyOf(refusal) !== firstKey);
  return [
    ...sections.map(({ label, paragraphs, commands = [] }) =>
      [`${label}:`, ...paragraphs.map(inOneLine), ...commands.map((command) => `\`${command}\`.`)].join(" ")
    ),
    ...further.map(({ evidence, unblock }) => `Also: ${evidence}. Fix: ${inOneLine(unblock)}.`),
  ];
}

function workText({ failure, changes, done }: RunSummary): string {
  if (failure?.hook !== undefined) return `the hook ${failure.hook}`;
  const last = changes.at(-1);
  return last === undefined || changes.length === done.length ? "the run" : changeTitle(last);
}

/** What has failed, as the subject of a sentence. */
export const failedWork = (summary: RunSummary): string => capitalized(workText(summary));

function failureText(summary: RunSummary): string {
  const { failure, end } = summary;
  const subject = workText(summary);
  if (failure === undefined) {
    return end?.why === undefined ? `${subject} failed.` : `${subject} failed: ${end.why}.`;
  }
  const sentence = `${subject} failed: ${failure.what} (step ${failure.step} on ${failure.on}).`;
  const error = errorOf(failure);
  return error === undefined ? sentence : `${sentence} Error: ${error}.`;
}

const fixText = ({ failure }: RunSummary): string | undefined =>
  failure && `Fix: ${inOneLine(failure.next)}.`;

const adviceText = ({ done }: RunSummary, refusal: Refusal): string =>
  remedyOf(refusal, done.some(isRecovery)) ?? `Fix: ${inOneLine(refusal.unblock)}.`;

const completedText = ({ done }: RunSummary): string | undefined =>
  done.length === 0 ? undefined : `Completed before: ${titlesOf(done)}.`;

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
