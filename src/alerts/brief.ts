/**
 * The short text of an alert about trouble: what is wrong, and one action. It selects whole statements and cuts none,
 * because a part of an action, or of a quoted error, may lack its condition.
 *
 * @module
 */
import type { DiagnosisFinding } from "../model/problems/diagnosis.ts";
import type { Assessed } from "../model/runs/event.ts";
import { errorOf } from "../model/runs/failure.ts";
import { nodesOf, type Problem } from "../model/problems/problem.ts";
import type { ProtectionProblem } from "../model/problems/protection.ts";
import { isRefusal, keyOf, type Refusal } from "../model/problems/refusal.ts";
import { sectionsOf } from "../report/first_screen.ts";
import { count } from "../report/format.ts";
import { isRecovery, remedyOf, situationOf } from "../report/headline.ts";
import { sentence } from "../report/sentence.ts";
import { isContradiction } from "../model/problems/contradiction.ts";
import { seesNoMember } from "./problems.ts";
import type { RunSummary } from "./run_summary.ts";
import { failureHeadline, inOneLine, stateSentences, titlesOf } from "./sentences.ts";

/** The limit for the state and the brief together. */
const MOST_WORDS = 56;

const OWN_NETWORK = "The cause may be the management node's own network.";

interface Trouble {
  /** The ways to say what is wrong, the most informative first. Each is enough to understand `action`. */
  readonly wordings: readonly string[];
  /** What is wrong, if no wording fits. */
  readonly headline: string;
  readonly action: string | undefined;
  /** The further problems. */
  readonly others: readonly Refusal[];
}

/** The best text that fits. If the action does not fit beside the cause, the text refers to the command that shows it. */
function briefOf(
  summary: RunSummary,
  trouble: Trouble,
  changes: RunSummary["changes"],
  see = `status ${summary.service}`,
): string {
  const { wordings, headline, action, others } = trouble;
  const pointer = `See \`quorate ${see}\`.`;
  // The changes of this run get no alert of their own.
  const rest = [alsoText(summary, others), completedText(changes)];
  const textOf = (what: string, next: string): string =>
    [what, `Next: ${next}`, ...rest].filter(Boolean).join(" ");
  const fits = (text: string): boolean =>
    `${stateSentences(summary)} ${text}`.split(/\s+/).length <= MOST_WORDS;
  const candidates = [action ?? pointer, pointer].flatMap((next) =>
    wordings.map((what) => textOf(what, next))
  );
  return candidates.find(fits) ?? textOf(headline, pointer);
}

function alsoText({ state }: RunSummary, others: readonly Refusal[]): string | undefined {
  // The state has named the members that are down.
  const unnamed = others.filter(({ reason }) =>
    reason?.kind !== "memberSilent" || state?.faults[reason.node ?? ""] === undefined
  );
  const [situation] = unnamed.flatMap((refusal) => situationOf(refusal) ?? []);
  if (situation === undefined) {
    return unnamed.length === 0 ? undefined : `Also: ${count(unnamed.length, "further problem")}.`;
  }
  return `Also: ${situation}${unnamed.length === 1 ? "" : `, and ${unnamed.length - 1} more`}.`;
}

function completedText(changes: RunSummary["changes"]): string | undefined {
  if (changes.length === 0) return undefined;
  const earlier = changes.length > 1 ? `, and ${changes.length - 1} more` : "";
  // Name a change of the members, rather than the record or the task that has followed it.
  const main = changes.findLast((change) => change.case !== "task" && !change.latchOnly) ?? changes[0];
  return `Completed: ${titlesOf(changes.filter((change) => change === main))}${earlier}.`;
}

/** The brief of a failed run. */
export function failureBrief(summary: RunSummary, refusals: readonly Refusal[], done = summary.done): string {
  const { failure, end, run } = summary;
  const headline = failureHeadline(summary);
  const error = failure === undefined ? end?.why : errorOf(failure) ?? failure.what;
  // The output of a failed start has several lines of the log, of which the diagnosis has chosen one.
  const logged = summary.diagnoses?.find(({ node }) => node === failure?.on)?.lead?.error;
  const errors = [error, logged].flatMap((text) => text === undefined ? [] : `${headline}: ${text}.`);
  // An error often shows only the symptom, such as a file that cannot be opened. A finding shows what has changed.
  const finding = findingText(summary, failure && [failure.on], "differs");
  const wordings = finding === undefined
    ? errors
    : [...errors, `${headline}.`].map((what) => `${what} ${finding}`);
  // Keep the cause even if it is too long, because nothing else says what is wrong.
  const [shortest = `${headline}.`] = wordings.toSorted((one, other) => one.length - other.length);
  const action = failure && sentence(inOneLine(failure.next));
  return briefOf(summary, { wordings, headline: shortest, action, others: refusals }, done, `journal ${run}`);
}

/**
 * The brief of a refusal or a lost quorum. `news` is the problem that an open incident has gained. Without it, the brief
 * has the first problem and the action of `status`.
 */
