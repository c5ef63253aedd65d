import assert from "node:assert/strict";
import type { Failure, Happening } from "../../../src/model/event.ts";
import type { Trouble } from "../../../src/model/fleet.ts";
import { quorumOf } from "../../../src/model/quorum.ts";
import type { Refusal } from "../../../src/model/refusal.ts";
import type { Account } from "../../../src/alerts/run_summary.ts";
import { after, type Asked, type Incident, judge } from "../../../src/alerts/incident.ts";
import { type Late, missedAfter } from "../../../src/alerts/undelivered.ts";
import { troublesOf } from "../../../src/alerts/problems.ts";
import { lasting } from "../../../src/report/format.ts";
import { runs } from "../report/samples.ts";
import { accountOf, recovered } from "./receiver.ts";

const refusedBy = (...refusals: readonly Refusal[]): Account =>
  accountOf([
    { event: "refused", refusals },
    { event: "runEnded", outcome: "refused", changed: 0, ms: 400 },
  ]);
/** As an author's own playbook says it: in words alone. */
const refusedFor = (evidence: string): Account => refusedBy({ rule: "S8", evidence, unblock: "do it" });
const waits: Refusal = {
  rule: "S8",
  evidence: "it failed a moment ago",
  unblock: "a later run tries again",
  reason: { kind: "triedJustNow", change: "add:n4", tries: 1, waitMs: 8_000 },
  actionable: false,
};
const all: Asked = {
  channels: ["webhook", "command"],
  on: ["change", "refusal", "failure", "quorumLost", "recovery"],
  host: "mg",
  alertAfterMs: 300_000,
};
const webhook: Asked = { ...all, channels: ["webhook"] }, command: Asked = { ...all, channels: ["command"] };
const fingerprintOf = (account: Account): string => troublesOf(account)[0]?.fingerprint ?? "none";

/** What is told through runs one after the other; `reached` says who can be. */
function told(
  accounts: readonly Account[],
  asked = all,
  reached: (channel: string, run: number) => boolean = () => true,
): { readonly said: readonly string[]; readonly left: Incident | undefined } {
  const said: string[] = [];
  let left: Incident | undefined;
  let late: Late = {};
  accounts.forEach((account, run) => {
    const { owed, incident } = judge(left, account, { ...asked, late });
    const done = owed.filter((one) => reached(one.channel, run));
    late = missedAfter(late, account, owed, new Set(done));
    said.push(...done.map((one) => `${run} ${one.channel} ${one.message.kind}`));
    left = after(incident, owed, done);
  });
  return { said, left };
}
const of = (name: keyof typeof runs): Account => accountOf(runs[name]);
const series = (...names: readonly (keyof typeof runs)[]): readonly Account[] => names.map(of);

Deno.test("nothing to do is told to nobody, and remembered by nobody", () => {
  assert.deepEqual(told(series("steady", "yielded", "steady")), { said: [], left: undefined });
});

Deno.test("one message for an incident and one for its end, however many runs meet it", () => {
  const many = series("refused", "refused", "refused", "yielded", "refused", "steady", "steady");
  assert.deepEqual(told(many, webhook), {
    said: ["0 webhook refusal", "5 webhook recovery"],
    left: undefined,
  });
});

Deno.test("troubles that take turns are each told once, and the end once", () => {
  const { said } = told(series("failed", "refused", "failed", "quorumLost", "refused", "converged"), command);
  assert.deepEqual(said, [
    "0 command failure",
    "1 command refusal",
    "3 command quorumLost",
    "4 command recovery",
    "5 command recovery",
  ]);
});

Deno.test("each change is told, and one that ends an incident with its end", () => {
  assert.deepEqual(told(series("converged", "converged"), webhook).said, [
    "0 webhook change",
    "1 webhook change",
  ]);
  const { owed } = judge({ since: "t", told: { f: ["webhook"] } }, of("converged"), all);
  assert.deepEqual(owed.map((one) => [one.channel, one.message.kind, one.message.changes[0]?.case]), [
    ["webhook", "recovery", "add"],
    ["command", "change", "add"],
  ]);
});

