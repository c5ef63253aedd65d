/** Tests that facts are kept fresh for the next count of votes, and that they never outlive a step. */
import assert from "node:assert/strict";
import { CheckAhead } from "../../../src/engine/steps/check_ahead.ts";
import { JUST_NOW_MS, viewOf } from "../../../src/engine/view/view.ts";
import { memberOn } from "../../../src/model/facts/observation.ts";
import { sh } from "../../../src/playbook/dsl/command.ts";
import { configures, type Effect, effect, nothing, starts } from "../../../src/playbook/dsl/effect.ts";
import { all, healthy, voter } from "../../../src/playbook/dsl/probe.ts";
import { run, type Step, step } from "../../../src/playbook/dsl/step.ts";
import { node } from "../../../src/playbook/dsl/where.ts";
import { Time } from "../../../src/sim/time.ts";
import { host, recorded } from "../core_samples.ts";
import { world } from "./world.ts";

const [n2, n4] = [host("n2"), host("n4")];
const CHECK_MS = 100;

/** n1 leads, and n4 is a learner. A check reads its facts when it begins, and they arrive `checkMs` later. */
async function joining(checkMs = CHECK_MS) {
  const w = world("n1 n2 n3 n4");
  w.members.push(recorded("a4", "n4", { role: "learner" }));
  const time = new Time();
  const checked: string[] = [];
  /** The durations of the next checks, in place of `checkMs`. */
  const delays: number[] = [];
  const given = w.runWith({
    checks: {
      async check(_service, asked) {
        checked.push(asked.name);
        const facts = await w.check(asked);
        await time.sleep(delays.shift() ?? checkMs);
        return facts;
      },
    },
  });
  const clock = { now: () => time.now, wall: () => time.now, sleep: (ms: number) => time.sleep(ms) };
  const view = viewOf({ ...given, outside: { ...given.outside, clock, timer: clock.sleep } });

  /** Advances the time until the work is done. */
  async function finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    work.finally(() => isDone = true).catch(() => {});
    assert.ok(await time.pass(() => isDone, Infinity));
    return await work;
  }
  await finish(view.observe());
  view.invalidate();
  checked.length = 0;
  return { w, view, checked, delays, finish, pass: (ms: number) => finish(time.sleep(ms)) };
}

const stepOf = (id: string, effect: Effect): Step =>
  step(id, run(sh`true`), { on: node(n4), effect, idempotent: true });
const start = stepOf("start", starts(n4, "existing"));
const promote = stepOf("promote", effect("promotes", n4));

Deno.test("after the start of a learner, the count of votes checks only the learner and the leader", async () => {
  const { view, checked, finish, pass } = await joining();
  {
    using _fresh = new CheckAhead(view, [start, promote]).during(start);
    await pass(4_000);
  }
  assert.deepEqual(new Set(checked.splice(0)), new Set(["n2", "n3"]));
  view.recordEffect({ effect: start.effect, on: "n4", succeeded: true });
  await finish(view.see("all", JUST_NOW_MS));
  assert.deepEqual(checked, ["n1", "n4"]);
});

const withoutChecks = [
  { when: "no count of votes follows", steps: [start] },
  {
    when: "all members notice the step",
    steps: [stepOf("register", effect("registersLearner", n4)), promote],
  },
  { when: "the command declares no effect", steps: [stepOf("plain", nothing), promote] },
  { when: "the step is an operator's own", steps: [{ ...start, custom: true as const }, promote] },
  { when: "a start comes first", steps: [stepOf("configure", configures(n4, "existing")), start, promote] },
];
for (const { when, steps } of withoutChecks) {
  Deno.test(`CheckAhead checks no node if ${when}`, async () => {
    const { view, checked, pass } = await joining();
    using _fresh = new CheckAhead(view, steps).during(steps[0] ?? start);
    await pass(4_000);
    assert.deepEqual(checked, []);
  });
}

Deno.test("keepFresh() ends when it is disposed, and at its time limit", async () => {
  const { view, checked, pass } = await joining();
  view.keepFresh(["n2"], 60_000)[Symbol.dispose]();
  view.keepFresh(["n3"], 2_000);
  await pass(10_000);
  assert.deepEqual(checked, ["n2", "n3", "n3"]);
});

