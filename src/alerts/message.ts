/**
 * Builds the alert message for a run.
 *
 * @module
 */
import { changeTitle } from "../model/change.ts";
import { type Diagnosis, summaryOf } from "../model/diagnosis.ts";
import type { Assessed, Failure, Outcome } from "../model/event.ts";
import { errorOf } from "../model/failure.ts";
import { duration } from "../model/duration.ts";
import { sectionsOf } from "../report/first_screen.ts";
import { isRefusal, keyOf, type Refusal } from "../model/refusal.ts";
import type { Protection, ProtectionName, SpareUse } from "../model/protection.ts";
import type { Outage, RunSummary } from "./run_summary.ts";
import {
  headlineOf,
  isRecovery,
  isUpgradePause,
  marginOf,
  remedyOf,
  rulesOf,
  situationOf,
} from "../report/headline.ts";

export type Kind = "change" | "refusal" | "failure" | "quorumLost" | "recovery";

/** The document that a webhook or a command receives. */
export interface Message {
  readonly schemaVersion: 1;
  /** `test`: an operator requested it, and nothing has happened. */
  readonly kind: Kind | "test";
  readonly service: string;
  /** Only if it is about several services: their names, `service` first. */
  readonly services?: readonly string[];
  readonly outcome: Outcome;
  /** The whole alert in one line; chat programs show a field of this name. */
  readonly text: string;
  /** Identifies the problem. A recovery has the fingerprint of the newest problem. */
  readonly fingerprint: string;
  /** When the incident began; ISO 8601 in UTC, as `time`. */
  readonly since?: string;
  readonly time: string;
  readonly run: string;
  /** The management node. */
  readonly host: string;
  readonly changes: RunSummary["changes"];
  readonly refusals: readonly Refusal[];
  /** Only in a `change`: the objection that an operator has just accepted. */
  readonly accepted?: Refusal;
  readonly failure?: Failure;
  /** The first findings about each member that is not healthy. Only in an alert about a problem. */
  readonly diagnoses?: readonly Diagnosis[];
  /** Only in a `recovery` that reports a returned quorum while the incident continues: the fingerprints of open problems. */
  readonly remaining?: readonly string[];
  /** In the first alert after a lost quorum has returned: when Quorate noticed the loss, and its end. */
  readonly outage?: Outage;
  /** Only in a `refusal` or `recovery` that starts or ends the incident of this protection, and no other incident. */
  readonly protection?: ProtectionName;
}

type About = Pick<Message, "host" | "fingerprint" | "since" | "remaining">;

/** Whether the run has ended with the service matching the config. */
export const matchesConfig = ({ end }: Pick<RunSummary, "end">): boolean =>
  end?.outcome === "steady" || end?.outcome === "converged";

/** A message of this kind about a run that has ended. `standing`: problems that did not decide how it ended. */
export function messageOf(
  kind: Kind,
  summary: RunSummary,
  more: About,
  standing: readonly Refusal[] = [],
): Message {
  const { service, run, time, changes, failure, end } = summary;
  const refusals = [...summary.refusals, ...standing];
  const outcome = end?.outcome ?? "failed";
  const diagnoses = kind === "change" || kind === "recovery" ? undefined : summary.diagnoses;
  const sentences = [
    ...sentencesOf(kind, summary, refusals, more).filter((one) => one !== undefined),
    ...(diagnoses ?? []).map((one) => `Evidence on ${one.node}: ${summaryOf(one).join("; ")}.`),
    ...(summary.unplanned ?? []).map((text) => `Warning: ${text}.`),
  ];
  const rules = refusals.length === 0 || kind === "change" ? "" : `, ${rulesOf(refusals)}`;
  return {
    schemaVersion: 1,
    kind,
    service,
    outcome,
    text: `${service}: ${sentences.join(" ")} (quorate on ${more.host}${rules})`,
    ...more,
    time,
    run,
    changes,
    refusals,
    ...(failure === undefined ? {} : { failure }),
    ...diagnoses && { diagnoses },
    ...summary.outage?.until !== undefined && { outage: summary.outage },
  };
}

/** The start of a protection's incident if it is broken, and otherwise the end. `changes`: those that it reports too. */
export function protectionMessage(
  { name, state, evidence, problems = [] }: Protection,
  { service, run, time, end, seen }: RunSummary,
  about: About,
  changes: RunSummary["changes"] = [],
): Message {
  const sentences = state === "broken"
    ? [
      `${evidence}.`,
      ...changes.length === 0 ? [] : [`Changed: ${titlesOf(changes)}.`, marginOf(seen) ?? []].flat(),
      ...problems.map((one) => `Cause: ${one.evidence}.`),
      ...new Set(problems.map((one) => `Fix: ${inOneLine(one.unblock)}.`)),
    ]
    : [`resolved (${name}): ${evidence}.`];
  return {
    schemaVersion: 1,
    kind: state === "broken" ? "refusal" : "recovery",
    service,
    protection: name,
    outcome: end?.outcome ?? "failed",
    text: `${service}: ${sentences.join(" ")} (quorate on ${about.host})`,
    ...about,
    time,
    run,
    changes,
    refusals: problems.map(({ subject: _subject, nodes: _nodes, mayPass: _mayPass, ...refusal }) => refusal),
  };
}

const sparesIn = ({ protections }: RunSummary): SpareUse | undefined =>
  protections?.find(({ name }) => name === "spares")?.spares;

/** The spares that these changes have made members. */
export const joinsOfSpares = (summary: RunSummary, changes: RunSummary["changes"]): SpareUse["inUse"] =>
  sparesIn(summary)?.inUse.filter(({ spare }) =>
    changes.some((one) => JOINS.includes(one.case) && one.subject.split("→").at(-1) === spare)
  ) ?? [];