Deno.test("a change is told while trouble goes on that was told before; a try that fails again is not", () => {
  const changed = at(6, of("converged"), [cannotManage("n3")]);
  const before = [0, 5].map(standing);
  assert.deepEqual(told([...before, changed], webhook).said, ["1 webhook refusal", "2 webhook change"]);
  assert.deepEqual(told(series("failed", "failed"), webhook).said, ["0 webhook failure"]);
});

Deno.test("a change that was begun and refused is not told as made", () => {
  const begun = { event: "changeStarted", case: "replace", subject: "n2→n5", steps: [] } as const;
  const [one] = judge(undefined, accountOf([begun, ...runs.converged]), all).owed;
  assert.match(one?.message.text ?? "", /: completed: add n4\. /);
});

Deno.test("a change that ended an incident is not lost with the message about the end", () => {
  const missed = missedAfter(
    {},
    of("converged"),
    judge({ since: "t", told: { f: ["webhook"] } }, of("converged"), webhook).owed,
    new Set(),
  );
  const ended: Incident = { since: "t", told: { f: ["webhook"] }, ended: [] };
  const [end, ...others] = judge(ended, of("steady"), { ...webhook, late: missed }).owed;
  assert.deepEqual([end?.message.kind, others], ["recovery", []]);
  assert.match(end?.message.text ?? "", /resolved after add n4\. /);
  const [late] = judge(undefined, { ...of("steady"), run: "r2" }, { ...webhook, late: missed }).owed;
  assert.deepEqual([late?.message.kind, late?.message.run], ["change", "r1"], "the run that the journal has");
});

Deno.test("a receiver that is down for ever costs no more than the newest changes", () => {
  const runs = Array.from({ length: 50 }, () => of("converged"));
  const late = runs.reduce<Late>(
    (sum, run) => missedAfter(sum, run, judge(undefined, run, { ...all, late: sum }).owed, new Set()),
    {},
  );
  assert.deepEqual(Object.values(late).map((one) => one.changes.length), [20, 20]);
  const monthLater = (run: Account): Late => {
    const now = at(30 * 24 * 60, run);
    return missedAfter(late, now, judge(undefined, now, { ...all, late }).owed, new Set());
  };
  assert.deepEqual(monthLater(of("steady")), {});
  assert.equal(monthLater(of("converged")).webhook?.changes.length, 1);
});

Deno.test("who was not reached is told at the next run, and the others are not told again", () => {
  const down = (channel: string, run: number): boolean => channel === "command" || run === 2 || run === 5;
  const many = series("refused", "refused", "refused", "steady", "steady", "steady", "steady");
  assert.deepEqual(told(many, all, down), {
    said: ["0 command refusal", "2 webhook refusal", "3 command recovery", "5 webhook recovery"],
    left: undefined,
  });
});

Deno.test("who never heard of an incident does not hear of its end", () => {
  const { said, left } = told(series("refused", "steady"), all, (channel) => channel === "command");
  assert.deepEqual([said, left], [["0 command refusal", "1 command recovery"], undefined]);
});

Deno.test("what is not asked for is not told", () => {
  assert.deepEqual(told(series("refused", "converged"), { ...all, on: ["failure"] }).said, []);
  assert.deepEqual(
    told(series("refused", "steady"), { ...all, on: ["refusal"], channels: ["webhook"] }).said,
    ["0 webhook refusal"],
  );
});

Deno.test("a refusal that only asks to wait is no news, in an incident or without one", () => {
  const waiting = refusedBy(waits);
  assert.deepEqual(told([waiting, of("steady")]).said, []);
  assert.deepEqual(told([of("failed"), waiting, of("failed"), waiting, of("steady")], webhook).said, [
    "0 webhook failure",
    "4 webhook recovery",
  ]);
  assert.equal(troublesOf(refusedFor("nothing to do"))[0]?.kind, "refusal", "an author's own needs a person");
});

