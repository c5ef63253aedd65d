import assert from "node:assert/strict";
import { dueAlerts } from "../../../src/alerts/due_alerts.ts";
import { whyWithheld } from "../../../src/alerts/heartbeat_alarm.ts";
import type { SentRecord } from "../../../src/alerts/sent_format.ts";
import type { Receivers } from "../../../src/config/alerts.ts";
import type { Happening } from "../../../src/model/runs/event.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { hostDown, summaryOf } from "./receiver.ts";

const refusal = { rule: "S4", evidence: "something is wrong", unblock: "repair it" } as const;
const healthy = { event: "observed", case: "steady", state: "held", quorum: quorumOf(3, 3), ms: 1 } as const;
const ended = { event: "runEnded", changed: 0, ms: 1 } as const;

const steady: readonly Happening[] = [healthy, { ...ended, outcome: "steady" }];
const yielded: readonly Happening[] = [{ ...ended, outcome: "yielded" }];
const lost: readonly Happening[] = [
  { ...healthy, case: "quorumLost", state: "lost", quorum: quorumOf(3, 1) },
  { event: "quorumLost", refusal },
  { ...ended, outcome: "quorumLost" },
];

/** Why each of these runs withholds the heartbeat. */
function reasonsOf(
  runs: readonly (readonly Happening[])[],
  more: Partial<Receivers> = {},
): readonly unknown[] {
  const receivers: Receivers = { on: ["refusal", "quorumLost", "recovery"], timeoutMs: 1, ...more };
  let record: SentRecord = { incidents: {}, missed: {}, begun: {}, unsent: [] };
  return runs.map((happenings) => {
    const run = { summary: summaryOf(happenings), receivers, alertAfterMs: 0 };
    record = dueAlerts(record, run, "mg").recordAfter(new Map());
    return whyWithheld(record, run);
  });
}

Deno.test("the only receiver gets no heartbeat during an outage, also from a run that yields", () => {
  assert.deepEqual(reasonsOf([yielded, lost, yielded, hostDown, steady, yielded]), [
    undefined,
    "metadata has lost its quorum",
    "metadata has an open incident",
    "a repair of metadata is blocked",
    undefined,
    undefined,
  ]);
});

Deno.test("a refused change of a healthy cluster keeps the heartbeat", () => {
  const refused: readonly Happening[] = [
    { ...healthy, case: "refused" },
    { event: "refused", refusals: [refusal] },
    { ...ended, outcome: "refused" },
  ];
  assert.deepEqual(reasonsOf([refused]), [undefined]);
});

Deno.test("the heartbeat continues during an outage that a webhook has received", () => {
  assert.deepEqual(reasonsOf([lost, hostDown], { webhook: "http://127.0.0.1/" }), [undefined, undefined]);
});
