import assert from "node:assert/strict";
import * as v from "valibot";
import type { Failure, Happening } from "../../../src/model/runs/event.ts";
import type { Trouble } from "../../../src/model/io/fleet.ts";
import { quorumOf } from "../../../src/model/quorum/quorum.ts";
import type { Refusal } from "../../../src/model/problems/refusal.ts";
import type { RunSummary } from "../../../src/alerts/run_summary.ts";
import type { AlertOptions } from "../../../src/alerts/alert_options.ts";
import { afterDelivery, type AlertIncident, SERVICE } from "../../../src/alerts/incident.ts";
import { sentRecordSchema } from "../../../src/alerts/sent_format.ts";
import { serviceAlerts } from "../../../src/alerts/service_alerts.ts";
import { missedAfter, type MissedChanges } from "../../../src/alerts/undelivered.ts";
import { problemsOf } from "../../../src/alerts/problems.ts";
import { lasting } from "../../../src/report/format.ts";
import { runs } from "../report/samples.ts";
import { recovered, summaryOf } from "./receiver.ts";

const refusedBy = (...refusals: readonly Refusal[]): RunSummary =>
  summaryOf([
    { event: "refused", refusals },
    { event: "runEnded", outcome: "refused", changed: 0, ms: 400 },
  ]);
/** A run that a custom playbook refused, with only a text and no structured reason. */
const refusedFor = (evidence: string): RunSummary => refusedBy({ rule: "S8", evidence, unblock: "do it" });
const waits: Refusal = {
  rule: "S8",
  evidence: "it failed a moment ago",
  unblock: "a later run tries again",
  reason: { kind: "triedJustNow", change: "add:n4", tries: 1, waitMs: 8_000 },
  actionable: false,
};
const all: AlertOptions = {
  channels: ["webhook", "command"],
  on: () => ["change", "refusal", "failure", "quorumLost", "recovery"],
  host: "mg",
  alertAfterMs: 300_000,
};
const webhook: AlertOptions = { ...all, channels: ["webhook"] };
const command: AlertOptions = { ...all, channels: ["command"] };
const fingerprintOf = (summary: RunSummary): string => problemsOf(summary)[0]?.key ?? "none";

/** Parses the incident from a state file with this content. */
const stored = (content: object): AlertIncident =>
  v.parse(sentRecordSchema, content).incidents[SERVICE] ?? assert.fail();

/** The alerts that arrive in a series of runs. `reached` says whether a channel accepts them. */
function alertsIn(
  summaries: readonly RunSummary[],
  options = all,
  reached: (channel: string, run: number) => boolean = () => true,
): { readonly sent: readonly string[]; readonly left: AlertIncident | undefined } {
  const sent: string[] = [];
  let left: AlertIncident | undefined;
  let late: MissedChanges = {};
  summaries.forEach((summary, run) => {
    const transition = serviceAlerts(left, summary, { ...options, missed: late });
    const { alerts } = transition;
    const done = alerts.filter((one) => reached(one.channel, run));
    late = missedAfter(late, summary, alerts, new Set(done));
    sent.push(...done.map((one) => `${run} ${one.channel} ${one.message.kind}`));
    left = afterDelivery(transition, new Set(done));
  });
  return { sent, left };
}
const of = (name: keyof typeof runs): RunSummary => summaryOf(runs[name]);
const series = (...names: readonly (keyof typeof runs)[]): readonly RunSummary[] => names.map(of);

Deno.test("a steady service sends no alert and leaves no record", () => {
  assert.deepEqual(alertsIn(series("steady", "yielded", "steady")), { sent: [], left: undefined });
});

Deno.test("an incident sends one alert and one for its end, however many runs see it", () => {
  const many = series("refused", "refused", "refused", "yielded", "refused", "steady", "steady");
  assert.deepEqual(alertsIn(many, webhook), {
    sent: ["0 webhook refusal", "5 webhook recovery"],
    left: undefined,
  });
});

Deno.test("problems that alternate are each reported once, and the end once", () => {
  const { sent } = alertsIn(
    series("failed", "refused", "failed", "quorumLost", "refused", "converged"),
    command,
  );
  assert.deepEqual(sent, [
    "0 command failure",
    "1 command refusal",
    "3 command quorumLost",
    "4 command recovery",
    "5 command recovery",
  ]);
});

