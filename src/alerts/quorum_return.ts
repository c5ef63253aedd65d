/**
 * Resolves the alert for a lost quorum when the quorum returns but the incident continues, as when one of two dead hosts is back.
 *
 * @module
 */
import type { AlertOptions } from "./alert_options.ts";
import { type Alert, type AlertIncident, type Transition, wasSent } from "./incident.ts";
import { messageOf } from "./message.ts";
import { hashOf, quorumFingerprint, standingOf, type TrackedProblem } from "./problems.ts";
import type { RunSummary } from "./run_summary.ts";
import { withMissed } from "./undelivered.ts";

/**
 * Adds a "serves again" alert for each channel that was notified of the lost quorum. Once that alert has arrived, the
 * loss is forgotten for the channel, so the next loss is sent at once. `due` has the problems that remain.
 */
export function withQuorumReturn(
  transition: Transition,
  recorded: AlertIncident | undefined,
  summary: RunSummary,
  due: readonly TrackedProblem[],
  { channels, on, host, missed }: AlertOptions,
): Transition {
  const { alerts, incident } = transition;
  const { service, seen, end } = summary;
  const fingerprint = quorumFingerprint(service);
  const isBack = seen?.state === "held" && end?.outcome !== "quorumLost";
  if (!isBack || incident === undefined || recorded === undefined || recorded.ended !== undefined) {
    return transition;
  }
  const notified = channels.filter((channel) => wasSent(recorded, fingerprint, channel));
  if (notified.length === 0) return transition;
  const waiting = notified.filter((channel) => on(channel).includes("recovery"));
  const returns = waiting.map((channel): Alert => {
    const remaining = due.filter((t) => on(channel).includes(t.kind)).map((t) => t.key);
    const about = { host, fingerprint, since: recorded.since, remaining };
    const changes = alerts.some((one) => one.channel === channel) ? undefined : missed?.[channel];
    return {
      channel,
      message: messageOf("recovery", withMissed(summary, changes), about, standingOf(due, summary)),
      // Record a placeholder problem, so that the channel stays in the record and gets the end of the incident.
      reports: [hashOf([service, "quorumReturned"])],
      resolves: fingerprint,
    };
  });
  return {
    alerts: [...returns, ...alerts],
    incident: { ...incident, sent: { ...incident.sent, [fingerprint]: waiting } },
  };
}
