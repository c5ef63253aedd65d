/**
 * Tests failed steps, lost replies and stopped runs: which steps are retried, undone, or left to the next
 * run.
 */
import assert from "node:assert/strict";
import { anyVoter, fetch, nothing, step } from "../../../mod.ts";
import type { Reply } from "../../../src/model/io/fleet.ts";
import { fakeService } from "../fake_service.ts";
import { target } from "../core_samples.ts";
import { ends, exited, hosts, World, world } from "./world.ts";

Deno.test("S13: a failed join takes its learner out again, and counts as a try that delays the next", async () => {
  const w = world("n1 n2 n3 n4");
  w.luck = (command) => (command === "start n4" ? { says: "no disk" } : undefined);
  await ends(w, "failed", 0);
  assert.deepEqual([w.names, w.log.at(-1)], ["n1 n2 n3", "n2: remove a4"]);
  assert.equal(w.memory.attempts["add:n4"]?.count, 1);
  const failed = w.told("stepFailed")[0];
  assert.ok(failed?.event === "stepFailed" && failed.failure.output === "no disk");
  const before = w.now;
  await ends(w, "failed", 0);
  assert.ok(w.now - before >= 10_000 && w.log.includes("n4: start n4"), "a pause of seconds is waited for");
  await ends(w, "refused", 0);
  assert.deepEqual([w.log, w.refusedBy()], [[], ["S8"]], "a longer one is left to the next run");
  w.luck = () => undefined;
  w.now += 60_000;
  await ends(w, "converged", 1);
  assert.deepEqual(w.memory.attempts, {}, "a member that is well has no failed tries");
});

Deno.test("an undo has more time than the failed step, because it may reinstall a binary", async () => {
  const w = world("n1 n2 n3 n4");
  w.luck = (command) => (command === "start n4" ? { says: "no disk" } : undefined);
  await ends(w, "failed");
  assert.ok((w.limits.get("remove a4") ?? 0) >= 900_000);
  assert.equal(w.limits.get("register n4"), 60_000);
});

Deno.test("a learner that has not caught up within its timeout is removed", async () => {
  const w = world("n1 n2 n3 n4", "n1 n2 n3", { joinTimeoutMs: 20_000 });
  w.onRun = (command) => {
    if (command === "start n4") w.kill("n4");
  };
  await ends(w, "failed");
  assert.equal(w.names, "n1 n2 n3");
});

Deno.test("S13: an undo does not remove a learner that was promoted meanwhile", async () => {
  const w = world("n1 n2 n3 n4");
  w.luck = (command) => (command === "promote a4" ? "timed out after" : undefined);
  await ends(w, "converged");
  assert.deepEqual(w.log.filter((l) => l.includes("promote")), ["n2: promote a4"], "seen to be done");
  const v = world("n1 n2 n3 n4");
  v.onRun = (command) => {
    if (command === "promote a4") v.kill("n4"); // so that the last wait fails
  };
  await ends(v, "failed");
  assert.equal(v.names, "n1 n2 n3 n4");
});

Deno.test("S13: after a lost reply, the cluster is checked before the next decision", async () => {
  const done = world("n1 n2 n3 n4");
  done.luck = (command, times) => (command === "register n4" && times === 1 ? "lost after" : undefined);
  await ends(done, "converged");
  assert.equal(done.log.filter((l) => l.includes("register")).length, 1, "it was done, so not again");
  const not = world("n1 n2 n3 n4");
  not.luck = (command, times) => (command === "register n4" && times === 1 ? "lost" : undefined);
  await ends(not, "converged");
  assert.equal(not.log.filter((l) => l.includes("register")).length, 2, "it was not done, so again");
});

Deno.test("a reply that is lost three times, or a time-out twice, is a failure", async () => {
  for (const [luck, times] of [["lost", 3], ["timed out", 2]] as const) {
    const w = world("n1 n2 n3 n4");
    w.luck = (command) => (command === "register n4" ? luck : undefined);
    await ends(w, "failed");
    assert.equal(w.log.filter((l) => l.includes("register")).length, times, luck);
  }
});

Deno.test("a step is retried only for the error text that it names", async () => {
  const w = world("n1 n2 n3 n4");
  w.luck = (
    command,
    times,
  ) => (command === "register n4" && times < 4 ? { says: "not yet, please" } : undefined);
  await ends(w, "converged");
  assert.equal(w.told("stepWaiting").length, 3);
  const v = world("n1 n2 n3 n4");
  v.luck = (command) => (command === "register n4" ? { says: "never" } : undefined);
  await ends(v, "failed");
  assert.equal(v.log.filter((l) => l.includes("register")).length, 1);
});

