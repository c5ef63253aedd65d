/**
 * Turns the state of a protection into a transition of its incident.
 *
 * @module
 */
import type { NamedChange } from "../model/runs/change.ts";
import { keyOf } from "../model/problems/refusal.ts";
import type { Protection } from "../model/problems/protection.ts";
import type { AlertOptions } from "./alert_options.ts";
import {
  ageOf,
  type Alert,
  type AlertChannel,
  type AlertIncident,
  firstSeenOf,
  ifOpen,
  newIncident,
  only,
  raise,
  resolve,
  type Transition,
  wasSent,
  withoutGone,
} from "./incident.ts";
import { protectionMessage } from "./message.ts";
import { failedByHook, joinsOfSpares, type RunSummary } from "./run_summary.ts";
import { hashOf, type TrackedProblem } from "./problems.ts";

/**
 * The protections whose incidents this run can open or close. The protection `alerts` is excluded, because an alert
 * about undelivered alerts would arrive only when it is no longer true.
 */
export const decidedProtections = ({ protections = [] }: RunSummary): readonly Protection[] =>
  protections.filter(({ name, state }) => name !== "alerts" && state !== "unknown");

/**
 * Removes the refusals that belong to a protection from the run's summary. For example, a service that is in sync is
 * refused if its CA is missing, but the run still counts as a success for the service itself.
 */
export function withoutProtectionProblems(summary: RunSummary): RunSummary {
  const { protections = [], refusals, seen, end } = summary;
  const protectionKeys = new Set(protections.flatMap(({ problems = [] }) => problems.map(keyOf)));
  const isRefused = end?.outcome === "refused" || end?.outcome === "unfinished";
  const areAllOfProtections = refusals.length > 0 &&
    refusals.every((refusal) => protectionKeys.has(keyOf(refusal)));
  if (!isRefused || !seen?.isInSync || !areAllOfProtections) return summary;
  return { ...summary, refusals: [], end: { ...end, outcome: end.changed > 0 ? "converged" : "steady" } };
}

/** The alerts that are due for one protection. `ofService` has the alerts that are due for the service itself. */
export function protectionAlerts(
  recorded: AlertIncident | undefined,
  protection: Protection,
  summary: RunSummary,
  options: AlertOptions,
  ofService: readonly Alert[],
): Transition {
  const { host, alertAfterMs } = options;
  const { time } = summary;
  if (protection.state !== "broken") {
    return resolve(
      recorded,
      options,
      {},
      (_, about) => protectionMessage(protection, summary, { host, ...about }),
    );
  }
  // A hook that has just failed a run is reported at once, as a failure.
  const failedHook = protection.name === "hooks" && failedByHook(summary) ? summary.failure?.hook : undefined;
  const problems = protection.problems.map(({ subject, evidence, mayPass = false }): TrackedProblem => ({
    evidence,
    key: subject,
    ...subject === failedHook ? { kind: "failure", mayPass: false } : { kind: "refusal", mayPass },
  })).toSorted((a, b) => Number(b.key === failedHook) - Number(a.key === failedHook));
  const incident = withProblems(recorded ?? newIncident(time), problems.map(({ key }) => key), time);
  // If a replacement uses the last spare, report both in one message, and send it at once.
  const usesSpare = (changes: readonly NamedChange[]): boolean =>
    protection.name === "spares" && joinsOfSpares(summary, changes).length > 0;
  const changesFor = (channel: AlertChannel): readonly NamedChange[] =>
    ofService.find((one) => one.channel === channel && one.message.kind === "change")?.message.changes ?? [];
  return raise(
    incident,
    options,
    (channel) =>
      problems.filter(({ key, mayPass }) =>
        !mayPass || usesSpare([...changesFor(channel), ...summary.done]) ||
        ageOf(incident.firstSeen[key] ?? time, time) >= alertAfterMs
      ),
    (channel, { key, kind }) => {
      const changes = changesFor(channel);
      const about = aboutOf(incident, protection, key, summary, host);
      const isFailure = kind === "failure";
      const message = {
        ...protectionMessage(protection, summary, about, isFailure || usesSpare(changes) ? changes : [], key),
        ...isFailure && summary.failure && { kind, failure: summary.failure },
      };
      // An alert lists all problems, including those that are not due yet.
      return { channel, message, reports: problems.map((one) => one.key) };
    },
  );
}

/** Repeats the first problem that the channel has received, unless this run sends it an alert anyway. */
export function protectionReminders(
  channel: AlertChannel,
  { incident, alerts }: Transition,
  protection: Protection,
  summary: RunSummary,
  { host }: AlertOptions,
): readonly Alert[] {
  const sent = protection.problems?.find(({ subject }) => wasSent(incident, subject, channel));
  if (incident === undefined || sent === undefined || alerts.some((one) => one.channel === channel)) {
    return [];
  }
  const about = aboutOf(incident, protection, sent.subject, summary, host);
  return [{ channel, message: protectionMessage(protection, summary, about), reports: [] }];
}

/**
 * Updates the incident with the problems that were found. A reported problem keeps its first time until it is
 * forgotten, so it need not wait again if it returns.
 */
function withProblems(recorded: AlertIncident, found: readonly string[], time: string): AlertIncident {
  const known = withoutGone(recorded, found, time, true);
  const kept = only(
    known.firstSeen,
    (key) => key in known.sent || (found.includes(key) && !(key in recorded.gone)),
  );
  const firstSeen = { ...kept, ...firstSeenOf({ ...known, firstSeen: kept }, found, time) };
  return {
    ...known,
    firstSeen,
    since: ifOpen(recorded)?.since ?? Object.values(firstSeen).sort()[0] ?? time,
  };
}

const aboutOf = (
  { since }: AlertIncident,
  { name }: Protection,
  key: string,
  { service }: RunSummary,
  host: string,
) => ({
  host,
  fingerprint: hashOf([service, ["protection", name, key]]),
  since,
});
