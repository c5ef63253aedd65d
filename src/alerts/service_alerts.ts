/**
 * Turns a run into a transition of the service's own incident: which problems are due, and when the incident ends.
 *
 * @module
 */
import type { AlertOptions } from "./alert_options.ts";
import { changeAlerts } from "./change_alerts.ts";
import { isDeferral } from "../model/policy/deferral.ts";
import { isRecovery, isUpgradePause } from "../report/headline.ts";
import {
  ageOf,
  type Alert,
  type AlertChannel,
  type AlertIncident,
  fingerprintOf,
  firstSeenOf,
  hold,
  ifOpen,
  kindFor,
  newIncident,
  only,
  raise,
  resolve,
  type Times,
  type Transition,
  wasSent,
  withoutGone,
} from "./incident.ts";
import { type Message, messageOf } from "./message.ts";
import { matchesConfig, type RunSummary, servesAgain } from "./run_summary.ts";
import {
  delayOf,
  missingHostKeys,
  problemsOf,
  quorumFingerprint,
  standingOf,
  type TrackedProblem,
  WARNED,
} from "./problems.ts";
import { withQuorumReturn } from "./quorum_return.ts";
import { withMissed } from "./undelivered.ts";

/**
 * The maximum number of problems that one incident tracks, so that a problem whose text keeps changing cannot fill the
 * disk.
 */
const MAX_PROBLEMS = 20;
/** `checked` is updated this often, so that not every run writes the record. */
const CHECKED_EVERY_MS = 3_600_000;
/**
 * After this long without a check, problems are reported again: the record may come from a backup, or from before this
 * manager was switched off. It is longer than the longest interval of the timer.
 */
const OUTDATED_MS = 48 * 3_600_000;

/** The alerts about the service itself: at most one for each channel, and one more if a lost quorum has returned. */
export function serviceAlerts(
  recorded: AlertIncident | undefined,
  summary: RunSummary,
  options: AlertOptions,
): Transition {
  if (servesAgain(summary)) return afterRecovery(recorded, summary, options);
  const missedRecovery = options.channels.filter((channel) =>
    options.on(channel).includes("recovery") && summary.end?.outcome !== "quorumLost" &&
    options.missed?.[channel]?.changes.some(isRecovery)
  );
  // Channels that missed the alert about a recovery get that alert first. An incident that has started since then stays
  // open, and they get it in the next run.
  const ended = recorded?.ended === undefined ? undefined : recorded;
  const retried = afterRecovery(ended, summary, { ...options, channels: missedRecovery }).alerts;
  const channels = options.channels.filter((channel) => !missedRecovery.includes(channel));
  const { alerts, incident } = afterCheck(recorded, summary, { ...options, channels });
  return { alerts: [...retried, ...alerts], incident };
}

/** Repeats the worst problem that the channel has received, unless this run sends it a problem anyway. */
export function serviceReminders(
  channel: AlertChannel,
  { incident, alerts }: Transition,
  summary: RunSummary,
  { on, host }: AlertOptions,
): readonly Alert[] {
  if (incident === undefined || incident.ended !== undefined) return [];
  if (alerts.some((one) => one.channel === channel && one.reports.length > 0)) return [];
  const sent = problemsOf(summary).filter((problem) =>
    kindFor(on(channel), problem) && wasSent(incident, problem.key, channel)
  );
  return sent.slice(0, 1).map((problem) => {
    const about = { host, fingerprint: problem.key, since: incident.since, ...severityOf(sent) };
    const kind = kindFor(on(channel), problem) ?? "refusal";
    return { channel, message: messageOf(kind, summary, about, standingOf(sent, summary)), reports: [] };
  });
}

const severityOf = (problems: readonly TrackedProblem[]): Pick<Message, "severity"> =>
  problems.some(({ isCritical }) => isCritical) ? { severity: "critical" } : {};

/**
 * Ends the incident of the lost cluster after `recover` or `restore`, and notifies every channel. A problem of the new
 * cluster starts another incident in the next run.
 */
function afterRecovery(
  before: AlertIncident | undefined,
  summary: RunSummary,
  options: AlertOptions,
): Transition {
  const { channels, on, host, missed } = options;
  const fingerprint = fingerprintOf(before) ?? quorumFingerprint(summary.service);
  const about = { host, fingerprint, ...before && { since: before.since } };
  return {
    alerts: channels.flatMap((channel) => {
      if (!on(channel).includes("recovery")) return changeAlerts(channel, summary, options, true);
      return {
        channel,
        message: messageOf("recovery", withMissed(summary, missed?.[channel]), about),
        reports: [],
      };
    }),
    incident: before && { ...before, ended: [], firstSeen: {} },
  };
}

interface Findings {
  /** The run's problems, the worst first. */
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
  // A run that could not see the service, or has not ended, does not prove that earlier problems are gone.
  const isBlind = seen === undefined || seen.state === "unknown" || end?.isInterim === true;
  const firstSeen = {
    ...isBlind && recorded?.firstSeen,
    ...firstSeenOf(recorded, problems.filter(({ mayPass }) => mayPass).map(({ key }) => key), time),
  };
  // A problem that was due stays due, even if one check has missed it.
  const sent = ifOpen(recorded)?.sent ?? {};
  const due = problems.filter((problem) =>
    problem.key in sent || ageOf(firstSeen[problem.key] ?? time, time) >= delayOf(problem, alertAfterMs)
  );
  return { problems, due, firstSeen };
}

