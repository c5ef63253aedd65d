/**
 * Turns a run into a transition of the service's own incident: which problems are due, and when the incident ends.
 *
 * @module
 */
import type { AlertOptions } from "./alert_options.ts";
import { changeAlerts } from "./change_alerts.ts";
import { isRecovery, isUpgradePause } from "../report/headline.ts";
import {
  ageOf,
  type Alert,
  type AlertIncident,
  fingerprintOf,
  firstSeenOf,
  hold,
  ifOpen,
  isSubscribed,
  newIncident,
  only,
  raise,
  resolve,
  type Times,
  type Transition,
  wasSent,
  withoutGone,
} from "./incident.ts";
import { messageOf } from "./message.ts";
import { matchesConfig, type RunSummary, servesAgain } from "./run_summary.ts";
import { coveredKeys, problemsOf, quorumFingerprint, standingOf, type TrackedProblem } from "./problems.ts";
import { withQuorumReturn } from "./quorum_return.ts";
import { withMissed } from "./undelivered.ts";

/** The problems that one incident tracks. A problem whose text is always new must not fill the disk. */
const MAX_PROBLEMS = 20;
/** `checked` is updated this often, so that not every run writes the record. */
const CHECKED_EVERY_MS = 3_600_000;
/**
 * After so long without a check, problems are reported again: the record may come from a backup, or from before this manager
 * was switched off. It is longer than the longest interval of the timer.
 */
const OUTDATED_MS = 48 * 3_600_000;

/** At most one alert for each channel, and one more if a lost quorum has returned. */
export function serviceAlerts(
  recorded: AlertIncident | undefined,
  summary: RunSummary,
  options: AlertOptions,
): Transition {
  if (servesAgain(summary)) return afterRecovery(recorded, summary, options);
  const missedRecovery = options.channels.filter((channel) =>
    options.on.includes("recovery") && summary.end?.outcome !== "quorumLost" &&
    options.missed?.[channel]?.changes.some(isRecovery)
  );
  // These channels get the recovery first. An incident that has started since then stays open, and they get it next.
  const ended = recorded?.ended === undefined ? undefined : recorded;
  const retried = afterRecovery(ended, summary, { ...options, channels: missedRecovery }).alerts;
  const channels = options.channels.filter((channel) => !missedRecovery.includes(channel));
  const { alerts, incident } = afterCheck(recorded, summary, { ...options, channels });
  return { alerts: [...retried, ...alerts], incident };
}

/** Repeats the worst problem that the webhook has received, unless this run sends it a problem anyway. */
export function serviceReminders(
  { incident, alerts }: Transition,
  summary: RunSummary,
  { on, host }: AlertOptions,
): readonly Alert[] {
  if (incident === undefined || incident.ended !== undefined) return [];
  if (alerts.some(({ channel, reports }) => channel === "webhook" && reports.length > 0)) return [];
  const sent = problemsOf(summary).filter((problem) =>
    isSubscribed(on, problem) && wasSent(incident, problem.key, "webhook")
  );
  return sent.slice(0, 1).map(({ kind, key }) => {
    const about = { host, fingerprint: key, since: incident.since };
    return {
      channel: "webhook",
      message: messageOf(kind, summary, about, standingOf(sent, summary)),
      reports: [],
    };
  });
}

/**
 * `recover` and `restore` end the incident of the lost cluster, and every channel is notified. A problem of the new cluster
 * starts another incident at the next run.
 */
function afterRecovery(
  before: AlertIncident | undefined,
  summary: RunSummary,
  options: AlertOptions,
): Transition {
  const { channels, on, host, missed } = options;
  if (!on.includes("recovery")) {
    return {
      alerts: channels.flatMap((channel) => changeAlerts(channel, summary, options, true)),
      incident: undefined,
    };
  }
  const fingerprint = fingerprintOf(before) ?? quorumFingerprint(summary.service);
  const about = { host, fingerprint, ...before && { since: before.since } };
  return {
    alerts: channels.map((channel) => ({
      channel,
      message: messageOf("recovery", withMissed(summary, missed?.[channel]), about),
      reports: [],
    })),
    incident: before && { ...before, ended: [], firstSeen: {} },
  };
}

interface Findings {
  /** The worst first. */
  readonly problems: readonly TrackedProblem[];
  readonly due: readonly TrackedProblem[];
  readonly firstSeen: Times;
}

function findingsOf(
  recorded: AlertIncident | undefined,
  summary: RunSummary,
  alertAfterMs: number,
): Findings {
  const { seen, time, end } = summary;
  const problems = problemsOf(summary);
  // A run that saw nothing of the service says nothing about its hosts.
  const isBlind = seen === undefined || seen.state === "unknown" || end?.isInterim === true;
  const firstSeen = {
    ...isBlind && recorded?.firstSeen,
    ...firstSeenOf(recorded, problems.filter(({ mayPass }) => mayPass).map(({ key }) => key), time),
  };
  // A problem that was due stays due, even if one check has missed it.
  const due = problems.filter(({ key, mayPass }) =>
    !mayPass || ifOpen(recorded)?.sent[key] !== undefined ||
    ageOf(firstSeen[key] ?? time, time) >= alertAfterMs
  );
  return { problems, due, firstSeen };
}

