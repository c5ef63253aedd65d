/** The kind, the severity and the delay of an alert follow from the urgency of its problem. */
import assert from "node:assert/strict";
import { afterDelivery, type AlertIncident } from "../../../src/alerts/incident.ts";
import { type Message, type MessageKind, messageOf } from "../../../src/alerts/message.ts";
import { updated } from "../../../src/alerts/metrics.ts";
import type { RunSummary } from "../../../src/alerts/run_summary.ts";
import { serviceAlerts } from "../../../src/alerts/service_alerts.ts";
import { requestsOf } from "../../../src/alerts/slack_pagerduty_alertmanager.ts";
import type { Diagnosis } from "../../../src/model/problems/diagnosis.ts";
import type { Reason } from "../../../src/model/problems/reason.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import { URGENCIES } from "../../../src/model/problems/urgency.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import { fiveMembers } from "../report/fleet_samples.ts";
import { runs } from "../report/samples.ts";
import { hostDown, summaryOf } from "./receiver.ts";

const ALL: readonly MessageKind[] = ["change", "refusal", "failure", "quorumLost", "recovery"];
const refusal = (reason: Reason): Refusal => ({
  rule: "S24",
  evidence: "it is wrong",
  unblock: "fix it",
  reason,
});
const refused = (state: string, ...refusals: readonly Refusal[]): RunSummary =>
  summaryOf([
    { event: "observed", case: "refused", state, quorum: quorumOf(3, 2), ms: 1 },
    { event: "refused", refusals },
    { event: "runEnded", outcome: "refused", changed: 0, ms: 1 },
  ]);
const nobody = refused("unknown", refusal({ kind: "reachesNobody", nodes: ["n1"] }));
const alarm = refusal({ kind: "refusesWrites", alarm: "NOSPACE" });
const paused = refusal({ kind: "paused" });

/** The messages of runs that end 10 s apart. */
function messagesOf(on: readonly MessageKind[], ...summaries: readonly RunSummary[]): readonly Message[] {
  let incident: AlertIncident | undefined;
  return summaries.flatMap((summary, at) => {
    const time = new Date(10_000 * at).toISOString();
    const options = { channels: ["pager"], on: () => on, host: "mg", alertAfterMs: 300_000 };
    const transition = serviceAlerts(incident, { ...summary, time }, options);
    incident = afterDelivery(transition, new Set(transition.alerts));
    return transition.alerts.map(({ message }) => message);
  });
}
const kindsOf = (...args: Parameters<typeof messagesOf>): readonly string[] =>
  messagesOf(...args).map(({ kind, severity = "" }) => `${kind} ${severity}`.trim());

Deno.test("silent hosts are critical after 20 s, for the receivers of quorumLost and of refusal", () => {
  assert.deepEqual(kindsOf(ALL, nobody, nobody), []);
  assert.deepEqual(
    [ALL, ["quorumLost"] as const, ["refusal"] as const, ["failure"] as const]
      .map((on) => kindsOf(on, nobody, nobody, nobody, nobody)),
    [["quorumLost critical"], ["quorumLost critical"], ["refusal critical"], []],
  );
});

Deno.test("hosts that are silent again need a second check again, although the incident continues", () => {
  const held = refused("held", paused);
  assert.deepEqual(kindsOf(ALL, nobody, nobody, nobody, held, nobody, held), [
    "quorumLost critical",
    "recovery",
    "refusal",
  ]);
});

Deno.test("a receiver of quorumLost gets an unknown quorum and a vanished cluster, and no other refusal", () => {
  const unknown = refused("unknown", refusal({ kind: "quorumUnknown", nodes: ["n1"] }));
  const assessed = {
    ...fiveMembers,
    assessment: { ...fiveMembers.assessment, availability: "notServing" as const },
  };
  const vanished = { ...refused("never-formed", refusal({ kind: "vanished" })), assessed };
  assert.deepEqual(
    [unknown, vanished, refused("held", paused), refused("held", alarm)].map((one) =>
      kindsOf(["quorumLost"], one)
    ),
    [["quorumLost critical"], ["quorumLost critical"], [], []],
  );
});

Deno.test("refused writes fire a critical alert of their own, which ends before the incident", () => {
  const requests = messagesOf(ALL, refused("held", alarm, paused), refused("held", paused))
    .flatMap((message) => requestsOf("pagerduty", "", message))
    .map(({ body }) => JSON.stringify(body).match(/trigger|resolve|Quorate\w+|critical|warning/g)?.join(" "));
  assert.deepEqual(requests, [
    "trigger QuorateWritesRefused critical",
    "resolve QuorateQuorumLost",
    "resolve QuorateWritesRefused",
    "trigger QuorateProblem warning",
  ]);
});

Deno.test("the metric has the urgency of the latest run", () => {
  const urgencyIn = (summary: RunSummary) => {
    const samples = updated(new Map(), [summary], undefined);
    return URGENCIES.filter((one) =>
      samples.get(`quorate_urgency{service="metadata",urgency="${one}"}`) === 1
    );
  };
  const unfinished = summaryOf([{ event: "runEnded", outcome: "unfinished", changed: 1, ms: 1 }]);
  assert.deepEqual(
    [nobody, summaryOf(hostDown), unfinished, summaryOf(runs.steady)].flatMap(urgencyIn),
    URGENCIES,
  );
});

Deno.test("the text of an alert keeps the cause, even if the action then does not fit", () => {
  const text =
    "the owner of /var/lib/zookeeper/version-2 is root, but was zookeeper when the member was last healthy";
  const diagnosed = (node: string): readonly Diagnosis[] => [
    { node, findings: [{ kind: "differs", topic: "files", text }], peers: [], gaps: [] },
  ];
  const failed = summaryOf(runs.failed);
  const wordy = { ...refusal({ kind: "notServing", node: "n3" }), unblock: "word ".repeat(20) };
  const about = { host: "mg", fingerprint: "f" };
  for (
    const message of [
      messageOf("failure", { ...failed, diagnoses: diagnosed(failed.failure?.on ?? "") }, about),
      messageOf("refusal", { ...refused("held", wordy), diagnoses: diagnosed("n3") }, about),
    ]
  ) assert.ok(message.text.includes(text), message.text);
});

Deno.test("the alert about two clusters names them, and no symptom of the member", () => {
  const split = {
    ...refusal({ kind: "twoClusters", clusters: ["a", "b"], nodes: ["n3"] }),
    rule: "S3",
    evidence: "word ".repeat(80),
  } as const;
  const findings = [{ kind: "differs", topic: "files", text: "n3 refuses connections" }] as const;
  const diagnoses = [{ node: "n3", findings, peers: [], gaps: [] }];
  const { text } = messageOf("refusal", { ...refused("held", split), diagnoses }, {
    host: "mg",
    fingerprint: "f",
  });
  assert.match(text, /Two clusters serve at once\./);
  assert.doesNotMatch(text, /refuses connections/);
});

Deno.test("the end of an incident without a proven outage has its duration", () => {
  const summary = summaryOf(runs.steady);
  const since = new Date(Date.parse(summary.time) - 85_000).toISOString();
  const { text } = messageOf("recovery", summary, { host: "mg", fingerprint: "f", since });
  assert.match(text, /Resolved\. The incident lasted at least 1m 25s\./);
});
