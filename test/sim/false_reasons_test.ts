/**
 * Checks that the simulator detects a refusal with a false reason. Each reason here contradicts the
 * observation.
 */
import assert from "node:assert/strict";
import type { Mutant } from "./mutants.ts";
import { Copy, edited } from "./plant.ts";
import { furtherTest } from "../lab/scope.ts";

const SEEDS = 300;
const lies: readonly Mutant[] = [
  {
    name: "a latch of another member",
    edits: [{
      file: "src/rules/identity/s01_bootstrap.ts",
      find: 'kind: "latched", node: node.name, member: memberId',
      plant: 'kind: "latched", node: node.name, member: "another"',
    }],
  },
  {
    name: "the data of another member is not found",
    service: "zookeeper",
    edits: [{
      file: "src/classify/repairs/data_fault.ts",
      find: '{ kind: "dataMissing", node, member: id',
      plant: '{ kind: "dataMissing", node, member: "another"',
    }],
  },
  {
    name: "more tries than there were",
    edits: [{
      file: "src/rules/steps/retry_backoff.ts",
      find: 'kind: "triedInVain", change: key, tries: failures.count',
      plant: 'kind: "triedInVain", change: key, tries: failures.count + 1',
    }],
  },
  {
    name: "a reason of another kind",
    edits: [{
      file: "src/rules/membership/s10_move_all.ts",
      find: 'kind: "keepsNobody", members: recorded.map((member) => member.id)',
      plant: 'kind: "paused"',
    }],
  },
  {
    name: "an upgrade is a downgrade",
    service: "zookeeper",
    edits: [{
      file: "src/playbook/standard/next_member_to_upgrade.ts",
      find: "const isDowngrade = minorOf(version) > wanted.minor ||",
      plant: "const isDowngrade = minorOf(version) > 0 ||",
    }],
  },
];

Deno.test("the planted false reasons still apply to the source", () => {
  for (const lie of lies) assert.equal(edited(lie).size, 1);
});

furtherTest("the simulator detects a refusal with a false reason", async (test) => {
  using copy = new Copy();
  for (const lie of lies) {
    await test.step(lie.name, async () => {
      const { invariant } = await copy.with(lie, () => copy.hunt(lie, SEEDS));
      assert.match(invariant ?? "nothing", /true reason/);
    });
  }
});