/** Whether nothing is left to do, except to continue an upgrade that the config has paused. */
const isSettled = (summary: RunSummary): boolean =>
  matchesConfig(summary) ||
  (summary.end?.outcome !== "failed" && summary.refusals.length > 0 &&
    summary.refusals.every(isUpgradePause));

function afterCheck(
  recorded: AlertIncident | undefined,
  summary: RunSummary,
  options: AlertOptions,
): Transition {
  const { host, missed } = options;
  const { time, seen } = summary;
  const findings = findingsOf(recorded, summary, options.alertAfterMs);
  const { due, firstSeen } = findings;
  const sinceCheckMs = ageOf(recorded?.checked ?? time, time);
  const before = due.length > 0 && sinceCheckMs > OUTDATED_MS ? undefined : recorded;
  const isOver = due.length === 0 && isSettled(summary);
  const transition = (): Transition => {
    if (isOver) {
      return resolve(
        before,
        options,
        firstSeen,
        (channel, about) => messageOf("recovery", withMissed(summary, missed?.[channel]), { host, ...about }),
      );
    }
    // Nothing is due while another manager is at work, a change continues, or a problem is still young.
    const ongoing = due.length === 0
      ? hold(before, firstSeen)
      : raiseProblems(before, summary, findings, options);
    return withQuorumReturn(ongoing, recorded, summary, due, options);
  };
  const { alerts, incident } = transition();
  const tasks = options.tasks === true || (isOver && fingerprintOf(before) !== undefined);
  const changes = options.channels.filter((channel) => alerts.every((alert) => alert.channel !== channel))
    .flatMap((channel) => changeAlerts(channel, summary, { ...options, tasks }, due.length > 0));
  const keepsChecked = seen === undefined || (sinceCheckMs >= 0 && sinceCheckMs < CHECKED_EVERY_MS) ||
    sinceCheckMs > OUTDATED_MS;
  const checked = keepsChecked ? before?.checked ?? time : time;
  return { alerts: [...alerts, ...changes], incident: incident && { ...incident, checked } };
}

/** An alert lists all problems, also those that are not due yet: hosts seldom fail in the same minute. */
function raiseProblems(
  before: AlertIncident | undefined,
  summary: RunSummary,
  { problems, due, firstSeen }: Findings,
  options: AlertOptions,
): Transition {
  const { host, on, missed } = options;
  const { time, seen, end } = summary;
  const keysOf = (some: readonly TrackedProblem[]) =>
    some.flatMap((problem) => coveredKeys(summary.service, problem));
  const isComplete = seen !== undefined && seen.state !== "unknown" &&
    (matchesConfig(summary) || end?.outcome === "refused");
  const known = ifOpen(before);
  const open = known === undefined
    ? newIncident(due.map(({ key }) => firstSeen[key] ?? time).sort()[0] ?? time)
    : withoutGone(withoutFutureTimes(withDataKeys(known, due), time), keysOf(problems), time, isComplete);
  const freeSlots = MAX_PROBLEMS - Object.keys(open.sent).length;
  const added = due.filter(({ key }) => open.sent[key] === undefined)
    .filter(({ kind }, index) => kind === "quorumLost" || index < freeSlots);
  const sent = { ...open.sent, ...Object.fromEntries(added.map(({ key }) => [key, []])) };
  const listed = problems.filter((problem) => isSubscribed(on, problem));
  return raise(
    { ...open, sent, ...Object.keys(firstSeen).length > 0 && { firstSeen } },
    options,
    () => due.filter(({ key }) => key in sent),
    (channel, { kind, key }) => {
      const about = { host, fingerprint: key, since: open.since };
      const whole = withMissed(summary, missed?.[channel]);
      return {
        channel,
        message: messageOf(kind, whole, about, standingOf(listed, summary)),
        reports: keysOf(listed),
      };
    },
  );
}

/** After the clock was set back, a problem counts as gone from now on. */
const withoutFutureTimes = (incident: AlertIncident, time: string): AlertIncident => ({
  ...incident,
  gone: only(incident.gone, (_, since) => !(ageOf(since, time) < 0)),
});

/**
 * Continues an incident of the first release. The current problems count as the one that was sent last, so that an upgrade
 * repeats no alert, except that of a lost quorum. The fingerprint stays, because receivers know the incident by it.
 */
function withDataKeys(
  { hasTextKeys, ...open }: AlertIncident,
  due: readonly TrackedProblem[],
): AlertIncident {
  const channels = Object.values(open.sent).at(-1);
  const last = fingerprintOf(open);
  if (!hasTextKeys || channels === undefined || last === undefined) return open;
  const same = due.filter(({ kind }) => kind !== "quorumLost").map(({ key }) => [key, channels]);
  return { ...open, sent: { ...Object.fromEntries(same), ...open.sent }, last };
}