Deno.test("each change is reported; one that ends an incident is reported with that end", () => {
  assert.deepEqual(alertsIn(series("converged", "converged"), webhook).sent, [
    "0 webhook change",
    "1 webhook change",
  ]);
  const { alerts } = serviceAlerts(stored({ since: "t", told: { f: ["webhook"] } }), of("converged"), all);
  assert.deepEqual(alerts.map((one) => [one.channel, one.message.kind, one.message.changes[0]?.case]), [
    ["webhook", "recovery", "add"],
    ["command", "change", "add"],
  ]);
});

Deno.test("a change is reported during an open incident, but an attempt that fails again is not", () => {
  const changed = at(6, of("converged"), [cannotManage("n3")]);
  const before = [0, 5].map(standing);
  assert.deepEqual(alertsIn([...before, changed], webhook).sent, ["1 webhook refusal", "2 webhook change"]);
  assert.deepEqual(alertsIn(series("failed", "failed"), webhook).sent, ["0 webhook failure"]);
});

Deno.test("a change that was started and refused is not reported as completed", () => {
  const begun = { event: "changeStarted", case: "replace", subject: "n2→n5", steps: [] } as const;
  const [one] = serviceAlerts(undefined, summaryOf([begun, ...runs.converged]), all).alerts;
  assert.match(one?.message.text ?? "", /\. Completed: add n4\. /);
});

Deno.test("a change that ended an incident is not lost with the message about the end", () => {
  const missed = missedAfter(
    {},
    of("converged"),
    serviceAlerts(stored({ since: "t", told: { f: ["webhook"] } }), of("converged"), webhook).alerts,
    new Set(),
  );
  const ended = stored({ since: "t", told: { f: ["webhook"] }, ended: [] });
  const [end, ...others] = serviceAlerts(ended, of("steady"), { ...webhook, missed }).alerts;
  assert.deepEqual([end?.message.kind, others], ["recovery", []]);
  assert.match(end?.message.text ?? "", /Resolved\. Completed meanwhile: add n4\. /);
  const [late] = serviceAlerts(undefined, { ...of("steady"), run: "r2" }, { ...webhook, missed }).alerts;
  assert.deepEqual([late?.message.kind, late?.message.run], ["change", "r1"], "the run that the journal has");
});

Deno.test("only the newest changes are queued for a receiver that stays down", () => {
  const runs = Array.from({ length: 50 }, () => of("converged"));
  const late = runs.reduce<MissedChanges>(
    (sum, run) =>
      missedAfter(sum, run, serviceAlerts(undefined, run, { ...all, missed: sum }).alerts, new Set()),
    {},
  );
  assert.deepEqual(Object.values(late).map((one) => one?.changes.length), [20, 20]);
  const monthLater = (run: RunSummary): MissedChanges => {
    const now = at(30 * 24 * 60, run);
    return missedAfter(late, now, serviceAlerts(undefined, now, { ...all, missed: late }).alerts, new Set());
  };
  assert.deepEqual(monthLater(of("steady")), {});
  assert.equal(monthLater(of("converged")).webhook?.changes.length, 1);
});

Deno.test("a channel that was not reached gets the alert at the next run, and the others do not get it again", () => {
  const down = (channel: string, run: number): boolean => channel === "command" || run === 2 || run === 5;
  const many = series("refused", "refused", "refused", "steady", "steady", "steady", "steady");
  assert.deepEqual(alertsIn(many, all, down), {
    sent: ["0 command refusal", "2 webhook refusal", "3 command recovery", "5 webhook recovery"],
    left: undefined,
  });
});

Deno.test("a channel that never got an incident does not get its end", () => {
  const { sent, left } = alertsIn(series("refused", "steady"), all, (channel) => channel === "command");
  assert.deepEqual([sent, left], [["0 command refusal", "1 command recovery"], undefined]);
});

Deno.test("only the configured kinds of alert are sent", () => {
  assert.deepEqual(alertsIn(series("refused", "converged"), { ...all, on: () => ["failure"] }).sent, []);
  assert.deepEqual(
    alertsIn(series("refused", "steady"), { ...all, on: () => ["refusal"], channels: ["webhook"] }).sent,
    ["0 webhook refusal"],
  );
});

