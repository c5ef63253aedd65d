/**
 * Sends the alert about an alarm before a task ends it. An alarm that is cured within one run would otherwise open no incident,
 * although writes have failed.
 *
 * @module
 */
import type { Event } from "../model/event.ts";

interface Notifier {
  onEvent(event: Event): void;
  ended(service: string): Promise<void>;
}

const UNBLOCK =
  "nothing to do yet: Quorate is repairing this problem, and will send another alert with the result";

/** Stands before the notifier, for one run of one service. */
export function withAlarmAlert(notifier: Notifier): Notifier {
  let observed: Extract<Event, { readonly event: "observed" }> | undefined;
  let announced: Promise<void> | undefined;
  return {
    onEvent(event) {
      if (event.event === "observed") observed = event;
      if (
        event.event === "changeStarted" && event.cures && observed !== undefined && announced === undefined
      ) {
        const { time, run, service, troubles = [] } = observed;
        const reworded = troubles.map((r) =>
          r.reason?.kind === "refusesWrites" ? { ...r, unblock: UNBLOCK } : r
        );
        notifier.onEvent({ ...observed, troubles: reworded });
        notifier.onEvent({ time, run, service, event: "runEnded", outcome: "refused", changed: 0, ms: 0 });
        announced = notifier.ended(service);
      }
      notifier.onEvent(event);
    },
    async ended(service) {
      await announced;
      await notifier.ended(service);
    },
  };
}