Deno.test("keepFresh() adds no load to a node whose checks are slow", async () => {
  const { view, checked, pass } = await joining(600);
  using _fresh = view.keepFresh(["n2"], 10_000);
  await pass(4_000);
  assert.deepEqual(checked, []);
});

for (const [state, afterMs] of [["is still in progress", 0], ["has ended", 2 * CHECK_MS]] as const) {
  Deno.test(`a check that began before a restart does not count after it, if it ${state}`, async () => {
    const { w, view, finish, pass } = await joining();
    view.keepFresh(["n3"], 1);
    w.kill("n3");
    view.recordEffect({ effect: effect("restarts", n2), on: "n2", succeeded: true });
    await pass(afterMs);
    assert.equal((await finish(view.see("all", JUST_NOW_MS))).nodes.n3?.process, "no");
  });

  for (const begins of ["before", "after"]) {
    Deno.test(`a guard sees a written file if a check that began ${begins} the write ${state}`, async () => {
      const { w, view, finish, pass } = await joining();
      await finish(view.see("all"));
      await pass(1_700);
      if (begins === "before") view.keepFresh(["n2"], 1);
      w.drifted.add("n2");
      view.recordEffect({ effect: configures(n2, "unchanged"), on: "n2", succeeded: true });
      if (begins === "after") view.keepFresh(["n2"], 1);
      await pass(afterMs);
      const seen = await finish(
        view.see({ service: [], host: [], files: [{ node: "n2", fact: "setting" }] }),
      );
      assert.deepEqual(seen.nodes.n2?.settings, { DRIFT: "yes" });
    });
  }
}

Deno.test("a member that a check ahead finds unhealthy is checked again for the count of votes", async () => {
  const { w, view, finish, pass } = await joining();
  w.silent.add("n3");
  view.keepFresh(["n3"], 1);
  await pass(2 * CHECK_MS);
  w.silent.delete("n3");
  assert.equal(memberOn(await finish(view.see("all", JUST_NOW_MS)), "n3")?.health, "healthy");
});

Deno.test("a wait for a learner keeps the facts that are kept fresh", async () => {
  const { view, checked, finish } = await joining();
  using _fresh = view.keepFresh(["n3"], 10_000);
  let polls = 0;
  await finish(view.until(all(healthy(n4), healthy({ name: "n1" })), () => ++polls === 3));
  await finish(view.see("all", JUST_NOW_MS));
  assert.deepEqual(["n4", "n3"].map((name) => checked.filter((one) => one === name).length), [3, 1]);
});

Deno.test("facts from before a voter's return do not count after the wait for it", async () => {
  const { w, view, finish } = await joining();
  w.kill("n2");
  using _fresh = view.keepFresh(["n3"], 10_000);
  await finish(view.until(healthy(n2), () => {
    w.running.add("n2");
    w.kill("n3");
    return false;
  }));
  assert.equal((await finish(view.see("all", JUST_NOW_MS))).nodes.n3?.process, "no");
});

Deno.test("facts from before a learner got its vote do not count after the wait for it", async () => {
  const { w, view, checked, finish } = await joining();
  using _fresh = view.keepFresh(["n3"], 10_000);
  await finish(view.until(all(healthy(n4), voter(n4)), () => {
    w.members = w.members.map((member) => ({ ...member, role: "voter" }));
    w.data.set("n4", "a4");
    w.running.add("n4");
    return false;
  }));
  checked.length = 0;
  await finish(view.see("all", JUST_NOW_MS));
  assert.ok(checked.includes("n3"));
});

Deno.test("a slow check ahead does not hide that a later check has failed", async () => {
  const { w, view, delays, finish, pass } = await joining();
  delays.push(1_000);
  view.keepFresh(["n3"], 1);
  await pass(600);
  w.silent.add("n3");
  await finish(view.see("all", JUST_NOW_MS));
  await pass(500);
  assert.equal((await finish(view.see("all", JUST_NOW_MS))).nodes.n3?.reached, false);
});