Deno.test("a refusal that only asks to wait sends no alert, during an incident or outside one", () => {
  const waiting = refusedBy(waits);
  assert.deepEqual(alertsIn([waiting, of("steady")]).sent, []);
  assert.deepEqual(alertsIn([of("failed"), waiting, of("failed"), waiting, of("steady")], webhook).sent, [
    "0 webhook failure",
    "4 webhook recovery",
  ]);
  assert.equal(problemsOf(refusedFor("nothing to do"))[0]?.kind, "refusal", "an author's own needs a person");
});

Deno.test("an alert's fingerprint ignores wording, numbers, and problems that need no operator", () => {
  const full = (node: string, more: Partial<Refusal> = {}): Refusal => ({
    rule: "node",
    evidence: `the disk of ${node} is full`,
    unblock: "make room",
    reason: { kind: "diskFull", node },
    ...more,
  });
  const vain = (tries: number): Refusal => ({
    ...full("n2"),
    reason: { kind: "triedInVain", change: "add:n4", tries },
  });
  const print = (...refusals: readonly Refusal[]): string => fingerprintOf(refusedBy(...refusals));
  const same = print(full("n2"));
  assert.equal(print(full("n2", { evidence: "no room is left", unblock: "delete something" })), same);
  assert.equal(print(waits, full("n2")), same);
  assert.equal(print(vain(3)), print(vain(4)));
  assert.notEqual(print(full("n3", { evidence: full("n2").evidence })), same);
  assert.notEqual(print(full("n2", { rule: "S4" })), same);
});

Deno.test("all failures of one change count as one problem, whatever the step or the error", () => {
  const failed = (subject: string, failure: Partial<Failure>, id = `start:${subject}`): string =>
    fingerprintOf(summaryOf([
      { event: "changeStarted", case: "add", subject, steps: [] },
      {
        event: "stepFailed",
        step: { id, title: "start it", index: 1, total: 1 },
        ms: 1,
        failure: { on: subject, cause: "exited", what: "exit code 1", next: "see the log", ...failure },
      },
      { event: "runEnded", outcome: "failed", changed: 0, ms: 400 },
    ]));
  const one = failed("n4", {});
  assert.equal(failed("n4", { what: "no answer", cause: "timedOut", on: "n1" }, "promote"), one);
  const vain = { kind: "triedInVain", change: "add:n4", tries: 5 } as const;
  assert.equal(fingerprintOf(refusedBy({ rule: "S8", evidence: "e", unblock: "u", reason: vain })), one);
  assert.notEqual(failed("n5", {}), one);
});

Deno.test("an incident of the first release continues; only a lost quorum is reported again", () => {
  // An incident in the file format of the first release.
  const before = stored({ since: "2026-01-02T03:04:05.000Z", told: { "0123456789abcdef": ["webhook"] } });
  const first = serviceAlerts(before, of("refused"), webhook);
  assert.deepEqual(first.alerts, []);
  assert.equal(first.incident?.since, before.since);
  const next = serviceAlerts(first.incident, of("failed"), webhook);
  assert.deepEqual(next.alerts.map((one) => one.message.kind), ["failure"], "another problem is reported");
  const [end] = serviceAlerts(first.incident, of("steady"), webhook).alerts;
  assert.deepEqual([end?.message.kind, end?.message.fingerprint], ["recovery", "0123456789abcdef"]);
  assert.equal(serviceAlerts(before, of("quorumLost"), webhook).alerts.length, 1);
});

Deno.test("custom refusals differ by their text, without counts, durations and times", () => {
  const print = (evidence: string): string => fingerprintOf(refusedFor(evidence));
  const same = [
    ["add:n4 failed once; the next try is due in 8 s", "add:n4 failed 3 times; the next try is due in 75 s"],
    ["down since 2026-01-02T03:04:05.678Z, 12.5 s", "down since 2026-11-27T08:00:00Z, 3 min"],
    ["2 of 3 voters answer", "1 of 3 voters answer"],
  ];
  for (const [one = "", other = ""] of same) assert.equal(print(one), print(other), one);
  const apart = [
    ["n2 is masked", "n3 is masked"],
    ["10.0.0.11:2379 does not answer", "10.0.0.12:2379 does not answer"],
    ["member 8e9e05c52164694d", "member 8e9e05c52164694e"],
  ];
  for (const [one = "", other = ""] of apart) assert.notEqual(print(one), print(other), one);
  assert.equal(lasting("n1 at 10.0.0.1:2379 took 3 s"), "n1 at 10.0.0.1:2379 took #");
});

