/** An edit that is held back changes nothing about the repairs that happen meanwhile. */
import assert from "node:assert/strict";
import { furtherTest } from "../lab/scope.ts";
import { judge, reportOf } from "./interference/property.ts";
import { type KindName, kinds } from "./interference/services.ts";
import { storyOf } from "./interference/story.ts";
import type { Mutant } from "./mutants.ts";
import { Copy, edited } from "./plant.ts";
import { upTo } from "./seeds.ts";

const SEEDS = 8;

for (const [at, name] of (Object.keys(kinds) as KindName[]).entries()) {
  Deno.test(`${name}: faults end the same with an edit that is held back as without it`, async () => {
    let repairs = 0;
    // A seed draws a similar story for every service, so each service gets its own range.
    for (const seed of upTo(SEEDS, at * SEEDS + 1)) {
      const judged = await judge(storyOf(name, seed));
      assert.ok(judged.differences.length === 0, reportOf(judged));
      repairs += judged.edited.changes.length;
    }
    assert.ok(repairs >= SEEDS / 2, `only ${repairs} repairs`);
  });
}

Deno.test("a replaced member that the waiting edit takes out does not serve as a spare", async () => {
  const judged = await judge(storyOf("metad", 2243));
  assert.equal(judged.exception, "a dropped spare", reportOf(judged));
  assert.ok(judged.twin.changes.includes("replace n2→n4"), reportOf(judged));
  assert.equal(judged.edited.endState()["n4"], undefined);
  assert.match(judged.edited.world.trace.join("\n"), /refused: S3 .* on n2: .*no spare is left/);
});

const bug = (
  name: string,
  find: string,
  plant: string,
  shows: RegExp,
): Mutant & { readonly shows: RegExp } => ({
  name,
  edits: [{ file: "src/classify/in_force.ts", find, plant }],
  shows,
});

const bugs = [
  bug(
    "a join uses the settings of an edit that waits",
    "return restarts.length > 0 &&",
    "return restarts.length < 0 &&",
    /! n\d ETCD_\w+: /,
  ),
  bug(
    "a member that a waiting edit removes is not repaired",
    "if (isWhole) return undefined;",
    "if (isWhole || inForce.length > 0) return undefined;",
    /! n\d member: /,
  ),
];

Deno.test("the bugs that let a waiting edit interfere can still be planted", () => {
  for (const mutant of bugs) assert.equal(edited(mutant).size, 1);
});

furtherTest("the property No interference detects each planted bug", async (test) => {
  using copy = new Copy();
  const hunt = () =>
    copy.deno(
      "run",
      "-A",
      "--no-check",
      "test/sim/interference/property.ts",
      "etcd",
      "1",
      "24",
      "--unshrunk",
    );
  assert.equal((await hunt()).code, 0, "these seeds must pass without a bug");
  for (const mutant of bugs) {
    await test.step(mutant.name, async () => {
      const { out, err } = await copy.with(mutant, hunt);
      assert.match(out + err, mutant.shows);
    });
  }
});