const JOINS = ["replace", "add"];

/** "n2 is down, and the spare n4 stands in for it. 1 spare is left." */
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

/** The end of a service's incident must not read as if nothing were broken. */
function stillBroken({ protections = [] }: RunSummary): string | undefined {
  const open = protections.filter(({ name, state }) => state === "broken" && name !== "alerts");
  return open.length === 0 ? undefined : `Still open: ${open.map(({ evidence }) => evidence).join("; ")}.`;
}

/** One message in place of the same one about each service. */
export function joined(messages: readonly [Message, ...Message[]]): Message {
  const [first, ...others] = messages;
  if (others.length === 0) return first;
  const services = messages.map((m) => m.service);
  // The text starts with the name of its service.
  return { ...first, services, text: `${services.join(", ")}${first.text.slice(first.service.length)}` };
}

/** Whether this run has brought a lost cluster back. */
export const servesAgain = ({ done, end }: Pick<RunSummary, "done" | "end">): boolean =>
  done.some(isRecovery) && end?.outcome !== "quorumLost";

/** In a fix, each command has a line of its own. */
const inOneLine = (text: string): string => text.replaceAll(":\n", ": ").replaceAll("\n", "; ");

function errorText(failure: Failure): string {
  const error = errorOf(failure);
  return error === undefined ? "" : `. Error: ${error}`;
}

/** Quorate may have noticed the loss later than it began. */
const outageText = ({ outage }: RunSummary): string | undefined =>
  outage?.until === undefined
    ? undefined
    : `The quorum was lost for at least ${
      duration(Date.parse(outage.until) - Date.parse(outage.since))
    }, from ${outage.since.slice(0, 19).replace("T", " ")} UTC.`;

const titlesOf = (changes: RunSummary["changes"]): string => changes.map(changeTitle).join(", ");

/**
 * What the first screen of `status` says about this state. The next action comes first, because some receivers cut a long text off.
 * That action concerns the first problem, so each further one among `refusals` gets its own fix.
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

/** The situation, the margin, what helps, and then the evidence. */
function sentencesOf(
  kind: Kind,
  summary: RunSummary,
  refusals: readonly Refusal[],
  { since, remaining }: About,
): readonly (string | undefined)[] {
  const { changes, done, failure, end, seen } = summary;
  // The margin that was observed before a change does not hold if the change stopped halfway.
  const margin = changes.length > done.length && !matchesConfig(summary) ? undefined : marginOf(seen);
  const did = titlesOf(done);
  const completed = did === "" ? undefined : `Completed before: ${did}.`;
  const adviceOf = (refusal: Refusal): string =>
    remedyOf(refusal, done.some(isRecovery)) ?? `Fix: ${inOneLine(refusal.unblock)}.`;
  const last = changes.length > done.length || kind === "failure" ? changes.at(-1) : undefined;
  const why = failure === undefined
    ? end?.why
    : `${failure.what} (step ${failure.step} on ${failure.on})${errorText(failure)}`;
  const failed = `${last === undefined ? "the run" : changeTitle(last)} failed${
    why === undefined ? "" : `: ${why}`
  }.`;
  const fix = failure && `Fix: ${inOneLine(failure.next)}.`;
  const details = (causes: readonly Refusal[]): readonly (string | undefined)[] => {
    if (summary.assessed !== undefined) return [...screenSentences(summary.assessed, refusals), completed];
    return [
      ...new Set(refusals.map(adviceOf)),
      ...causes.map(({ evidence }) => `Cause: ${evidence}.`),
      completed,
    ];
  };
  switch (kind) {
    case "change": {
      const pause = refusals.find(isUpgradePause);
      if (pause !== undefined) {
        return [`${situationOf(pause)}.`, margin, `Next: ${inOneLine(pause.unblock)}.`, completed];
      }
      return [
        `${matchesConfig(summary) ? "completed" : "in progress"}${
          since === undefined ? "" : ` since ${since}`
        }: ${titlesOf(changes)}.`,
        outageText(summary),
        sparesText(summary),
        margin,
      ];
    }
    case "recovery":
      return [
        `${servesAgain(summary) || remaining !== undefined ? "the cluster serves again" : "resolved"}${
          did === "" ? "" : ` after ${did}`
        }.`,
        outageText(summary),
        sparesText(summary),
        margin,
        stillBroken(summary),
        ...(end?.outcome === "failed" ? [`Then ${failed}`, fix] : []),
        ...refusals.map((r) => `Next: ${situationOf(r) ?? r.evidence}. ${adviceOf(r)}`),
      ];
    case "failure":
      return [
        failed,
        outageText(summary),
        margin,
        fix,
        ...refusals.map((r) => `Also: ${r.evidence}. ${adviceOf(r)}`),
        completed,
      ];
    case "quorumLost":
      return ["the quorum is lost.", ...details(refusals)];
    case "refusal": {
      const headline = headlineOf(refusals);
      const [first, ...others] = refusals;
      if (headline !== undefined || first === undefined) {
        return [`${headline ?? "an operator is needed"}.`, margin, ...details(refusals)];
      }
      const cause = summary.assessed === undefined ? `: ${first.evidence}` : "";
      return [`a change is blocked${cause}.`, margin, ...details(others)];
    }
  }
}

/** The alert that `quorate alert --test` sends. A program that reads only `text` takes it for any other alert. */
export const testMessage = (services: readonly string[], host: string, time: string): Message => ({
  schemaVersion: 1,
  kind: "test",
  service: services[0] ?? "",
  outcome: "steady",
  text: `This is a test. Alerts for ${services.join(", ")} arrive here. (quorate on ${host})`,
  fingerprint: "test",
  time,
  run: "test",
  host,
  changes: [],
  refusals: [],
});