Deno.test("a command that succeeds without its effect is a failure", async () => {
  const w = world("n1 n2");
  const members = w.members;
  w.onRun = (command) => {
    if (command.startsWith("remove")) w.members = members;
  };
  await ends(w, "failed");
  assert.match(JSON.stringify(w.told("stepFailed")), /could not confirm that/);
});

Deno.test("a change that is needed again after each completion is reported, and counts as a try", async () => {
  const drift = { drift: () => ({ settings: { A: "b" } }) };
  const w = new World(target("n1 n2 n3", hosts, { stabilizeMs: 0 }), "n1 n2 n3", {
    ...fakeService,
    ...drift,
  });
  w.leader = "a1";
  await ends(w, "failed", 3);
  assert.deepEqual(w.log, ["n2: restart n2", "n2: restart n2", "n2: restart n2"]);
  assert.equal(w.memory.attempts["repairConfig:n2"]?.count, 1);
  await ends(w, "failed");
  assert.ok(!w.log.includes("n2: restart n2"), "it waits before it tries that one again");
});

// ---- stop, deadline, stabilization ----------------------------------------------------------------------------------

Deno.test("SIGTERM: the running step is finished, no other is begun, nothing is undone", async () => {
  const w = world("n1 n2 n3 n4");
  w.onRun = (command) => {
    if (command === "register n4") w.stop.abort();
  };
  await ends(w, "unfinished");
  assert.deepEqual([w.log.at(-1), w.names], ["n2: register n4", "n1 n2 n3 ?*"]);
  assert.deepEqual(w.memory.attempts["add:n4"], undefined, "no try in vain");
});

Deno.test("SIGTERM while a step would be tried again leaves it to the next run", async () => {
  const w = world("n1 n2 n3 n4");
  w.luck = (command) => (command.startsWith("promote") ? { says: "not in sync" } : undefined);
  w.onRun = (command) => {
    if (command.startsWith("promote")) w.stop.abort();
  };
  await ends(w, "unfinished");
  assert.equal(w.names, "n1 n2 n3 n4*");
});

Deno.test("a join that outlives the deadline is resumed by the next run", async () => {
  const w = world("n1 n2 n3 n4", "n1 n2 n3", { deadlineMs: 30_000 });
  w.onRun = (command) => {
    if (command === "start n4") w.silent.add("n4");
  };
  await ends(w, "unfinished");
  assert.equal(w.names, "n1 n2 n3 n4*");
  w.silent.delete("n4");
  await ends(w, "converged");
  assert.deepEqual(w.log.map((l) => l.split(": ")[1]), ["promote a4"]);
});

Deno.test("a joining member whose process has exited is removed without further waiting", async () => {
  const w = world("n1 n2 n3 n4");
  w.onRun = (command) => {
    if (command === "start n4") w.kill("n4");
  };
  await ends(w, "failed");
  assert.deepEqual([w.log.at(-1), w.names], ["n2: remove a4", "n1 n2 n3"]);
  assert.ok(w.now < 10_000, `${w.now} ms`);
});

Deno.test("a snapshot that takes most of the deadline is named, because each run takes one", async () => {
  const base = fakeService;
  const saved = step("fetch", fetch("/snapshot", "snapshot"), {
    on: anyVoter(),
    effect: nothing,
    idempotent: true,
  });
  const service = {
    ...base,
    steps: (...asked: Parameters<typeof base.steps>) => [saved, ...base.steps(...asked)],
  };
  const w = new World(target("n1 n2 n3 n4", "n1 n2 n3 n4", { deadlineMs: 60_000 }), "n1 n2 n3", service);
  const slow = (): Promise<Reply> => {
    w.now += 70_000;
    return Promise.resolve(exited(0));
  };
  const done = () => Promise.resolve();
  const file = { path: "/s", write: done, sha256: () => "", keep: done, drop: done };
  await w.apply(w.runWith({ fleet: { fetch: slow }, store: { snapshot: () => Promise.resolve(file) } }));
  const end = w.events.at(-1);
  assert.match(
    end?.event === "runEnded" ? end.why ?? "" : "",
    /the snapshot took 70 s of that time: raise policy\.deadline$/,
  );
});
