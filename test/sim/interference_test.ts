/** An edit that is held back changes nothing about the repairs that happen meanwhile. */
import assert from "node:assert/strict";
import { furtherTest } from "../lab/scope.ts";
import { Play } from "./interference/play.ts";
import { judge, reportOf } from "./interference/property.ts";
import { type KindName, kinds } from "./interference/services.ts";
import { type Hold, type Story, storyOf } from "./interference/story.ts";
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

const growth = {
  kind: "etcd",
  seed: 1,
  members: ["n1", "n2", "n3"],
  spare: "n6",
  isBuiltByHand: false,
  inConfig: [],
  inFiles: [],
  namesVersion: false,
  edits: [{ do: "add", nodes: ["n4"] }],
  state: "kept",
  isEditSeen: true,
} as const satisfies Partial<Story>;

// n5 is not used. While it is away, enough runs pass for a spare to become due.
const heldJoins: readonly (readonly [Hold, away: string])[] = [
  [{ by: "notNow" }, "n5"],
  [{ by: "notNow" }, "n4"],
  [{ by: "window" }, "n4"],
  [{ by: "approval" }, "n4"],
  [{ by: "allow", without: ["add"] }, "n4"],
];
for (const [hold, node] of heldJoins) {
  Deno.test(`no spare joins in the place of the new n4, which is held by ${hold.by} while ${node} is away`, async () => {
    const { changes, world } = await new Play(
      { ...growth, hold, faults: [{ is: "away", node }] },
      growth.edits,
    ).play();
    assert.deepEqual([changes, world.violation], [[], undefined]);
  });
}

Deno.test("a spare joins in the place of a new member that is away, if nothing holds the edit back", async () => {
  const story: Story = {
    ...growth,
    hold: { by: "allow", without: [] },
    faults: [{ is: "away", node: "n4" }],
    isEditSeen: false,
  };
  const play = new Play(story, story.edits);
  assert.equal((await play.play()).changes[0], "add n6");
});

Deno.test("a repair that has deleted the latch is forgotten if its run and its state directory are lost", async () => {
  const judged = await judge({
    ...growth,
    edits: [{ do: "remove", nodes: ["n2", "n3"] }],
    hold: { by: "S10" },
    faults: [{ is: "wiped", node: "n3", killsAfter: 6 }],
    state: "none",
  });
  assert.equal(judged.exception, "a forgotten repair", reportOf(judged));
  assert.match(judged.edited.world.trace.join("\n"), /leave-latch:n3.*\n(.*\n)?.*is killed[^]*refused: S10/);
});

Deno.test("the only member of a truncated config is added again after its repair has removed it", async () => {
  const story: Story = {
    ...growth,
    kind: "zookeeper",
    members: ["n1", "n2", "n3", "n4", "n5"],
    edits: [{ do: "remove", nodes: ["n1", "n2", "n4", "n5"] }],
    hold: { by: "S10" },
    faults: [{ is: "reinstalled with a later version", node: "n3" }],
    state: "new",
  };
  const { changes, world } = await new Play(story, story.edits).play();
  assert.deepEqual([changes, world.violation], [["remove n3", "add n3"], undefined]);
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