Deno.test("the alert record stays bounded if a refusal's text changes in every run", () => {
  const letters = Array.from(
    { length: 50 },
    (_, i) => refusedFor(`trouble ${String.fromCharCode(97 + i % 26)}${i}x`),
  );
  const { sent, left } = alertsIn(letters, webhook);
  assert.equal(sent.length, 20);
  assert.equal(Object.keys(left?.sent ?? {}).length, 21, "the problems, and the mark of the warning");
});

// ---- hosts and the manager's own network --------------------------------------------------------------------------

/** Returns the run `summary` with these host problems, `minute` minutes after midnight. */
const at = (minute: number, summary: RunSummary, troubles: readonly Refusal[] = []): RunSummary => ({
  ...summary,
  time: new Date(Date.UTC(2026, 0, 1, 0, minute)).toISOString(),
  seen: { state: "held", quorum: quorumOf(3, 3), manageable: {}, ...summary.seen, troubles },
});
const cannotManage = (node: string, code: Trouble["code"] = "unreachable"): Refusal => ({
  rule: "S4",
  evidence: `${node} serves and cannot be managed: ${code}`,
  unblock: "look",
  reason: { kind: "unreachable", node, trouble: code },
});
const day = 24 * 60;
/** A run in which n3 serves, but cannot be managed. */
const standing = (minute: number): RunSummary => at(minute, of("steady"), [cannotManage("n3")]);
const nobody: RunSummary = {
  ...refusedBy({
    rule: "reach",
    evidence: "n1, n2, n3 do not answer this machine",
    unblock: "see its network",
    reason: { kind: "reachesNobody", nodes: ["n1", "n2", "n3"] },
  }),
  seen: { state: "unknown", quorum: quorumOf(0, 0), manageable: {}, troubles: [] },
};

Deno.test("a host that cannot be managed while its member serves is reported after alertAfter, and so is its end", () => {
  const lost = [0, 1, 4, 5, 6, 90].map(standing);
  assert.deepEqual(alertsIn([...lost, at(91, of("steady")), at(92, of("steady"))], command), {
    sent: ["3 command refusal", "6 command recovery"],
    left: undefined,
  });
});

Deno.test("the wait starts again if a host comes back in between, and no record stays", () => {
  const flaps = [0, 4, 8, 12].flatMap((m) => [standing(m), at(m + 2, of("steady"))]);
  assert.deepEqual(alertsIn(flaps, command), { sent: [], left: undefined });
});

Deno.test("a short fault of the manager's network sends no alert, and a second check pages", () => {
  const blip = { ...nobody, time: "2026-01-01T00:01:00.000Z" };
  assert.deepEqual(alertsIn([at(0, of("steady")), blip, at(2, of("steady"))], command), {
    sent: [],
    left: undefined,
  });
  const long = [1, 2, 5, 6, 7, 30].map((m) => ({ ...nobody, time: at(m, nobody).time }));
  assert.deepEqual(alertsIn([...long, at(31, of("steady"))], command).sent, [
    "1 command quorumLost",
    "6 command recovery",
  ]);
});

const silent: Refusal = {
  rule: "S4",
  evidence: "n3 cannot be reached",
  unblock: "bring it back",
  reason: { kind: "memberSilent", member: "a3", node: "n3" },
};
const lost = summaryOf([
  {
    event: "quorumLost",
    refusal: {
      rule: "S19",
      evidence: "no route to the host",
      unblock: "switch it on",
      reason: { kind: "quorumLost", missing: ["n2", "n3"], needed: 2, voters: 3 },
    },
  },
  { event: "runEnded", outcome: "quorumLost", changed: 0, ms: 400 },
]);

Deno.test("a host that is down alerts once, but each loss and return of the quorum alerts again", () => {
  const runs = [
    at(0, lost),
    at(8, refusedBy(silent)),
    at(9, of("steady"), [cannotManage("n3", "authRefused")]),
    at(10, lost),
    at(11, of("steady")),
  ];
  assert.deepEqual(alertsIn(runs, command).sent, [
    "0 command quorumLost",
    "1 command recovery",
    "3 command quorumLost",
    "4 command recovery",
  ]);
  const worse = [at(0, refusedBy(silent)), at(5, refusedBy(silent)), at(6, lost)];
  assert.deepEqual(alertsIn(worse, command).sent, ["1 command refusal", "2 command quorumLost"]);
});

