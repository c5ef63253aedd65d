/** Without a write probe, a voter counts only if it reaches the leader's index. */
import assert from "node:assert/strict";
import { viewOf } from "../../../src/engine/view/view.ts";
import { target } from "../core_samples.ts";
import { hosts, World } from "./world.ts";

Deno.test("a check finds the follower that stays behind, and not the one that was only checked before the leader", async () => {
  const world = new World(target("n1 n2 n3", hosts), "n1 n2 n3");
  const indexes: Readonly<Record<string, bigint[]>> = {
    n1: [5000n, 9000n],
    n2: [10n, 6000n],
    n3: [4998n, 4999n, 4999n],
  };
  const run = world.runWith({
    checks: {
      async check(_, node) {
        const facts = await world.check(node);
        return {
          ...facts,
          view: facts.view && { ...facts.view, storageProof: "index", index: indexes[node.name]?.shift() },
        };
      },
    },
  });
  const { members } = await viewOf(run).observe();
  assert.deepEqual(members.filter(({ unproven }) => unproven).map(({ node }) => node), ["n3"]);
});
