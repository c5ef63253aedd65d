/** `policy.window` holds back planned work on healthy members, and nothing else. */
import assert from "node:assert/strict";
import { classify } from "../../../src/classify/classify.ts";
import type { Input } from "../../../src/classify/input.ts";
import { approving, awaitsApproval } from "../../../src/model/policy/allowed_work.ts";
import { waitingText } from "../../../src/model/policy/deferral.ts";
import type { Policy } from "../../../src/model/facts/observation.ts";
import { nextOpeningMs } from "../../../src/model/policy/time_window.ts";
import type { ServiceTask } from "../../../src/playbook/dsl/task.ts";
import { restartStep } from "../../../src/playbook/standard/steps.ts";
import { cluster, empty, host, input, type Over, policy, target, unreachable } from "../core_samples.ts";
import { crashed, hosts, over, text, three } from "./judge.ts";

const NOON = Date.parse("2027-01-05T12:00Z");
const WINDOW = { window: "02:00-05:00" };
const five = "n1 n2 n3 n4 n5";

type More = Partial<Input> & { readonly policy?: Partial<Policy>; readonly usualVoters?: number };

function verdictOf(desired: string, recorded: string, facts: Over = {}, more: More = {}) {
  const wanted = { ...target(desired, hosts, { ...WINDOW, ...more.policy }), version: "2" };
  const memory = { attempts: {}, usualVoters: more.usualVoters ?? 3 };
  return classify(input(wanted, cluster(wanted, recorded, facts), { wallMs: NOON, memory, ...more }));
}

function outcome(...args: Parameters<typeof verdictOf>): string {
  const verdict = verdictOf(...args);
  return waitingText(verdict) === undefined ? text(verdict) : "waits";
}

const plugin = (more: Partial<Input["judge"]>): More => ({
  judge: { drift: () => ({ settings: {} }), forbids: () => undefined, ...more },
});
const newSetting = plugin({ drift: () => ({ settings: { CERT: "/new.pem" } }) });
const newVersion = plugin({
  upgrades: (_version, { members }) =>
    members.map((member) => ({ member, node: host(member.node ?? ""), from: "1", to: "2" })),
});
const restartTask = (name: string): ServiceTask => ({
  name,
  everyMs: 1,
  due: () => "it is due",
  steps: ({ node }) => [restartStep(node, { service: "kv", unit: "kv.service" })],
});

Deno.test("each kind of planned work waits for the window, and begins in it", () => {
  const cases: readonly (readonly [string, string, More, string])[] = [
    [five, three, {}, "add n4"],
    [three, five, { usualVoters: 5 }, "remove n4"],
    ["n1 n2 n4", three, {}, "replace n3→n4"],
    [five, "n1 n2 n3 n4", { usualVoters: 4 }, "add n5"],
    [three, three, newSetting, "repairConfig n2"],
    [three, three, newVersion, "upgrade n2 to 2"],
    [three, three, { tasks: [restartTask("rotate")] }, "task rotate on n2"],
  ];
  for (const [desired, recorded, more, change] of cases) {
    assert.equal(outcome(desired, recorded, {}, more), "waits", change);
    assert.equal(
      outcome(desired, recorded, {}, { ...more, wallMs: Date.parse("2027-01-06T02:00Z") }),
      change,
    );
    assert.equal(outcome(desired, recorded, {}, { ...more, policy: approving(policy) }), change);
  }
});

Deno.test("a wait says what waits, and until when", () => {
  assert.equal(
    waitingText(verdictOf(five, three)),
    "add n4 waits until 2027-01-06 02:00 UTC (policy.window: 02:00-05:00 UTC); 1 more change waits",
  );
});

Deno.test("no repair waits, whatever its kind is", () => {
  assert.equal(outcome(five, three, crashed("n2")), "repairCrashed n2");
  assert.equal(outcome(five, three, over(["n2"], empty)), "repairWiped n2");
  assert.equal(outcome("n1 n2 n4", three, over(["n3"], unreachable)), "replace n3→n4 dead");
  assert.equal(outcome("n1 n2 n4", "n1 n2"), "add n4");
  assert.equal(outcome(five, three, {}, { usualVoters: 5 }), "add n4");
  assert.equal(outcome(three, "n1 n2 n3 n4", { members: { n4: { role: "learner" } } }), "remove n4");
  assert.equal(outcome(three, "n1", {}, { memory: { attempts: {} } }), "add n2");
});

Deno.test("an interrupted rejoin is finished, although the config also removes healthy members", () => {
  assert.equal(outcome(three, "n2 n3 n4 n5", {}, { usualVoters: 5 }), "add n1");
});

