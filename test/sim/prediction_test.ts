/** The property Prediction; see `prediction/property.ts`. */
import assert from "node:assert/strict";
import type { Memory } from "../../src/model/facts/observation.ts";
import { reportFigures } from "../figures.ts";
import { furtherTest, long } from "../lab/scope.ts";
import type { Mutant } from "./mutants.ts";
import { Copy, edited } from "./plant.ts";
import { predict, PREDICTION, type Prediction } from "./prediction/property.ts";
import { settingsEdits, type Story, storyOf } from "./prediction/story.ts";
import { upTo } from "./seeds.ts";

const SEEDS = long ? 200 : 6;
const HOUR_MS = 3_600_000;

async function holds(story: Story): Promise<Prediction> {
  const prediction = await predict(story);
  assert.equal(prediction.violation, undefined);
  return prediction;
}

for (const [at, service] of (Object.keys(settingsEdits) as Story["service"][]).entries()) {
  Deno.test(`${service}: ${PREDICTION}, after generated edits, policies and memories`, async () => {
    let complete = 0;
    // A seed draws the same story for every service, so each service gets its own range.
    for (const seed of upTo(SEEDS, at * SEEDS + 1)) {
      const { isComplete, made } = await holds(storyOf(service, seed));
      if (isComplete && made.length > 0) complete++;
    }
    assert.ok(complete >= SEEDS / 3, `only ${complete} plans have listed changes, and no wait`);
    reportFigures({ seeds: SEEDS });
  });
}

const members = ["n1", "n2", "n3"];
const afterRemoval = (removalWindowMs: number): Story => ({
  service: "etcd",
  seed: 1,
  members,
  earlier: { members: ["n1", "n2"], policy: { minMembers: 1 } },
  config: { members: ["n1"], policy: { minMembers: 1, removalWindowMs } },
});

Deno.test("a plan offers no removal that an earlier run's removal forbids (S9)", async () => {
  const { plan, made } = await holds(afterRemoval(HOUR_MS));
  assert.deepEqual([made, plan.refusals.map(({ rule }) => rule)], [[], ["S9"]]);
});

Deno.test("a plan lists the removal that waits only for a short policy.removalWindow", async () => {
  const { listed } = await holds(afterRemoval(HOUR_MS / 12));
  assert.deepEqual(listed, ["remove n2"]);
});

Deno.test("a plan does not list a later change that is in its back-off", async () => {
  const { listed, plan } = await holds({
    service: "etcd",
    seed: 1,
    members,
    fault: { is: "crashed", node: "n2" },
    config: { members: [...members, "n4"] },
    remembers: (stored, lastMs): Memory => ({ ...stored, attempts: { "add:n4": { count: 3, lastMs } } }),
  });
  assert.deepEqual([listed, plan.refusals.map(({ rule }) => rule)], [["restart unhealthy member n2"], [
    "S8",
  ]]);
});

Deno.test("a plan lists one change that takes back an interrupted upgrade", async () => {
  const { listed } = await holds({
    service: "etcd",
    seed: 14,
    members,
    earlier: { members, upgrades: true, killsAfter: 15 },
    config: { members: ["n1", "n2"], policy: { minMembers: 2 } },
  });
  assert.deepEqual(listed, ["record the identity of n2", "remove n3"]);
});

Deno.test("a plan lists an edit of the settings apart from the end of an interrupted list change", async () => {
  const { listed } = await holds({
    service: "static",
    seed: 121,
    members: ["n1", "n2", "n3", "n4", "n5"],
    earlier: { members: ["n1", "n2", "n3", "n5"], killsAfter: 10 },
    config: { members: ["n1", "n2", "n3", "n5"], editsSettings: true },
  });
  assert.equal(listed.filter((title) => title.startsWith("reconfigure")).length, 5, listed.join());
});

const bug = (name: string, file: string, find: string, plant: string): Mutant => (
  { name, edits: [{ file: `src/${file}.ts`, find, plant }] }
);

const bugs: readonly Mutant[] = [
  bug(
    "a report ignores the stored memory",
    "engine/decision/decider",
    "await stored.read();",
    "",
  ),
  bug(
    "a plan's later changes ignore the removals of earlier runs",
    "plan/plan",
    "removalsIn({ ...checked, target })",
    "removalsIn({ ...checked, target, memory: { attempts: {} } })",
  ),
  bug(
    "a plan ends after two changes",
    "plan/plan",
    'if (verdict.kind !== "change") break;',
    'if (changes.length === 2) verdict = { kind: "steady" };\nif (verdict.kind !== "change") break;',
  ),
];

Deno.test("the bugs that make a plan wrong can still be planted", () => {
  for (const mutant of bugs) assert.equal(edited(mutant).size, 1);
});

furtherTest("the property Prediction detects each planted bug", async (test) => {
  using copy = new Copy();
  const hunt = () =>
    copy.deno("run", "-A", "--no-check", "test/sim/prediction/property.ts", "etcd", "1", "40");
  assert.equal((await hunt()).code, 0, "these seeds must pass without a bug");
  for (const mutant of bugs) {
    await test.step(mutant.name, async () => {
      const { out, err } = await copy.with(mutant, hunt);
      assert.ok(out.includes(`] ${PREDICTION}\n`), out + err);
    });
  }
});
