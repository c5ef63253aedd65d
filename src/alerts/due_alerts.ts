/**
 * Decides all alerts of one run of a service, and what is recorded once they were sent. It does no I/O.
 *
 * @module
 */
import type { Receivers } from "../config/alerts.ts";
import { receiversOf } from "../config/receivers.ts";
import {
  afterDelivery,
  type Alert,
  type AlertChannel,
  audienceOf,
  channelsToRemind,
  only,
  SERVICE,
} from "./incident.ts";
import { matchesConfig, type RunSummary } from "./run_summary.ts";
import { outageAfter, withOutage, withoutProvisional, withProvisional } from "./outage.ts";
import {
  decidedProtections,
  protectionAlerts,
  protectionReminders,
  withoutProtectionProblems,
} from "./protection_alerts.ts";
import type { SentRecord } from "./sent_format.ts";
import { serviceAlerts, serviceReminders } from "./service_alerts.ts";
import { missedAfter } from "./undelivered.ts";

/** A run of a service, and where its alerts go. */
export interface AlertedRun {
  readonly summary: RunSummary;
  readonly receivers: Receivers;
  readonly alertAfterMs: number;
}

interface DueAlerts {
  /** The alerts to send. Those about the service itself come before those about its protections. */
  readonly alerts: readonly Alert[];
  /** The record to store after sending. `errors` has the alerts that did not arrive. */
  recordAfter(errors: ReadonlyMap<Alert, string>): SentRecord;
}

/** Decides the alerts of one run. `host` is the name of the management node. */
export function dueAlerts(record: SentRecord, run: AlertedRun, host: string): DueAlerts {
  const { incidents, outage, missed, begun } = record;
  const { receivers, alertAfterMs } = run;
  const summary = withOutage(withoutProtectionProblems(run.summary), outage);
  const tasks = receiversOf(receivers).filter((receiver) => receiver.tasks).map(({ name }) => name);
  const options = { ...audienceOf(receivers), tasks, host, alertAfterMs, missed, begun };

  const service = serviceAlerts(withoutProvisional(incidents[SERVICE], summary, outage), summary, options);
  const protections = decidedProtections(summary).map((protection) => ({
    protection,
    ...protectionAlerts(incidents[protection.name], protection, summary, options, service.alerts),
  }));
  const ofProtections = protections.flatMap(({ alerts }) => alerts);
  // The alert of a protection that lists the run's changes replaces the alert about those changes.
  const ofService = service.alerts.map((alert) =>
    ofProtections.find(({ channel, message }) =>
      alert.message.kind === "change" && channel === alert.channel && message.changes.length > 0
    ) ?? alert
  );
  const reminders = channelsToRemind(receivers).flatMap((channel) => [
    ...serviceReminders(channel, service, summary, options),
    ...protections.flatMap((one) => protectionReminders(channel, one, one.protection, summary, options)),
  ]);
  const alerts = [...new Set([...ofService, ...ofProtections]), ...reminders];
  return {
    alerts,
    recordAfter(errors) {
      const delivered = new Set(alerts.filter((alert) => !errors.has(alert)));
      const decided = [
        [SERVICE, withProvisional(afterDelivery(service, delivered), summary, outage)] as const,
        ...protections.map((one) => [one.protection.name, afterDelivery(one, delivered)] as const),
      ];
      return {
        incidents: {
          ...only(incidents, (subject) => decided.every(([name]) => name !== subject)),
          ...Object.fromEntries(
            decided.flatMap(([subject, incident]) => incident ? [[subject, incident]] : []),
          ),
        },
        outage: outageAfter(summary, outage, service.alerts, delivered),
        missed: missedAfter(missed, summary, ofService, delivered),
        begun: begunAfter(record, summary, delivered),
        unsent: unsentAfter(options.channels, record, summary, alerts, errors),
      };
    },
  };
}

function begunAfter(
  { begun }: SentRecord,
  summary: RunSummary,
  delivered: ReadonlySet<Alert>,
): SentRecord["begun"] {
  if (matchesConfig(summary)) return {};
  const changes = [...delivered].filter(({ message }) => message.kind === "change");
  return {
    ...begun,
    ...Object.fromEntries(changes.map(({ channel, message }) => [channel, message.fingerprint])),
  };
}

function unsentAfter(
  channels: readonly AlertChannel[],
  { unsent }: SentRecord,
  { time, end }: RunSummary,
  alerts: readonly Alert[],
  errors: ReadonlyMap<Alert, string>,
): SentRecord["unsent"] {
  return channels.flatMap((channel) => {
    const former = unsent.find((one) => one.channel === channel);
    const own = alerts.filter((one) => one.channel === channel);
    // Keep the earlier failure if this run has yielded or is still running, because it has not retried the delivery.
    if (own.length === 0 && (end?.outcome === "yielded" || end?.isInterim)) return former ?? [];
    const [why] = own.flatMap((one) => errors.get(one) ?? []);
    return why === undefined ? [] : { channel, since: former?.since ?? time, why };
  });
}