Deno.test("a host that reboots sends no alert, with or without its member", () => {
  const reboot = [at(0, refusedBy(silent)), at(1, of("steady"), [cannotManage("n3")]), at(2, of("steady"))];
  assert.deepEqual(alertsIn(reboot, command), { sent: [], left: undefined });
});

Deno.test("a lost host is reported at once if it may have taken the quorum with it", () => {
  const unknown: RunSummary["seen"] = {
    state: "unknown",
    quorum: quorumOf(0, 0),
    manageable: {},
    troubles: [],
  };
  const off: Refusal = { ...cannotManage("n3"), rule: "S1", evidence: "n3 cannot be asked" };
  assert.deepEqual(alertsIn([{ ...refusedBy(off), seen: unknown }], command).sent, ["0 command refusal"]);
});

Deno.test("unavailable locks and leases are reported after alertAfter, together with the hosts", () => {
  const locks: Refusal = { rule: "S20", evidence: "1 of 3", unblock: "look", reason: { kind: "notLocked" } };
  const lease: Refusal = { ...locks, evidence: "no etcd", reason: { kind: "leaseUnknown" } };
  const unleased = [1, 2].map((m) => ({ ...refusedBy(lease), time: at(m, nobody).time }));
  assert.deepEqual(alertsIn([at(0, refusedBy(locks)), ...unleased, at(3, of("steady"))], command).sent, []);
  const out = [0, 1, 5, 6].map((m) => at(m, refusedBy(locks), [cannotManage("n2"), cannotManage("n3")]));
  assert.deepEqual(alertsIn([...out, at(7, of("steady"))], command).sent, [
    "2 command refusal",
    "4 command recovery",
  ]);
});

Deno.test("hosts that are lost one after the other are one message", () => {
  const runs = [0, 1, 5, 6, 7].map((m) =>
    at(m, of("steady"), [cannotManage("n2"), ...(m === 0 ? [] : [cannotManage("n3")])])
  );
  assert.deepEqual(alertsIn([...runs, at(8, of("steady"))], command).sent, [
    "2 command refusal",
    "5 command recovery",
  ]);
  const [first] = serviceAlerts(alertsIn(runs.slice(0, 2), command).left, runs[2] ?? nobody, command).alerts;
  assert.deepEqual(first?.message.refusals.map((r) => r.reason), [
    cannotManage("n2").reason,
    cannotManage("n3").reason,
  ]);
  assert.match(
    first?.message.text ?? "",
    /\. n2 serves and cannot be managed.* Also: n3 cannot be reached over SSH\./,
  );
});

Deno.test("a failed change does not hide what else is wrong: its message says both", () => {
  const alarm: Refusal = {
    rule: "alarm",
    evidence: "etcd refuses every write",
    unblock: "ctl alarm disarm",
    reason: { kind: "refusesWrites", alarm: "NOSPACE" },
  };
  const failed = at(0, of("failed"), [alarm]);
  const [first] = serviceAlerts(undefined, failed, command).alerts;
  assert.equal(first?.message.kind, "failure");
  assert.match(
    first?.message.text ?? "",
    /\. Add n4 failed .*Also: the cluster refuses writes\./,
  );
  assert.match(first?.message.details ?? "", /Problem: etcd refuses .*Fix: ctl alarm disarm\.$/);
  assert.deepEqual(first?.message.refusals, [alarm]);
  const refused = at(1, refusedBy(alarm), [alarm]);
  assert.deepEqual(alertsIn([failed, refused, at(2, of("steady"))], command).sent, [
    "0 command failure",
    "2 command recovery",
  ]);
});

