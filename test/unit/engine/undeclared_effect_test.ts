/** S13: a step that changes something other than its declared effect. */
import assert from "node:assert/strict";
import { node, run, sh, step } from "../../../mod.ts";
import { memoryOf } from "../../../src/state/memory_format.ts";
import { host, target } from "../core_samples.ts";
import { fakeService } from "../fake_service.ts";
import { ends, hosts, World, world } from "./world.ts";

/** Each removal answers with this exit code, and removes n2 instead. */
function removesWrongMember(world: World, code: number): World {
  world.luck = (command) => {
    if (!command.startsWith("remove")) return undefined;
    world.members = world.members.filter(({ name }) => name !== "n2");
    world.kill("n2");
    return { code, says: "not yet" };
  };
  return world;
}
const failureOf = (world: World): string => JSON.stringify(world.told("stepFailed"));

for (const code of [0, 1]) {
  Deno.test(`a wrong removal with exit code ${code} is named, and only starts follow until --retry`, async () => {
    const w = removesWrongMember(world("n1 n2 n3 n4", hosts), code);
    await ends(w, "failed");
    assert.match(failureOf(w), /member a2 \(n2\) left the member list/);
    assert.equal(w.log.filter((line) => line.includes("remove")).length, 1);
    assert.deepEqual(memoryOf(JSON.stringify(w.memory)), w.memory);

    w.now += 7 * 86_400_000;
    w.kill("n3");
    await ends(w, "unfinished", 1);
    assert.deepEqual(w.log, ["n3: start n3"]);
    assert.equal(w.refusedBy()[0], "S13");
    assert.equal(w.data.get("n2"), "a2");

    w.luck = () => undefined;
    assert.equal((await w.apply({ ...w.run, request: { do: "retry" } })).outcome, "converged");
    assert.equal(w.names, "n1 n3 n4 n2");
    await ends(w, "steady");
  });
}

Deno.test("a wrong removal that ends the quorum is named too", async () => {
  const w = removesWrongMember(world("n1 n2"), 0);
  w.kill("n3");
  await w.apply();
  assert.match(failureOf(w), /member a2 \(n2\) left the member list/);
});

Deno.test("a wrong removal by the undo of a failed join is not repeated", async () => {
  const w = removesWrongMember(world("n1 n2 n3 n4"), 0);
  const { luck } = w;
  w.luck = (command, times) => command === "start n4" ? { says: "no such unit" } : luck(command, times);
  await ends(w, "failed");
  assert.match(JSON.stringify(w.told("undone")), /\(n2\) left the member list/);
  await ends(w, "refused");
  assert.deepEqual([w.refusedBy()[0], w.log], ["S13", []]);
});

Deno.test("a learner that is registered as a voter is named", async () => {
  const w = world("n1 n2 n3 n4");
  w.onRun = () => w.members = w.members.map((member) => ({ ...member, role: "voter" }));
  await ends(w, "failed");
  assert.match(failureOf(w), /member a4 \(n4\) became a voter/);
});

for (const [active, outcome] of [["inactive", "failed"], ["failed", "converged"]] as const) {
  Deno.test(`a run has ${outcome} if a member's unit is ${active} after a custom step on its node`, async () => {
    const hook = {
      ...step("hook", run(sh`hook`), { on: node(host("n2")), effect: { does: "nothing" }, idempotent: true }),
      custom: true,
    } as const;
    const w = new World(target("n1 n2 n3 n4", hosts), hosts, {
      ...fakeService,
      steps: (
        change,
        context,
      ) => [...fakeService.steps(change, context), ...change.case === "remove" ? [hook] : []],
    });
    w.onRun = (command) => command === "hook" && w.kill("n2");
    const end = await w.apply(w.runWith({
      checks: {
        check: async (_, node) => {
          const facts = await w.check(node);
          return facts.process === "no" ? { ...facts, unit: { ...facts.unit, active } } : facts;
        },
      },
    }));
    assert.equal(end.outcome, outcome);
    assert.equal(w.memory.undeclared?.step, outcome === "failed" ? "hook" : undefined);
  });
}