Deno.test("the fingerprint is of the reason: not of words, of numbers, nor of what needs nobody", () => {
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

Deno.test("a change that fails is one trouble: whatever step it was, however it failed, and when it is given up", () => {
  const failed = (subject: string, failure: Partial<Failure>, id = `start:${subject}`): string =>
    fingerprintOf(accountOf([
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

Deno.test("an incident whose fingerprints are of words goes on: it is told once more only where the quorum is lost", () => {
  // As the first version left it in its file.
  const before: Incident = { since: "2026-01-02T03:04:05.000Z", told: { "0123456789abcdef": ["webhook"] } };
  const first = judge(before, of("refused"), webhook);
  assert.deepEqual(first.owed, []);
  assert.equal(first.incident?.since, before.since);
  const next = judge(first.incident, of("failed"), webhook);
  assert.deepEqual(next.owed.map((one) => one.message.kind), ["failure"], "another trouble is told");
  const [end] = judge(first.incident, of("steady"), webhook).owed;
  assert.deepEqual([end?.message.kind, end?.message.fingerprint], ["recovery", "0123456789abcdef"]);
  assert.equal(judge(before, of("quorumLost"), webhook).owed.length, 1);
});

Deno.test("the words of an author's refusal are told apart by what was seen, not by how often, how long and when", () => {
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

Deno.test("words that are always new fill no disk", () => {
  const letters = Array.from(
    { length: 50 },
    (_, i) => refusedFor(`trouble ${String.fromCharCode(97 + i % 26)}${i}x`),
  );
  const { said, left } = told(letters, webhook);
  assert.equal(said.length, 20);
  assert.equal(Object.keys(left?.told ?? {}).length, 20);
});

// ---- hosts and the manager's own network --------------------------------------------------------------------------

/** A run that ends so and saw this, `minute` minutes after midnight. */
const at = (minute: number, account: Account, troubles: readonly Refusal[] = []): Account => ({
  ...account,
  time: new Date(Date.UTC(2026, 0, 1, 0, minute)).toISOString(),
  seen: { state: "held", quorum: quorumOf(3, 3), manageable: {}, ...account.seen, troubles },
});
const cannotManage = (node: string, code: Trouble["code"] = "unreachable"): Refusal => ({
  rule: "S4",
  evidence: `${node} serves and cannot be managed: ${code}`,
  unblock: "look",
  reason: { kind: "unreachable", node, trouble: code },
});
const day = 24 * 60;
/** A run in which n3 serves, but cannot be managed. */
const standing = (minute: number): Account => at(minute, of("steady"), [cannotManage("n3")]);
const nobody: Account = {
  ...refusedBy({
    rule: "reach",
    evidence: "n1, n2, n3 do not answer this machine",
    unblock: "see its network",
    reason: { kind: "reachesNobody", nodes: ["n1", "n2", "n3"] },
  }),
  seen: { state: "unknown", quorum: quorumOf(0, 0), manageable: {}, troubles: [] },
};

Deno.test("a host that cannot be managed while its member serves is told once it has lasted, and its end", () => {
  const lost = [0, 1, 4, 5, 6, 90].map(standing);
  assert.deepEqual(told([...lost, at(91, of("steady")), at(92, of("steady"))], command), {
    said: ["3 command refusal", "6 command recovery"],
    left: undefined,
  });
});

Deno.test("a host that comes back in between is waited for anew, and nothing stays", () => {
  const flaps = [0, 4, 8, 12].flatMap((m) => [standing(m), at(m + 2, of("steady"))]);
  assert.deepEqual(told(flaps, command), { said: [], left: undefined });
});

Deno.test("a blip of the manager's network tells nobody, a long one is told once, whatever the hosts were before", () => {
  const blip = { ...nobody, time: "2026-01-01T00:01:00.000Z" };
  assert.deepEqual(told([at(0, of("steady")), blip, at(2, of("steady"))], command), {
    said: [],
    left: undefined,
  });
  const long = [1, 2, 5, 6, 7, 30].map((m) => ({ ...nobody, time: at(m, nobody).time }));
  assert.deepEqual(told([...long, at(31, of("steady"))], command).said, [
    "3 command refusal",
    "6 command recovery",
  ]);
});

const silent: Refusal = {
  rule: "S4",
  evidence: "n3 cannot be reached",
  unblock: "bring it back",
  reason: { kind: "memberSilent", member: "a3", node: "n3" },
};
const lost = accountOf([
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

Deno.test("one host off is sent once however it fails, but each loss and return of the quorum is sent", () => {
  const runs = [
    at(0, lost),
    at(8, refusedBy(silent)),
    at(9, of("steady"), [cannotManage("n3", "authRefused")]),
    at(10, lost),
    at(11, of("steady")),
  ];
  assert.deepEqual(told(runs, command).said, [
    "0 command quorumLost",
    "1 command recovery",
    "3 command quorumLost",
    "4 command recovery",
  ]);
  const worse = [at(0, refusedBy(silent)), at(5, refusedBy(silent)), at(6, lost)];
  assert.deepEqual(told(worse, command).said, ["1 command refusal", "2 command quorumLost"]);
});

Deno.test("a host that reboots is told to nobody, with or without its member", () => {
  const reboot = [at(0, refusedBy(silent)), at(1, of("steady"), [cannotManage("n3")]), at(2, of("steady"))];
  assert.deepEqual(told(reboot, command), { said: [], left: undefined });
});

Deno.test("a lost host is told at once where it may have taken the quorum with it", () => {
  const unknown: Account["seen"] = { state: "unknown", quorum: quorumOf(0, 0), manageable: {}, troubles: [] };
  const off: Refusal = { ...cannotManage("n3"), rule: "S1", evidence: "n3 cannot be asked" };
  assert.deepEqual(told([{ ...refusedBy(off), seen: unknown }], command).said, ["0 command refusal"]);
});

Deno.test("locks and leases that cannot be had for a moment are told once that has lasted, and with the hosts", () => {
  const locks: Refusal = { rule: "S20", evidence: "1 of 3", unblock: "look", reason: { kind: "notLocked" } };
  const lease: Refusal = { ...locks, evidence: "no etcd", reason: { kind: "leaseUnknown" } };
  const unleased = [1, 2].map((m) => ({ ...refusedBy(lease), time: at(m, nobody).time }));
  assert.deepEqual(told([at(0, refusedBy(locks)), ...unleased, at(3, of("steady"))], command).said, []);
  const out = [0, 1, 5, 6].map((m) => at(m, refusedBy(locks), [cannotManage("n2"), cannotManage("n3")]));
  assert.deepEqual(told([...out, at(7, of("steady"))], command).said, [
    "2 command refusal",
    "4 command recovery",
  ]);
});

Deno.test("hosts that are lost one after the other are one message", () => {
  const runs = [0, 1, 5, 6, 7].map((m) =>
    at(m, of("steady"), [cannotManage("n2"), ...(m === 0 ? [] : [cannotManage("n3")])])
  );
  assert.deepEqual(told([...runs, at(8, of("steady"))], command).said, [
    "2 command refusal",
    "5 command recovery",
  ]);
  const [first] = judge(told(runs.slice(0, 2), command).left, runs[2] ?? nobody, command).owed;
  assert.deepEqual(first?.message.refusals.map((r) => r.reason), [
    cannotManage("n2").reason,
    cannotManage("n3").reason,
  ]);
  assert.match(
    first?.message.text ?? "",
    /: n2 cannot be reached over SSH; n3 cannot .* n2 serves .* n3 serves /,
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
  const [first] = judge(undefined, failed, command).owed;
  assert.equal(first?.message.kind, "failure");
  assert.match(
    first?.message.text ?? "",
    /: add n4 failed: it ended with .*Also: etcd refuses .*Fix: ctl alarm disarm\. \(quorate on mg, alarm\)$/,
  );
  assert.deepEqual(first?.message.refusals, [alarm]);
  const refused = at(1, refusedBy(alarm), [alarm]);
  assert.deepEqual(told([failed, refused, at(2, of("steady"))], command).said, [
    "0 command failure",
    "2 command recovery",
  ]);
});

Deno.test("a host that stays lost for weeks does not hide what breaks again meanwhile", () => {
  const runs = [
    ...[standing(0), standing(5), at(day, lost), at(day + 2, lost), standing(day + 3)],
    ...[at(day + 4, lost), standing(day + 5), standing(2 * day), at(3 * day, lost), standing(3 * day + 1)],
  ];
  assert.deepEqual(told([...runs, at(4 * day, of("steady"))], command), {
    said: [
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
  assert.deepEqual(told(runs, command).said, [
    "1 command refusal",
    "2 command quorumLost",
    "3 command recovery",
    "6 command quorumLost",
  ]);
});

Deno.test("what a record says that no run has looked after for days hides nothing: a backup, a manager that was off", () => {
  const week = [at(0, lost), at(1, lost), at(7 * day, lost), at(7 * day + 1, lost)];
  assert.deepEqual(told(week, command).said, ["0 command quorumLost", "2 command quorumLost"]);
  const daily = [0, 1, 2, 3, 4].map((n) => at(n * day, lost));
  assert.deepEqual(told([...daily, at(30 * day, of("steady"))], command), {
    said: ["0 command quorumLost", "5 command recovery"],
    left: undefined,
  });
});

Deno.test("who was off for days and finds trouble that soon ends hears of that end", () => {
  const runs = [0, 6, 3 * day].map((m) => at(m, refusedBy(silent)));
  assert.deepEqual(told([...runs, at(3 * day + 2, of("steady"))], command).said, [
    "1 command refusal",
    "2 command refusal",
    "3 command recovery",
  ]);
});

Deno.test("a lost quorum is told however many other troubles were told before it", () => {
  const many = Array.from(
    { length: 25 },
    (_, i) => at(i, refusedFor(`the disk of ${String.fromCharCode(97 + i)}-data is full`)),
  );
  assert.equal(told([...many, at(25, lost)], command).said.at(-1), "25 command quorumLost");
});

Deno.test("a change that was refused halfway, or left to another manager, is not told as one that was made", () => {
  const started: Happening = { event: "changeStarted", case: "add", subject: "n4", steps: [] };
  const halfway = accountOf([
    started,
    { event: "refused", refusals: [waits] },
    { event: "runEnded", outcome: "refused", changed: 0, ms: 400 },
  ]);
  const left = accountOf([started, { event: "runEnded", outcome: "yielded", changed: 0, ms: 400 }]);
  assert.deepEqual(told([at(0, halfway), at(1, halfway), at(2, left), at(3, left)], command).said, []);
});

Deno.test("the return of a quorum is retried for the receiver that missed it, even after hours", () => {
  const runs = [at(0, lost), ...[1, 2, 70, 140, 141].map((m) => at(m, refusedBy(silent)))];
  assert.deepEqual(told(runs, all, (channel, run) => channel === "command" || run === 0 || run > 3).said, [
    "0 webhook quorumLost",
    "0 command quorumLost",
    "1 command recovery",
    "4 webhook recovery",
  ]);
});

Deno.test("a second loss of the quorum is sent even if recoveries are not", () => {
  const runs = [at(0, lost), at(1, refusedBy(silent)), at(2, lost)];
  assert.deepEqual(told(runs, { ...command, on: ["quorumLost"] }).said, [
    "0 command quorumLost",
    "2 command quorumLost",
  ]);
});

Deno.test("an undelivered recovery is retried while a host stays down, and the new incident follows it", () => {
  const runs = [
    at(0, lost),
    at(1, accountOf(recovered)),
    ...[2, 8, 9, 10, 11].map((m) => at(m, refusedBy(silent))),
  ];
  assert.deepEqual(told(runs, all, (channel, run) => channel === "command" || run === 0 || run > 3).said, [
    "0 webhook quorumLost",
    "0 command quorumLost",
    "1 command recovery",
    "3 command refusal",
    "4 webhook recovery",
    "5 webhook refusal",
  ]);
});
