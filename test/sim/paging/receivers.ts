/**
 * Generated receivers, and a notifier that keeps its record in memory. The alerts, their stored record and the pagers'
 * requests come from the product's own code.
 *
 * @module
 */
import * as v from "valibot";
import { dueAlerts } from "../../../src/alerts/due_alerts.ts";
import type { Alert } from "../../../src/alerts/incident.ts";
import type { Message, MessageKind } from "../../../src/alerts/message.ts";
import type { Signals } from "../../../src/alerts/notifier.ts";
import { add, interimOf, type RunSummary } from "../../../src/alerts/run_summary.ts";
import { sentRecordSchema, storedForm } from "../../../src/alerts/sent_format.ts";
import { requestsOf } from "../../../src/alerts/slack_pagerduty_alertmanager.ts";
import type { Receivers } from "../../../src/config/alerts.ts";
import type { Random } from "../../../src/sim/random.ts";
import type { World } from "../../../src/sim/world.ts";

const KINDS: readonly MessageKind[] = ["change", "refusal", "failure", "quorumLost", "recovery"];

interface PagerEvent {
  readonly event_action?: "trigger" | "resolve";
  readonly dedup_key?: string;
  readonly payload?: { readonly severity?: string; readonly summary: string };
}

/** A receiver, with the state that PagerDuty would keep for its messages. */
export class Pager {
  readonly messages: Message[] = [];
  /** Each trigger so far. */
  readonly pages: { readonly severity: string | undefined; readonly text: string }[] = [];
  /** The severity of each open alert, by its key. */
  readonly open = new Map<string, string | undefined>();
  /** The closing messages that found nothing to close. */
  readonly needless: Message[] = [];

  /** `isFlaky`: it rejects some messages. */
  constructor(readonly name: string, readonly on: readonly MessageKind[], public isFlaky: boolean) {}

  receive(message: Message): void {
    this.messages.push(message);
    let hasClosed = false;
    for (const { body } of requestsOf("pagerduty", "", message)) {
      const { event_action: action, dedup_key: key = "", payload } = body as PagerEvent;
      if (action === "resolve" && this.open.delete(key)) hasClosed = true;
      if (action !== "trigger") continue;
      this.open.set(key, payload?.severity);
      this.pages.push({ severity: payload?.severity, text: payload?.summary ?? "" });
    }
    if (message.kind === "recovery" && !hasClosed) this.needless.push(message);
  }
}

/** The first receiver takes every kind, and accepts every message. */
export function generatedPagers(random: Random): readonly [Pager, ...Pager[]] {
  const others = ["a", "b", "c"].map((name) => {
    const on = KINDS.filter((kind) => random.percent(kind === "recovery" ? 80 : 50));
    return new Pager(name, on, random.percent(30));
  });
  return [new Pager("all", KINDS, false), ...others];
}

/** Returns a function that gives the notifier of the next run. */
export function notifiers(
  world: World,
  random: Random,
  pagers: readonly Pager[],
  alertAfterMs: number,
): () => Signals {
  const receivers: Receivers = {
    on: KINDS,
    timeoutMs: 1_000,
    receivers: Object.fromEntries(pagers.map(({ name, on }) => [name, { on: [...on], command: [name] }])),
  };
  let stored = "{}";
  const notify = (summary: RunSummary | undefined): Promise<void> => {
    if (summary === undefined) return Promise.resolve();
    const record = v.parse(sentRecordSchema, JSON.parse(stored));
    const { alerts, recordAfter } = dueAlerts(record, { summary, receivers, alertAfterMs }, "mg");
    const errors = new Map<Alert, string>();
    for (const pager of pagers) {
      const isDown = pager.isFlaky && random.percent(40);
      for (const alert of alerts.filter(({ channel }) => channel === pager.name)) {
        const { kind, severity = "", text } = alert.message;
        world.tell(pager.name, `${isDown ? "rejects" : "gets"} ${kind} ${severity}: ${text}`);
        if (isDown) errors.set(alert, "it is down");
        else pager.receive(alert.message);
      }
    }
    stored = JSON.stringify(storedForm(recordAfter(errors)) ?? {});
    return Promise.resolve();
  };
  const nothing = () => Promise.resolve();
  return () => {
    let summary: RunSummary | undefined;
    return {
      onEvent: (event) => void (summary = add(summary, event)),
      interimAlerts(_service, cures) {
        const interim = summary && interimOf(summary, cures);
        return () => notify(interim);
      },
      ended: () => notify(summary),
      onProtections: () => {},
      interimMetrics: nothing,
      flush: nothing,
      close: nothing,
    };
  };
}
