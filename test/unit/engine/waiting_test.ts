/** A wait keeps checking the whole service, reports what it finds, and ends if there is no progress. */
import assert from "node:assert/strict";
import { effect, node, run, settled, sh, step, wait } from "../../../mod.ts";
import { applyService } from "../../../src/engine/apply.ts";
import { host } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, World, world } from "./world.ts";

const warnings = (world: World) => world.told("warned").map((e) => e.event === "warned" ? e.text : "");
const outages = (world: World) => world.told("observed").filter((e) => e.event === "observed" && e.outage);

/** Does something once, at the first check after this time has passed. */
function after(world: World, ms: number, act: () => void): void {
  let at = world.now + ms;
  world.onLook = () => {
    if (world.now < at) return;
    at = Infinity;
    act();
  };
}

Deno.test("a member that stops while a change is waited for is started by the same run", async () => {
  const w = world("n1 n2 n3 n4");
  w.onRun = (command) => {
    if (command === "promote a4") w.kill("n2");
  };
  await ends(w, "converged");
  assert.deepEqual([w.log.includes("n2: start n2"), w.told("stepFailed"), w.memory.attempts], [true, [], {}]);
  assert.match(warnings(w).join(), /^n2 has stopped, so Quorate interrupts this change/);
  assert.deepEqual(outages(w), []);
});

Deno.test("a member that stops during policy.stabilize is started at once, and the wait is repeated", async () => {
  const w = world("n1 n2 n3 n4 n5", "n1 n2 n3", { stabilizeMs: 60_000 });
  const times = new Map<string, number>();
  w.onRun = (command) => {
    times.set(command, w.now);
    if (command === "promote a4") after(w, 10_000, () => w.kill("n2"));
  };
  await ends(w, "converged");
  const since = (first: string, second: string) => (times.get(second) ?? NaN) - (times.get(first) ?? NaN);
  assert.ok(since("promote a4", "start n2") < 20_000, `${since("promote a4", "start n2")}`);
  assert.ok(since("start n2", "register n5") >= 60_000);
});

Deno.test("the time that a check has waited for a dead host counts, so a second slow check is not needed", async () => {
  const w = world("n1 n2 n3", "n1 n2 n3", { deadlineMs: 100_000 });
  const check = w.check.bind(w);
  let diedAt = Infinity;
  let reportedAt = Infinity;
  w.kill("n1");
  w.loads.set("n1", Infinity);
  w.onRun = () =>
    after(w, 5_000, () => {
      diedAt = w.now;
      w.kill("n2");
      w.silent.add("n2");
      w.electing = true;
    });
  let hasTimedOut = false;
  w.check = (node) => {
    // SSH gives up on a dead host after this time, and later checks do not wait for it again.
    if (w.silent.has(node.name) && !hasTimedOut) [hasTimedOut, w.now] = [true, w.now + 22_000];
    return check(node);
  };
  await applyService(w.run, (happening) => {
    if (happening.event === "observed" && happening.outage) reportedAt = Math.min(reportedAt, w.now);
  }, w.stop.signal);
  assert.ok(reportedAt - diedAt <= 30_000, `${reportedAt - diedAt}`);
});

Deno.test("a lost quorum is reported before the starts that bring it back", async () => {
  const w = world("n1 n2 n3");
  w.kill("n1");
  w.kill("n2");
  await ends(w, "converged");
  const [first] = outages(w);
  assert.ok(first?.event === "observed");
  assert.match(first.outage?.evidence ?? "", /n1 is not running; n2 is not running/);
  assert.ok(w.events.indexOf(first) < w.events.findIndex((e) => e.event === "changeStarted"));
});

Deno.test("a lost quorum is the outcome, also if the service is paused or a start fails", async () => {
  const paused = world("n1 n2 n3", "n1 n2 n3", { paused: true });
  const failing = world("n1 n2 n3");
  failing.luck = (command) => command.startsWith("start") ? { says: "no such user" } : undefined;
  for (const [w, cause] of [[paused, /paused/], [failing, /no such user/]] as const) {
    w.kill("n1");
    w.kill("n2");
    await ends(w, "quorumLost", 0);
    assert.match(JSON.stringify(w.told("quorumLost")), cause);
  }
});