/** Whether nothing is left to do, except to continue an upgrade that the config has paused, and work that waits. */
const isSettled = (summary: RunSummary): boolean =>
  matchesConfig(summary) ||
  (summary.end?.outcome !== "failed" && summary.refusals.length > 0 &&
    summary.refusals.every((one) => isUpgradePause(one) || isDeferral(one)));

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
    // No alert is due while another manager is active, a change continues, or a problem has not lasted long enough.
    const ongoing = due.length === 0
      ? hold(before, firstSeen)
      : raiseProblems(before, summary, findings, options);
    return withQuorumReturn(ongoing, recorded, summary, due, options);
  };
  const { alerts, incident } = transition();
  const tasks = isOver && fingerprintOf(before) !== undefined ? options.channels : options.tasks;
  const changes = options.channels.filter((channel) => alerts.every((alert) => alert.channel !== channel))
    .flatMap((channel) => changeAlerts(channel, summary, { ...options, tasks }, due.length > 0));
  const keepsChecked = seen === undefined || (sinceCheckMs >= 0 && sinceCheckMs < CHECKED_EVERY_MS) ||
    sinceCheckMs > OUTDATED_MS;
  const checked = keepsChecked ? before?.checked ?? time : time;
  return { alerts: [...alerts, ...changes], incident: incident && { ...incident, checked } };
}

/**
 * Raises the alert for the due problems. It also lists those that are not due yet, because hosts seldom fail in the
 * same minute.
 */
function raiseProblems(
  before: AlertIncident | undefined,
  summary: RunSummary,
  { problems, due, firstSeen }: Findings,
  options: AlertOptions,
): Transition {
  const { host, on, missed } = options;
  const { time, seen, end } = summary;
  const keysOf = (some: readonly TrackedProblem[]) =>
    some.flatMap((problem) => [problem.key, ...missingHostKeys(summary.service, problem)]);
  const isComplete = seen !== undefined && seen.state !== "unknown" &&
    (matchesConfig(summary) || end?.outcome === "refused");
  const known = ifOpen(before);
  const open = known === undefined
    ? newIncident(due.map(({ key }) => firstSeen[key] ?? time).sort()[0] ?? time)
    : withoutGone(
      withoutFutureTimes(withDataKeys(known, due), time),
      [...keysOf(problems), WARNED],
      time,
      isComplete,
    );
  const freeSlots = MAX_PROBLEMS - Object.keys(open.sent).filter((key) => key !== WARNED).length;
  const added = due.filter(({ key }) => open.sent[key] === undefined)
    .filter(({ isCritical }, index) => isCritical || index < freeSlots);
  const sent = {
    ...open.sent,
    ...Object.fromEntries(keysOf(added).map((key) => [key, open.sent[key] ?? []])),
  };
  return raise(
    { ...open, sent, firstSeen },
    options,
    () => due.filter(({ key }) => key in sent),
    (channel, problem) => {
      const kind = kindFor(on(channel), problem) ?? "refusal";
      // A warning must not count as the alert of a critical problem that is not due yet.
      const listed = problems.filter((one) =>
        kindFor(on(channel), one) && (!one.isCritical || due.includes(one))
      );
      const isFollowUp = kind !== "failure" && end?.outcome !== "quorumLost" &&
        listed.some((one) => wasSent(open, one.key, channel));
      const about = { host, fingerprint: problem.key, since: open.since, ...severityOf(listed) };
      const whole = withMissed(summary, missed?.[channel]);
      return {
        channel,
        message: messageOf(kind, whole, about, standingOf(listed, summary), isFollowUp ? problem : undefined),
        reports: [...listed.map(({ key }) => key), ...about.severity === undefined ? [WARNED] : []],
      };
    },
  );
}

/** Resets the times in `gone` that are in the future, as after the clock was set back. */
const withoutFutureTimes = (incident: AlertIncident, time: string): AlertIncident => ({
  ...incident,
  gone: only(incident.gone, (_, since) => !(ageOf(since, time) < 0)),
});

/**
 * Converts a stored incident whose keys are from the text of its messages. The current problems count as already sent,
 * so that an upgrade repeats no alert, except that of a lost quorum. The fingerprint stays, because receivers identify
 * the incident by it.
 */
function withDataKeys(
  { hasTextKeys, ...open }: AlertIncident,
  due: readonly TrackedProblem[],
): AlertIncident {
  const channels = Object.values(open.sent).at(-1);
  const last = fingerprintOf(open);
  if (!hasTextKeys || channels === undefined || last === undefined) return open;
  const same = due.filter(({ isCritical }) => !isCritical).map(({ key }) => [key, channels]);
  return { ...open, sent: { ...Object.fromEntries(same), ...open.sent }, last };
}
