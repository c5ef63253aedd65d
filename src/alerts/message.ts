/**
 * Builds the alert message for a run.
 *
 * @module
 */
import type { Diagnosis } from "../model/problems/diagnosis.ts";
import type { Failure, Outcome } from "../model/runs/event.ts";
import type { Problem } from "../model/problems/problem.ts";
import type { Protection, ProtectionName } from "../model/problems/protection.ts";
import type { Refusal } from "../model/problems/refusal.ts";
import { sentence } from "../report/sentence.ts";
import { statesText } from "../report/state_text.ts";
import { failureBrief, protectionBrief, refusalBrief, remainingBrief } from "./brief.ts";
import type { QuorumLoss, RunSummary } from "./run_summary.ts";
import {
  changeSentences,
  detailSentences,
  inOneLine,
  recoverySentences,
  type Sentences,
  stateSentences,
  titlesOf,
} from "./sentences.ts";

export type MessageKind = "change" | "refusal" | "failure" | "quorumLost" | "recovery";

/** The document that a webhook or a command receives. */
export interface Message {
  readonly schemaVersion: 1;
  /** `test`: an operator requested it, and nothing has happened. */
  readonly kind: MessageKind | "test";
  /** Only if clients are affected: the quorum is lost or unknown, or the service refuses writes. */
  readonly severity?: "critical";
  readonly service: string;
  /** Only if the alert is about several services: their names, beginning with `service`. */
  readonly services?: readonly string[];
  /**
   * Only for a copy of a cluster, or another cluster with the same service name: the key that distinguishes it.
   * `fingerprint` ends with this key.
   */
  readonly clusterKey?: string;
  readonly outcome: Outcome;
  /** The alert in one line; chat programs show a field of this name. */
  readonly text: string;
  /** Only in an alert about trouble: all problems, their evidence and the alternatives, of which `text` has a selection. */
  readonly details?: string;
  /**
   * The sentences about the service's state with which `text` begins, after the service's name. Omitted in a test
   * alert.
   */
  readonly state?: string;
  /** Identifies the problem. A recovery has the fingerprint of the newest problem. */
  readonly fingerprint: string;
  /** When the incident began. Like `time`, it is ISO 8601 in UTC. */
  readonly since?: string;
  readonly time: string;
  readonly run: string;
  /** The name of the management node. */
  readonly host: string;
  readonly changes: RunSummary["changes"];
  readonly refusals: readonly Refusal[];
  /** Only in a `change`: the objection that an operator has just accepted. */
  readonly accepted?: Refusal;
  readonly failure?: Failure;
  /** The first findings about each member that is not healthy. Only in an alert about a problem. */
  readonly diagnoses?: readonly Diagnosis[];
  /** Only in a `recovery` that ends a critical alert while the incident continues: the fingerprints of open problems. */
  readonly remaining?: readonly string[];
  /** In the first alert after a lost quorum has returned: when Quorate noticed the loss, and its end. */
  readonly outage?: QuorumLoss;
  /** Only in an alert that starts or ends the incident of this protection, and no other incident. */
  readonly protection?: ProtectionName;
  /** Only in a `refusal` or `recovery` that starts or ends the incident of this config file, which does not load. */
  readonly config?: string;
}

type About = Pick<Message, "host" | "fingerprint" | "since" | "remaining" | "severity">;

/**
 * Builds a message of this kind about a run that has ended. `standing` lists the problems that did not decide how the
 * run ended. `news` is the problem that an open incident has gained.
 */