Deno.test("a change does not pause at an unusual number of voters", () => {
  assert.equal(outcome(five, "n1 n2 n3 n4"), "add n5");
  assert.equal(outcome(three, "n1 n2 n3 n5", {}, { usualVoters: 5 }), "remove n5");
  // The first of two replacements is finished, and the second one does not begin.
  assert.equal(outcome("n1 n4 n5", "n1 n2 n3 n4"), "remove n3");
});

Deno.test("an upgrade that lacks only its restart is finished, unless all members have the new binary", () => {
  const installed = (...nodes: string[]): Over => ({
    members: Object.fromEntries(three.split(" ").map((node) => [node, { version: "1" }])),
    nodes: Object.fromEntries(nodes.map((node) => [node, { installed: "2" }])),
  });
  assert.equal(outcome(three, three, installed("n3"), newVersion), "upgrade n3 to 2");
  assert.equal(outcome(three, three, installed("n1", "n2", "n3"), newVersion), "waits");
});

Deno.test("the restart for a new certificate does not wait behind an upgrade that waits", () => {
  const more = { ...newVersion, tasks: [restartTask("certificates")] };
  assert.equal(outcome(three, three, {}, more), "task certificates on n2");
  const unapproved = {
    ...more,
    policy: { allow: ["certificates"] },
    wallMs: Date.parse("2027-01-06T02:00Z"),
  } as const;
  assert.equal(outcome(three, three, {}, unapproved), "task certificates on n2");
});

Deno.test("a setting or a task does not wait if a certificate would expire first", () => {
  const expiring = (hours: number): Over => {
    const untilMs = NOON + hours * 3_600_000;
    const expiry = { path: "/old.pem", use: "peer", untilMs, state: "expiring", managed: false } as const;
    const notices = [{ code: "certificate", certainty: "proven", text: "", expiry }] as const;
    return { nodes: { n2: { settings: { CERT: "/old.pem" }, notices } } };
  };
  assert.equal(outcome(three, three, expiring(6), newSetting), "repairConfig n2");
  assert.equal(outcome(three, three, expiring(6), { tasks: [restartTask("renew")] }), "task renew on n2");
  assert.equal(outcome(three, three, expiring(48), newSetting), "waits");
});

Deno.test("a setting does not wait while the service refuses writes", () => {
  const alarm = { name: "NOSPACE", unblock: "raise the quota" };
  const notices = [{ code: "alarm", certainty: "proven", text: "the database is full", alarm }] as const;
  assert.equal(outcome(three, three, { nodes: { n1: { notices } } }, newSetting), "repairConfig n2");
});

Deno.test("a paused service reports its pause, and promises no time", () => {
  assert.equal(outcome(five, three, {}, { policy: { paused: true } }), "refused S23");
});

Deno.test("nextOpeningMs() follows the weekdays and the daylight saving time of the window's zone", () => {
  const opening = (window: string, now: string) =>
    new Date(nextOpeningMs(window, Date.parse(now))).toISOString();
  assert.equal(opening("22:00-02:00", "2027-01-05T12:00:30Z"), "2027-01-05T22:00:00.000Z");
  assert.equal(opening("Sun 04:00-05:00 Europe/Berlin", "2027-03-25T12:00Z"), "2027-03-28T02:00:00.000Z");
  // The clocks skip 02:15 on that Sunday.
  assert.equal(opening("Sun 02:15-02:45 Europe/Berlin", "2027-03-25T12:00Z"), "2027-04-04T00:15:00.000Z");
});

Deno.test("a spare takes the place of a dead member, although a replacement of a healthy one waits", () => {
  const next = (recorded: string, held: Partial<Policy>): string => {
    const wanted = { ...target("n1 n4 n6", hosts, held), spares: [host("n6")] };
    const seen = cluster(wanted, recorded, over(["n2"], unreachable));
    return text(classify(input(wanted, seen, { wallMs: NOON, memory: { attempts: {}, usualVoters: 3 } })));
  };
  for (const held of [WINDOW, { allow: ["spare"] }] as const) {
    assert.equal(next(three, held), "replace n2→n6 dead");
    assert.equal(next("n1 n3", held), "add n6");
  }
});

Deno.test("the join of a missing voter is no part of a change that the playbook may make wait", () => {
  const more = { ...plugin({ hooks: ["beforeChange"] }), policy: approving(policy) };
  assert.equal(outcome("n1 n2 n4", "n1 n3", {}, more), "add n2");
  assert.equal(outcome("n1 n2 n4", three, {}, more), "replace n3→n4");
});

Deno.test("work that waits for both an approval and the window only awaits approval", () => {
  const verdict = verdictOf(five, three, {}, { policy: { allow: ["restart"] } });
  assert.ok(verdict.kind === "refused" && awaitsApproval(verdict.refusals));
});
