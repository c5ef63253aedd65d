/**
 * Tracks a lost quorum from one run to the next, so that the alert about its end can say how long it lasted.
 *
 * @module
 */
import { type Alert, type AlertChannel, type AlertIncident, union } from "./incident.ts";
import { quorumFingerprint } from "./problems.ts";
import type { QuorumLoss, RunSummary } from "./run_summary.ts";

/** An outage as it is stored in the record of sent alerts. */
export interface RecordedOutage extends QuorumLoss {
  /** These channels got the alert while a repair was running. If the repair fails, they get another one with the cause. */
  readonly provisional?: readonly AlertChannel[];
}

/** Adds the start time of an outage that an earlier run has found to this run's summary. */
export function withOutage(summary: RunSummary, recorded: RecordedOutage | undefined): RunSummary {
  const { outage, heldSince } = summary;
  const isNew = recorded?.until !== undefined && outage !== undefined && outage.since > recorded.until;
  if (recorded === undefined || isNew) return summary;
  const until = recorded.until ?? (outage === undefined ? heldSince : outage.until);
  return { ...summary, outage: { since: recorded.since, ...until !== undefined && { until } } };
}

/**
 * The incident as if the `provisional` channels had not received the alert for the lost quorum yet, so that they get a
 * second alert.
 */
export function withoutProvisional(
  incident: AlertIncident | undefined,
  { service, end }: RunSummary,
  { provisional = [] }: Partial<RecordedOutage> = {},
): AlertIncident | undefined {
  const fingerprint = quorumFingerprint(service);
  const sent = incident?.sent[fingerprint];
  if (incident === undefined || sent === undefined || end?.outcome !== "quorumLost" || end.isInterim) {
    return incident;
  }
  return {
    ...incident,
    sent: { ...incident.sent, [fingerprint]: sent.filter((c) => !provisional.includes(c)) },
  };
}

/** Reverts `withoutProvisional`: a channel whose second alert has not arrived must still get the end of the outage. */
export function withProvisional(
  incident: AlertIncident | undefined,
  { service, end }: RunSummary,
  { provisional = [] }: Partial<RecordedOutage> = {},
): AlertIncident | undefined {
  const fingerprint = quorumFingerprint(service);
  const sent = incident?.sent[fingerprint];
  if (incident === undefined || sent === undefined || end?.outcome !== "quorumLost") return incident;
  return { ...incident, sent: { ...incident.sent, [fingerprint]: union(sent, provisional) } };
}

/**
 * The outage to record after the service's `alerts` were sent. An outage that has ended is kept until all those alerts
 * have arrived, and the run has ended. Otherwise the run's last alert would report only the part that the run has seen.
 */
export function outageAfter(
  { outage, end }: RunSummary,
  recorded: RecordedOutage | undefined,
  alerts: readonly Alert[],
  delivered: ReadonlySet<Alert>,
): RecordedOutage | undefined {
  const sent = alerts.filter((alert) => delivered.has(alert));
  if (outage?.until !== undefined) {
    return sent.length === alerts.length && !end?.isInterim ? undefined : outage;
  }
  const channels = sent.filter(({ message }) => message.kind === "quorumLost").map(({ channel }) => channel);
  const before = recorded?.provisional ?? [];
  const provisional = end?.isInterim ? [...before, ...channels] : before.filter((c) => !channels.includes(c));
  return outage && { ...outage, ...provisional.length > 0 && { provisional } };
}
