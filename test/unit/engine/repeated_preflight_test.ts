/** After a slow operation, earlier preflights and rule checks are repeated before Quorate relies on them. */
import assert from "node:assert/strict";
import { node, nothing, preflightOn, recorded, type Retry, run, sh, step } from "../../../mod.ts";
import { host, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, hosts, World, world } from "./world.ts";

/**
 * n3 is dead, and n4 replaces it after a preflight. `slowMs` pass between the preflight and the replacement.
 */
function replacing(slowMs: number, options = {}, retry?: Retry): World {
  const n4 = host("n4");
  const proves = [
    step("try", run(sh`try n4`), { on: node(n4), effect: preflightOn(n4, options), unless: recorded(n4) }),
    step("slow", run(sh`slow`), { on: node(host("n1")), effect: nothing, idempotent: true }),
  ];
  const steps: typeof fakeService.steps = (change, context) => [
    ...(change.case === "replace" ? proves : []),
    ...fakeService.steps(change, context).map((one) =>
      retry && one.effect.does === "removes" ? { ...one, retry } : one
    ),
  ];
  const w = new World(target("n1 n2 n4", hosts), "n1 n2 n3", { ...fakeService, steps });
  w.kill("n3");
  w.onRun = (command) => {
    if (command === "slow") w.now += slowMs;
  };
  return w;
}
const matter = (world: World) =>
  world.log.filter((l) => /try|slow|remove|register/.test(l)).map((l) => l.slice(4));

Deno.test("S12: an old preflight is repeated before a member is removed", async () => {
  const quick = replacing(1_000);
  await ends(quick, "converged");
  assert.deepEqual(matter(quick), ["try n4", "slow", "remove a3", "register n4"]);
  const slow = replacing(30_000);
  await ends(slow, "converged");
  assert.deepEqual(matter(slow), ["try n4", "slow", "try n4", "remove a3", "register n4"]);
});

Deno.test("S12: a costly preflight is not repeated", async () => {
  const w = replacing(30_000, { once: true });
  await ends(w, "converged");
  assert.deepEqual(matter(w), ["try n4", "slow", "remove a3", "register n4"]);
});

Deno.test("S12: where preflights and checks always take long, the second result counts", async () => {
  const w = replacing(1_000);
  const { onRun } = w;
  w.onLook = () => w.now += 4_000;
  w.onRun = (command) => {
    onRun(command);
    if (command === "try n4") w.now += 2_500;
  };
  await ends(w, "converged");
  assert.deepEqual(matter(w).slice(0, 4), ["try n4", "slow", "try n4", "remove a3"]);
});

Deno.test("S12: the time of a repeated preflight does not use up the retries of the removal", async () => {
  const w = replacing(30_000, {}, { forMs: 20_000, everyMs: 1_000 });
  const { onRun } = w;
  w.onRun = (command) => {
    onRun(command);
    if (command === "try n4") w.now += 60_000;
  };
  w.luck = (command, times) => command === "remove a3" && times === 1 ? { says: "busy" } : undefined;
  await w.apply();
  assert.deepEqual(matter(w).slice(0, 5), ["try n4", "slow", "try n4", "remove a3", "remove a3"]);
});

Deno.test("S12: repeated preflights do not use up the deadline of a run whose checks are slow", async () => {
  const w = replacing(30_000);
  const { onRun, run: { target } } = w;
  w.onRun = (command) => {
    onRun(command);
    if (command === "slow") w.onLook = () => w.now += target.policy.deadlineMs / 20;
  };
  await w.apply();
  assert.ok(matter(w).includes("remove a3"), matter(w).join(", "));
});

Deno.test("S12: a node that fails its repeated preflight does not join", async () => {
  const w = replacing(30_000);
  w.luck = (command, times) =>
    command === "try n4" && times > 1 ? { says: "quorate-refuses\nno key\ncorrect that" } : undefined;
  await ends(w, "refused");
  assert.deepEqual([matter(w), w.names], [["try n4", "slow", "try n4"], "n1 n2 n3"]);
});

