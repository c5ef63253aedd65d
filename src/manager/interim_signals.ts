/**
 * Updates metrics and alerts while a run is still in progress. A run may wait for minutes. Without these updates, an
 * outage that the run repairs would open no incident, although writes have failed.
 *
 * @module
 */
import type { Signals } from "../alerts/notifier.ts";
import type { Clock } from "../engine/outside.ts";
import type { Event } from "../model/runs/event.ts";

/**
 * How long a run goes on before its interim metrics and alerts are sent. Most runs end sooner, and then report
 * everything at once.
 */
const METRICS_DELAY_MS = 1_000;
const ALERTS_DELAY_MS = 15_000;

type OfRun = Pick<Signals, "onEvent" | "ended">;

/** Wraps the notifier for one run of one service. */
export function withInterimSignals(notifier: Signals, clock: Clock): OfRun {
  const ended = new AbortController();
  const scheduled = new Set<string>();
  const begun: Promise<void>[] = [];
  let metrics = Promise.resolve();
  let hasOutage = false;
  let hasAlarm = false;
  // Alerts do not wait for each other here, because the notifier keeps their order for each receiver.
  const begin = (work: () => Promise<void>): void => {
    const result = work();
    begun.push(result);
    // Avoid an unhandled rejection. `ended` throws the failure.
    result.catch(() => {});
  };
  const writeMetrics = (service: string): Promise<void> =>
    metrics = metrics.then(() => notifier.interimMetrics(service));
  const scheduleOnce = (name: string, ms: number, work: () => Promise<void>): void => {
    if (scheduled.has(name)) return;
    scheduled.add(name);
    void clock.sleep(ms, ended.signal).then(() => {
      scheduled.delete(name);
      if (!ended.signal.aborted) begin(work);
    });
  };
  return {
    onEvent(event: Event) {
      notifier.onEvent(event);
      const { service } = event;
      if (event.event === "changeStarted" && event.cures && !hasAlarm) {
        hasAlarm = true;
        begin(notifier.interimAlerts(service, "alarm"));
      }
      if (event.event !== "observed") return;
      // With any other verdict the run ends now, and its own alert has the cause.
      const runContinues = event.case === "change" || event.case === "wait";
      if (event.outage !== undefined && runContinues && !hasOutage) {
        hasOutage = true;
        begin(() => writeMetrics(service));
        begin(notifier.interimAlerts(service));
      }
      if (event.state === "held") hasOutage = false;
      scheduleOnce("metrics", METRICS_DELAY_MS, () => writeMetrics(service));
      scheduleOnce("alerts", ALERTS_DELAY_MS, () => notifier.interimAlerts(service)());
    },
    async ended(service) {
      ended.abort();
      await Promise.all([...begun, notifier.ended(service)]);
    },
  };
}