export function refusalBrief(
  summary: RunSummary,
  refusals: readonly Refusal[],
  news?: Problem,
): string {
  const isLost = summary.end?.outcome === "quorumLost";
  const assessed = summary.refusals.length > 0 ? summary.assessed : undefined;
  const first = assessed?.assessment.problems[0];
  // A problem of a protection has an incident of its own.
  const elsewhere = new Set(summary.protections?.flatMap(({ problems = [] }) => problems.map(keyOf)));
  const isOwn = (problem: Problem | undefined): boolean =>
    problem !== undefined && (isLost || !elsewhere.has(identityOf(problem)));
  const lead = [news, first, ...refusals].find(isOwn) ?? refusals[0];
  const isLead = (problem: Problem | undefined): boolean =>
    problem !== undefined && lead !== undefined && identityOf(problem) === identityOf(lead);
  const screen = assessed !== undefined && isLead(first) ? screenOf(assessed) : undefined;
  const named = lead !== undefined && isRefusal(lead) ? situationOf(lead) : undefined;
  const isInState = summary.state?.availability === "notServing" && summary.state.quorum.voters > 0;
  const lost = isInState ? "" : "The quorum is lost.";
  const headline = isLost ? lost : named && sentence(named);
  const evidence = screen?.problem ?? (lead && sentence(lead.evidence));
  const isSilent = lead?.reason?.kind === "reachesNobody" || seesNoMember(summary);
  // A finding says why a member does not work. Beside doubts about who a node is, it would only be a symptom.
  const isAboutIdentity = lead !== undefined &&
    (isContradiction(lead) || (isRefusal(lead) && ["S3", "S15"].includes(lead.rule)));
  const finding = isAboutIdentity ? undefined : findingText(summary, lead && nodesOf(lead));
  const cause = isSilent ? OWN_NETWORK : screen?.cause ?? finding;
  // Advice often refers to its evidence. That for a lost quorum names its nodes, and is too urgent to leave out.
  const wordings = cause === undefined
    ? [evidence, isLost ? headline : undefined]
    : [evidence, isLost || isSilent ? headline : undefined].map((what) => what && `${what} ${cause}`);
  return briefOf(summary, {
    wordings: [...wordings, isSilent ? undefined : screen?.cause].filter((text) => text !== undefined),
    headline: `${headline ?? "A change is blocked."}${cause === undefined ? "" : ` ${cause}`}`.trim(),
    // The screen's advice for an approval also says how to make it permanent.
    action: lead?.reason?.kind === "notAllowed"
      ? adviceOf(summary, lead)
      : screen?.action ?? adviceOf(summary, lead),
    others: refusals.filter((refusal) =>
      isOwn(refusal) && !isLead(refusal) && !(isLost && refusal === refusals[0])
    ),
  }, summary.done);
}

/** The brief of the trouble that remains after a recovery. Undefined if there is none. */
export function remainingBrief(summary: RunSummary, refusals: readonly Refusal[]): string | undefined {
  // The sentences about the recovery have named the completed changes.
  if (summary.end?.outcome === "failed") return failureBrief(summary, refusals, []);
  const [first, ...others] = refusals;
  if (first === undefined) return undefined;
  const headline = sentence(situationOf(first) ?? "a change is blocked");
  const wording = remedyOf(first, false) === undefined ? sentence(first.evidence) : headline;
  return briefOf(summary, { wordings: [wording], headline, action: adviceOf(summary, first), others }, []);
}

/** The brief of a broken protection. `headline` covers all its problems, and `problem` is the one to fix first. */
export function protectionBrief(
  summary: RunSummary,
  headline: string,
  problem: ProtectionProblem | undefined,
  changes: RunSummary["changes"],
): string {
  const [short, evidence] = [sentence(headline), sentence(problem?.evidence ?? headline)];
  const whole = problem?.evidence.includes(headline) ? evidence : `${short} ${evidence}`;
  return briefOf(summary, {
    wordings: [whole, evidence],
    headline: short,
    action: adviceOf(summary, problem),
    others: [],
  }, changes);
}

const identityOf = (problem: Problem): string => isRefusal(problem) ? keyOf(problem) : problem.evidence;

function adviceOf({ done }: RunSummary, problem: Problem | undefined): string | undefined {
  if (problem === undefined || !isRefusal(problem)) return undefined;
  return sentence(
    inOneLine(remedyOf(problem, done.some(isRecovery)) ?? problem.firstStep ?? problem.unblock),
  );
}

/** The first finding of the diagnosis of one of these nodes. */
function findingText(
  { diagnoses = [] }: RunSummary,
  nodes: readonly string[] = [],
  kind?: DiagnosisFinding["kind"],
): string | undefined {
  const diagnosis = diagnoses.find(({ node }) => nodes.includes(node));
  const [finding] = diagnosis?.findings ?? [];
  return finding && (kind ?? finding.kind) === finding.kind
    ? `On ${diagnosis?.node}: ${finding.text}.`
    : undefined;
}

/** The first problem of `status`, its tested cause, and the next action with its condition and its cost. */
function screenOf(
  assessed: Assessed,
): { problem: string | undefined; cause: string | undefined; action: string | undefined } {
  const { assessment } = assessed;
  const [way] = assessment.ways;
  const sections = sectionsOf({
    ...assessed,
    assessment: { ...assessment, ways: assessment.ways.slice(0, 1) },
  });
  const [problem, cause, next, loses] = ["Problem", "Cause", "Next", "Loses"]
    .map((name) => sections.find(({ label }) => label === name));
  const texts = { problem: problem?.paragraphs[0], cause: cause?.paragraphs.join(" ") };
  if (way === undefined || next === undefined) return { ...texts, action: undefined };
  // Leave out the advice to check again, because the next run does that.
  const steps = way.command === undefined && way.instruction !== undefined
    ? [sentence(inOneLine(way.instruction.trimEnd()))]
    : [...next.paragraphs.map(inOneLine), ...(next.commands ?? []).map((command) => `\`${command}\`.`)];
  // To start the members again gives up no data, even while their data is unchecked.
  const hasCost = loses !== undefined && way.loses !== null && way.rung !== "start" && way.rung !== "wait";
  return { ...texts, action: [...steps, ...hasCost ? ["Loses:", ...loses.paragraphs] : []].join(" ") };
}