Deno.test("a host that stays lost for weeks does not hide what breaks again meanwhile", () => {
  const runs = [
    ...[standing(0), standing(5), at(day, lost), at(day + 2, lost), standing(day + 3)],
    ...[at(day + 4, lost), standing(day + 5), standing(2 * day), at(3 * day, lost), standing(3 * day + 1)],
  ];
  assert.deepEqual(alertsIn([...runs, at(4 * day, of("steady"))], command), {
    sent: [
      "1 refusal",
      "2 quorumLost",
      "4 recovery",
      "5 quorumLost",
      "6 recovery",
      "8 quorumLost",
      "9 recovery",
      "10 recovery",
    ]
      .map((one) => one.replace(" ", " command ")),
    left: undefined,
  });
});

Deno.test("a clock that was ahead for a while does not hide what breaks again later", () => {
  const ahead = standing(36 * 60);
  const runs = [standing(0), standing(5), at(6, lost), ahead, standing(8), standing(70), at(100, lost)];
  assert.deepEqual(alertsIn(runs, command).sent, [
    "1 command refusal",
    "2 command quorumLost",
    "3 command recovery",
    "6 command quorumLost",
  ]);
});

Deno.test("a record that no run has updated for days suppresses no alert", () => {
  const week = [at(0, lost), at(1, lost), at(7 * day, lost), at(7 * day + 1, lost)];
  assert.deepEqual(alertsIn(week, command).sent, ["0 command quorumLost", "2 command quorumLost"]);
  const daily = [0, 1, 2, 3, 4].map((n) => at(n * day, lost));
  assert.deepEqual(alertsIn([...daily, at(30 * day, of("steady"))], command), {
    sent: ["0 command quorumLost", "5 command recovery"],
    left: undefined,
  });
});

Deno.test("a manager that was off for days reports a problem again, and then its end", () => {
  const runs = [0, 6, 3 * day].map((m) => at(m, refusedBy(silent)));
  assert.deepEqual(alertsIn([...runs, at(3 * day + 2, of("steady"))], command).sent, [
    "1 command refusal",
    "2 command refusal",
    "3 command recovery",
  ]);
});

Deno.test("a lost quorum is reported regardless of the number of earlier problems", () => {
  const many = Array.from(
    { length: 25 },
    (_, i) => at(i, refusedFor(`the disk of ${String.fromCharCode(97 + i)}-data is full`)),
  );
  assert.equal(alertsIn([...many, at(25, lost)], command).sent.at(-1), "25 command quorumLost");
});

Deno.test("a change that was refused halfway, or left to another manager, is not reported as completed", () => {
  const started: Happening = { event: "changeStarted", case: "add", subject: "n4", steps: [] };
  const halfway = summaryOf([
    started,
    { event: "refused", refusals: [waits] },
    { event: "runEnded", outcome: "refused", changed: 0, ms: 400 },
  ]);
  const left = summaryOf([started, { event: "runEnded", outcome: "yielded", changed: 0, ms: 400 }]);
  assert.deepEqual(alertsIn([at(0, halfway), at(1, halfway), at(2, left), at(3, left)], command).sent, []);
});

Deno.test("the return of a quorum is retried for the receiver that missed it, even after hours", () => {
  const runs = [at(0, lost), ...[1, 2, 70, 140, 141].map((m) => at(m, refusedBy(silent)))];
  assert.deepEqual(
    alertsIn(runs, all, (channel, run) => channel === "command" || run === 0 || run > 3).sent,
    [
      "0 webhook quorumLost",
      "0 command quorumLost",
      "1 command recovery",
      "4 webhook recovery",
    ],
  );
});

Deno.test("a second loss of the quorum is sent even if recoveries are not", () => {
  const runs = [at(0, lost), at(1, refusedBy(silent)), at(2, lost)];
  assert.deepEqual(alertsIn(runs, { ...command, on: () => ["quorumLost"] }).sent, [
    "0 command quorumLost",
    "2 command quorumLost",
  ]);
});

Deno.test("an undelivered recovery is retried while a host stays down, and the new incident follows it", () => {
  const runs = [
    at(0, lost),
    at(1, summaryOf(recovered)),
    ...[2, 8, 9, 10, 11].map((m) => at(m, refusedBy(silent))),
  ];
  assert.deepEqual(
    alertsIn(runs, all, (channel, run) => channel === "command" || run === 0 || run > 3).sent,
    [
      "0 webhook quorumLost",
      "0 command quorumLost",
      "1 command recovery",
      "3 command refusal",
      "4 webhook recovery",
      "5 webhook refusal",
    ],
  );
});
