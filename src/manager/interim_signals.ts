/**
 * Lets metrics and alerts follow the newest check of a run that goes on. A run may wait for minutes, and a problem that it repairs
 * would otherwise open no incident, although writes have failed.
 *
 * @module
 */
import type { Signals } from "../alerts/notifier.ts";
import type { Clock } from "../engine/outside.ts";
import type { Event } from "../model/event.ts";

/** Most runs end sooner than this, and then report everything at once. */
const METRICS_DELAY_MS = 1_000;
const ALERTS_DELAY_MS = 15_000;

type OfRun = Pick<Signals, "onEvent" | "ended">;

/** Precedes the notifier, for one run of one service. */
export function withInterimSignals(notifier: Signals, clock: Clock): OfRun {
  const ended = new AbortController();
  const scheduled = new Set<string>();
  let queue = Promise.resolve();
  let hasOutage = false;
  let hasAlarm = false;
  const enqueue = (work: () => Promise<void>): void => {
    // `ended` throws the error.
    (queue = queue.then(work)).catch(() => {});
  };
  const later = (name: string, ms: number, work: () => Promise<void>): void => {
    if (scheduled.has(name)) return;
    scheduled.add(name);
    void clock.sleep(ms, ended.signal).then(() => {
      scheduled.delete(name);
      if (!ended.signal.aborted) enqueue(work);
    });
  };
  return {
    onEvent(event: Event) {
      notifier.onEvent(event);
      const { service } = event;
      if (event.event === "changeStarted" && event.cures && !hasAlarm) {
        hasAlarm = true;
        enqueue(notifier.interimAlerts(service, "alarm"));
      }
      if (event.event !== "observed") return;
      // With any other verdict the run ends now, and its own alert has the cause.
      const goesOn = event.case === "change" || event.case === "wait";
      if (event.outage !== undefined && goesOn && !hasOutage) {
        hasOutage = true;
        enqueue(() => notifier.interimMetrics(service));
        enqueue(notifier.interimAlerts(service));
      }
      if (event.state === "held") hasOutage = false;
      later("metrics", METRICS_DELAY_MS, () => notifier.interimMetrics(service));
      later("alerts", ALERTS_DELAY_MS, () => notifier.interimAlerts(service)());
    },
    async ended(service) {
      ended.abort();
      await queue;
      await notifier.ended(service);
    },
  };
}