/**
 * These nodes each run a preflight of `ms` before n3 is replaced. Overlapping commands advance the clock
 * only once.
 */
function withSlowPreflights(ms = 3_000, nodes = ["n3", "n4", "n5"]) {
  const preflights = nodes.map(host).map((n) =>
    step(`try:${n.name}`, run(sh`try ${n.name}`), { on: node(n), effect: preflightOn(n), idempotent: true })
  );
  const steps: typeof fakeService.steps = (change, context) => [
    ...(change.case === "replace" ? preflights : []),
    ...fakeService.steps(change, context),
  ];
  const w = new World(target("n1 n2 n4", hosts), "n1 n2 n3", { ...fakeService, steps });
  w.kill("n3");
  const { fleet } = w.run.outside;
  const lock: typeof fleet.lock = async (name, path) => {
    const locked = await fleet.lock(name, path);
    if (locked.kind !== "held") return locked;
    const slowly: typeof locked.session.run = async (script, options) => {
      const end = w.now + (script.includes("try n") ? ms : 0);
      await new Promise((resolve) => setTimeout(resolve));
      w.now = Math.max(w.now, end);
      return await locked.session.run(script, options);
    };
    return { ...locked, session: { ...locked.session, run: slowly } };
  };
  return { w, apply: () => w.apply(w.runWith({ fleet: { ...fleet, lock } })) };
}
const ROUND = ["try n3", "try n4", "try n5"];

Deno.test("S12: the preflight of a node that votes is not repeated", async () => {
  const { w, apply } = withSlowPreflights(6_000, ["n4", "n1"]);
  await apply();
  assert.deepEqual(matter(w).slice(0, 4), ["try n4", "try n1", "try n4", "remove a3"]);
});

Deno.test("S12: the preflights of several nodes do not make each other stale", async () => {
  const { w, apply } = withSlowPreflights();
  await apply();
  assert.deepEqual(matter(w), [...ROUND, ...ROUND, "remove a3", "register n4"]);
});

Deno.test("S12: preflights that take longer than the checks after them are repeated only once", async () => {
  const { w, apply } = withSlowPreflights(15_000);
  w.onLook = () => w.now += 2_000;
  await apply();
  assert.deepEqual(matter(w).slice(0, 7), [...ROUND, ...ROUND, "remove a3"]);
});

Deno.test("S12: each of several repeated preflights can stop the removal", async () => {
  for (const failing of ROUND) {
    const { w, apply } = withSlowPreflights();
    w.luck = (command, times) =>
      command === failing && times > 1 ? { says: "quorate-refuses\nno key\ncorrect that" } : undefined;
    await apply();
    assert.deepEqual([matter(w), w.names], [[...ROUND, ...ROUND], "n1 n2 n3"]);
  }
});

Deno.test("S13: the rules check an undo again after a wait for its lock", async () => {
  const w = world("n1 n2 n3 n4");
  w.luck = (command) => (command === "start n4" ? { says: "no disk" } : undefined);
  const { outside } = w.run;
  const { lock } = outside.fleet;
  let waited = false;
  const fleet: typeof outside.fleet = {
    ...outside.fleet,
    lock: async (name, path) => {
      // The failed step has lost the lock. While Quorate waits for the lock, the member starts and an
      // operator promotes it.
      if (w.log.includes("n4: start n4") && !waited) {
        waited = true;
        w.now += 10_000;
        w.members = w.members.map((m) => ({ ...m, role: "voter" }));
      }
      return await lock(name, path);
    },
  };
  w.onRun = (command) => {
    if (command === "start n4") w.open.forEach((session, name) => session.held = name !== "n2");
  };
  await w.apply(w.runWith({ fleet }));
  assert.ok(waited);
  assert.equal(w.log.filter((l) => l.includes("remove")).length, 0, w.log.join("\n"));
});
