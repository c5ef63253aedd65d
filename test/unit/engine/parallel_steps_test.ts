/** Tests parallel steps, and members that come back at the worst moment. */
import assert from "node:assert/strict";
import { effect, fetch, inLane, node, nothing, removes, run, sh, type Step, step } from "../../../mod.ts";
import { FactCache } from "../../../src/engine/view/fact_cache.ts";
import { lanesOf, stagesOf } from "../../../src/engine/steps/parallel_lanes.ts";
import type { NodeFacts } from "../../../src/model/facts/node.ts";
import { sampleNode } from "../../../src/plan/sample.ts";
import { badOrder } from "../../../src/rules/steps/order.ts";
import { cluster, host, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { World, world } from "./world.ts";

const [n1, n2] = [host("n1"), host("n2")];
const seen = cluster(target("n1 n2 n3"), "n1 n2 n3");

Deno.test("S18: no membership change runs beside the snapshot that has to come before it", () => {
  const steps: readonly Step[] = [
    ...inLane("backup", [
      step("snapshot", run(sh`save`), { on: node(n1), effect: nothing, idempotent: true }),
      step("fetch", fetch("/snapshot", "snapshot"), { on: node(n1), effect: nothing, idempotent: true }),
    ]),
    ...inLane("go", [step("remove", run(sh`remove`), {
      on: node(n2),
      effect: removes({ id: "a3" }),
      idempotent: true,
    })]),
  ];
  const beside = stagesOf(steps).some((s) => lanesOf(s, seen).length > 1);
  assert.ok(badOrder(steps, true) !== undefined || !beside);
});

Deno.test("a proven mark is kept when two checks overlap", () => {
  const cache = new FactCache({ now: () => 0 });
  cache.beginCheck("n1")(sampleNode("n1"));
  const first = cache.beginCheck("n1");
  cache.recordEffect({ effect: effect("latches", n1), on: "n1", succeeded: true }, seen);
  cache.beginCheck("n1");
  first({ ...sampleNode("n1"), latch: "none" });
  assert.equal(typeof cache.known[0]?.facts.latch, "object");
});

/** n4 is to replace n3. The member on n3 restarts during the check, and its host is slow to answer. */
Deno.test("a member that is back when it is to be removed keeps its vote until the new one has joined", async () => {
  const w = world("n1 n2 n4");
  w.kill("n3");
  const { service, target: t, outside } = w.run;
  const late = Promise.withResolvers<void>();
  let first = true;
  const checks = {
    ...outside.checks,
    check: async (...[of, n]: Parameters<typeof outside.checks.check>): Promise<NodeFacts> => {
      if (n.name === "n3" && first) {
        first = false;
        await late.promise;
      }
      const facts = await outside.checks.check(of, n);
      // The lock has been free for a long time, so no other manager has changed anything.
      return { ...facts, lock: { line: "", freeMs: 1e9 } };
    },
    late: () => Promise.resolve(),
    peers: async (...asked: Parameters<typeof outside.checks.peers>) => {
      const said = await outside.checks.peers(...asked);
      // The restart is over, and the host answers a moment later.
      w.running.add("n3");
      setTimeout(late.resolve, 20);
      return said;
    },
  };
  await w.apply({ service, target: t, outside: { ...outside, checks } });
  const at = (word: string) => w.log.findIndex((l) => l.includes(`: ${word}`));
  assert.ok(at("promote") >= 0 && at("promote") < at("remove a3"), `${w.log.join("\n")}`);
});

Deno.test("a successful join is not undone because the former host cannot be fenced", async () => {
  const lane = (name: string, ids: readonly string[], steps: readonly Step[]) =>
    steps.filter((s) => ids.some((id) => s.id.startsWith(id))).map((s) => inLane(name, [s])).flat();
  const w = new World(target("n1 n2 n4", "n1 n2 n3 n4 n5"), "n1 n2 n3", {
    ...fakeService,
    steps: (change, context) => {
      const steps = fakeService.steps(change, context);
      if (change.case !== "replace") return steps;
      // As in etcd's playbook, the old host is fenced while the new member joins.
      return [
        ...steps.filter((s) => s.id === "hand-over" || s.id === "remove"),
        ...lane("old", ["fence", "set-aside"], steps),
        ...lane("new", ["stage", "register", "start", "wait-in-sync"], steps),
        ...steps.filter((s) => s.id.startsWith("promote")),
      ];
    },
  });
  w.kill("n3");
  w.luck = (command) => command === "fence n3" ? { says: "a process cannot be killed" } : undefined;
  const end = await w.apply();
  assert.equal(end.outcome, "failed");
  const undone = w.events.filter((e) => e.event === "undone");
  assert.deepEqual(undone, [], w.log.join("\n"));
});
