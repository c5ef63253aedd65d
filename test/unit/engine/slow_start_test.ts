/** Tests starts that are still in progress, for which `quorate_start` exits with 75. */
import assert from "node:assert/strict";
import { effect, healthy, sh } from "../../../mod.ts";
import { viewOf } from "../../../src/engine/view/view.ts";
import { untilStarted } from "../../../src/engine/steps/slow_start.ts";
import { host, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, World, world } from "./world.ts";

const goesOn = { says: "etcd.service is still starting", code: 75 } as const;

Deno.test("a slow start is polled until it is complete, and the member joins", async () => {
  const w = world("n1 n2 n3 n4");
  w.luck = (command, times) => (command === "start n4" && times < 50 ? goesOn : undefined);
  await ends(w, "converged");
  assert.equal(w.log.filter((line) => line.endsWith("start n4")).length, 50);
  assert.equal(w.log.filter((line) => line.includes("remove")).length, 0);
});

Deno.test("a start that outlasts the deadline is left to the next run, with its learner", async () => {
  const w = world("n1 n2 n3 n4", "n1 n2 n3", { deadlineMs: 30_000 });
  w.luck = (command) => (command === "start n4" ? goesOn : undefined);
  await ends(w, "unfinished");
  assert.equal(w.names, "n1 n2 n3 ?*", "registered, not heard of yet");
  assert.equal(w.memory.attempts["add:n4"], undefined, "it has not failed");
  w.luck = () => undefined;
  await ends(w, "converged");
});

Deno.test("a member that exits during another's slow start is repaired at once", async () => {
  const w = world("n1 n2 n3 n4");
  w.luck = (command, times) => {
    if (command === "start n4" && times === 5) w.kill("n2");
    return command === "start n4" && (times < 5 || !w.running.has("n2")) ? goesOn : undefined;
  };
  await ends(w, "converged");
  const starts = w.log.map((line) => line.split(": ")[1]).filter((command) => command?.startsWith("start"));
  assert.ok(starts.indexOf("start n2") < starts.lastIndexOf("start n4"));
  assert.equal(w.log.filter((line) => line.includes("remove")).length, 0);
});

Deno.test("a member that loads its data is awaited, also if systemd counts any process as started", async () => {
  const policy = { deadlineMs: 3_600_000, joinTimeoutMs: 1_800_000 };
  const w = world("n1 n2 n3", "n1 n2 n3", policy);
  w.kill("n2");
  w.loads.set("n2", 1_500_000);
  await ends(w, "converged");
  assert.equal(w.log.filter((line) => line.endsWith("start n2")).length, 1);

  const slow = world("n1 n2 n3", "n1 n2 n3", policy);
  slow.kill("n2");
  slow.loads.set("n2", 2_500_000);
  await ends(slow, "failed");
  assert.match(JSON.stringify(slow.told("stepFailed")), /this did not become true in 1800 s/);
});

Deno.test("a restart with an undo is rolled back after policy.joinTimeout", async () => {
  const steps: typeof fakeService.steps = (change, context) =>
    fakeService.steps(change, context).map((one) =>
      one.id !== "restart" ? one : {
        ...one,
        undo: { command: sh`former n2`, if: healthy(host("n2")), effect: effect("restarts", host("n2")) },
      }
    );
  const w = new World(target("n1 n2 n3", "n1 n2 n3", { joinTimeoutMs: 15_000 }), "n1 n2 n3", {
    ...fakeService,
    steps,
    drift: ({ settings }) => ({ settings: settings?.DRIFT === "yes" ? { DRIFT: "no" } : {} }),
  });
  w.drifted.add("n2");
  w.luck = (command) => (command === "restart n2" ? goesOn : undefined);
  await ends(w, "failed");
  assert.ok(w.log.includes("n2: former n2"), w.log.join("\n"));
  assert.match(JSON.stringify(w.told("stepFailed")), /did not start within policy\.joinTimeout \(15 s\)/);
  assert.ok(w.now > 15_000 && w.now < 60_000, String(w.now));
});

Deno.test("a member with an expired certificate is not waited for as if it were loading its data", async () => {
  const w = world("n1 n2 n3", "n1 n2 n3", { deadlineMs: 3_600_000, joinTimeoutMs: 1_800_000 });
  const expiry = {
    path: "/server.crt",
    use: "server",
    untilMs: 0,
    state: "expired",
    managed: false,
  } as const;
  const check = w.check.bind(w);
  w.check = async (node) => ({
    ...await check(node),
    notices: node.name === "n2" && w.running.has("n2") ? [{ code: "certificate", text: "", expiry }] : [],
  });
  w.kill("n2");
  w.loads.set("n2", 1_500_000);
  await ends(w, "failed");
  assert.match(JSON.stringify(w.told("stepFailed")), /this did not become true in 60 s/);
});

Deno.test("a restart does not fail for the stall of the process that it replaces", async () => {
  const cluster = world("n1 n2 n3");
  const run = cluster.runWith({});
  const check = cluster.check.bind(cluster);
  cluster.check = async (node) => ({ ...await check(node), activity: { run: "former", workBytes: 0 } });
  const exited = (code: number) =>
    ({ kind: "exited", code, stdout: new Uint8Array(), stderr: new Uint8Array() }) as const;
  const session = { run: () => Promise.resolve(exited(0)) };
  const execution = {
    run,
    view: viewOf(run),
    locks: { on: () => Promise.resolve({ kind: "held", session }) },
    lease: { holds: () => Promise.resolve({ kind: "held" }) },
    emit: () => {},
    stop: new AbortController().signal,
    deadlineAt: Infinity,
    stallLimitMs: 60_000,
    knownStalls: { n2: { run: "former", sinceMs: -70_000, workBytes: 0 } },
  };
  const endOf = async (does: "starts" | "restarts") => {
    const step = { effect: { does, node: "n2" } };
    const name = { id: does, title: does, index: 1, total: 1 };
    const sent = { on: "n2", text: "true", sentAt: 0, first: exited(goesOn.code) };
    return (await untilStarted(execution as never, step as never, name, sent)).end?.kind;
  };
  assert.equal(await endOf("restarts"), undefined);
  assert.equal(await endOf("starts"), "failed", "a start that is resumed keeps the time of its stall");
});