export function messageOf(
  kind: MessageKind,
  summary: RunSummary,
  more: About,
  standing: readonly Refusal[] = [],
  news?: Problem,
): Message {
  const { service, run, time, changes, failure, end } = summary;
  const refusals = [...summary.refusals, ...standing];
  const outcome = end?.outcome ?? "failed";
  const diagnoses = kind === "change" || kind === "recovery" ? undefined : summary.diagnoses;
  const state = stateSentences(summary);
  const { opening, brief } = contentOf(kind, summary, refusals, more, news);
  const warnings = (summary.unplanned ?? []).map((text) => `Warning: ${text}.`);
  const assessed = kind === "refusal" || kind === "quorumLost" ? summary.assessed : undefined;
  return {
    schemaVersion: 1,
    kind,
    service,
    outcome,
    text: `${service}: ${state} ${
      textOf([...opening, ...brief === undefined ? warnings : [brief]])
    } (quorate on ${more.host})`,
    ...brief !== undefined &&
      { details: textOf([...detailSentences(summary, refusals, assessed), ...warnings]) },
    state,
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

/**
 * The message that starts a protection's incident if the protection is broken, and otherwise ends it. `changes` lists
 * changes that the message also reports. `news` is the subject of the problem that the text is about.
 */
export function protectionMessage(
  { name, state, evidence, problems = [] }: Protection,
  summary: RunSummary,
  about: About,
  changes: RunSummary["changes"] = [],
  news?: string,
): Message {
  const { service, run, time, end } = summary;
  const serviceState = stateSentences(summary);
  const sentences = state === "broken"
    ? [
      sentence(evidence),
      ...changes.length === 0 ? [] : [`Changed: ${titlesOf(changes)}.`],
      ...problems.map((one) => `Cause: ${one.evidence}.`),
      ...new Set(problems.map((one) => `Fix: ${inOneLine(one.unblock)}.`)),
    ]
    : [`Resolved (${name}): ${evidence}.`];
  const details = sentences.join(" ");
  const problem = problems.find(({ subject }) => subject === news) ?? problems[0];
  const text = state === "broken" ? protectionBrief(summary, evidence, problem, changes) : details;
  return {
    schemaVersion: 1,
    kind: state === "broken" ? "refusal" : "recovery",
    service,
    protection: name,
    outcome: end?.outcome ?? "failed",
    text: `${service}: ${serviceState} ${text} (quorate on ${about.host})`,
    ...state === "broken" && { details },
    state: serviceState,
    ...about,
    time,
    run,
    changes,
    refusals: problems.map(({ subject: _subject, nodes: _nodes, mayPass: _mayPass, ...refusal }) => refusal),
  };
}

/** Merges identical messages about several services into one. */
export function joined(messages: readonly [Message, ...Message[]]): Message {
  const [first, ...others] = messages;
  if (others.length === 0) return first;
  const services = messages.map((m) => m.service);
  const states = statesText(messages.map(({ service, state = "" }) => ({ service, state })));
  return { ...first, services, text: states + first.text.slice(`${first.service}: ${first.state}`.length) };
}

/**
 * Adds the cluster's key to a message. A copied config has the service name and the receivers of the original, and must
 * not resolve the original's incidents.
 */
export function withClusterKey(message: Message, clusterKey: string | undefined): Message {
  if (clusterKey === undefined) return message;
  const { service, text, fingerprint, remaining } = message;
  const keyed = (plain: string): string => `${plain}@${clusterKey}`;
  return {
    ...message,
    clusterKey,
    // The text starts with the name of its service.
    text: keyed(service) + text.slice(service.length),
    fingerprint: keyed(fingerprint),
    ...remaining && { remaining: remaining.map(keyed) },
  };
}

/** The sentences about what has gone well, and the short text about any trouble. */
function contentOf(
  kind: MessageKind,
  summary: RunSummary,
  refusals: readonly Refusal[],
  about: About,
  news: Problem | undefined,
): { readonly opening: Sentences; readonly brief?: string | undefined } {
  switch (kind) {
    case "change":
      return { opening: changeSentences(summary, refusals, about.since) };
    case "recovery":
      return {
        opening: recoverySentences(summary, about.remaining !== undefined, about.since),
        brief: remainingBrief(summary, refusals),
      };
    case "failure":
      return { opening: [], brief: failureBrief(summary, refusals) };
    default:
      return { opening: [], brief: refusalBrief(summary, refusals, news) };
  }
}

const textOf = (sentences: Sentences): string => sentences.filter((one) => one !== undefined).join(" ");

/** The alert that `quorate alert --test` sends. A program that reads only `text` can handle it like any other alert. */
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