/** n4 joins, and its process does this much work in a second without ever being seen in sync. */
function withLearner(bytesPerSecond: number, deadlineMs: number): World {
  const w = world("n1 n2 n3 n4", "n1 n2 n3", { deadlineMs, joinTimeoutMs: 1_800_000 });
  const check = w.check.bind(w);
  w.check = async (node) => {
    const facts = await check(node);
    if (node.name !== "n4" || facts.process !== "yes") return facts;
    const activity = { run: "7@1", workBytes: bytesPerSecond * w.now / 1000, error: "invalid auth token" };
    return { ...facts, view: undefined, activity };
  };
  return w;
}

Deno.test("a wait without progress ends with its evidence long before the deadline, and the learner stays", async () => {
  const w = withLearner(100, 600_000);
  await ends(w, "failed", 0);
  assert.ok(w.now < 90_000, `${w.now}`);
  assert.match(JSON.stringify(w.told("stepFailed")), /no progress for 60 s.*invalid auth token/);
  assert.match(JSON.stringify(w.told("stepWaiting")), /last seen: n4 .*invalid auth token/);
  assert.deepEqual(w.told("undone"), []);
  assert.match(w.memory.attempts["add:n4"]?.error ?? "", /invalid auth token/);
});

Deno.test("a learner that keeps receiving data on a full disk makes no progress", async () => {
  const w = withLearner(1e6, 600_000);
  const check = w.check.bind(w);
  w.check = async (node) => {
    const facts = await check(node);
    return facts.activity === undefined
      ? facts
      : { ...facts, disk: { freeBytes: 4096, totalBytes: 1e9, readOnly: false } };
  };
  await ends(w, "failed", 0);
  assert.match(JSON.stringify(w.told("stepFailed")), /no progress for 60 s/);
});

Deno.test("runs with a near deadline add up the time without progress", async () => {
  const w = withLearner(100, 25_000);
  const outcomes = [];
  for (let runs = 0; runs < 4; runs++) outcomes.push((await w.apply()).outcome);
  assert.deepEqual(outcomes, ["unfinished", "unfinished", "unfinished", "failed"]);
});

Deno.test("a member that makes progress is waited for until the deadline, which says what was last seen", async () => {
  const w = withLearner(1e6, 300_000);
  await ends(w, "unfinished", 0);
  assert.match(
    JSON.stringify(w.told("runEnded")),
    /policy.deadline has passed \(waiting: until .*; last seen: n4/,
  );
});

Deno.test("runs with a near deadline restart a stalled member once, and then advise its rebuild", async () => {
  const n2 = host("n2");
  const steps = () => [
    step("restart", run(sh`restart n2`), { on: node(n2), effect: effect("restarts", n2), idempotent: true }),
    step("wait", wait(settled([n2], []))),
  ];
  const { target } = world("n1 n2 n3", "n1 n2 n3", { deadlineMs: 40_000 });
  const w = new World(target, "n1 n2 n3", { ...fakeService, steps });
  const check = w.check.bind(w);
  let restarts = 0;
  w.check = async (node) => {
    const facts = await check(node);
    const activity = { run: `${restarts}@1`, workBytes: 0 };
    const view = facts.view && { ...facts.view, local: "no", linearizable: "no" } as const;
    const unit = { ...facts.unit, active: "active" } as const;
    return node.name === "n2" ? { ...facts, unit, view, activity } : facts;
  };
  w.onRun = (command) => void (restarts += Number(command === "restart n2"));
  for (let runs = 0; runs < 8; runs++, w.now += 30_000) await w.apply();
  assert.equal(restarts, 1);
  assert.match(JSON.stringify(w.told("refused")), /has not helped.*quorate rebuild/);
});
