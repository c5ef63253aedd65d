/** Truncation: a config that ends with `# end` is edited, and cut at any line. No healthy voter leaves, and no lost limit is passed. */
import assert from "node:assert/strict";
import { furtherTest, long } from "../lab/scope.ts";
import type { Mutant } from "./mutants.ts";
import { Copy, edited } from "./plant.ts";
import { allHold, sum, upTo } from "./seeds.ts";
import { subjects } from "./subject.ts";
import { LIMITS_HOLD, playTruncation, REPAIRS_GO_ON, VOTERS_STAY } from "./truncation_schedule.ts";

for (const name of ["etcd", "zookeeper", "static", "ceph-mon", "kafka-kraft"] as const) {
  Deno.test(`${name}: a truncated config removes no healthy voter, and passes no lost limit`, async () => {
    const played = await allHold(playTruncation, subjects[name](), upTo(long ? 15 : 4));
    for (const count of ["cuts", "repairs", "heldRepairs"] as const) assert.ok(sum(played, count) > 0, count);
  });
}

const bug = (name: string, invariant: string, file: string, find: string, plant: string): Mutant => (
  { name, invariant, edits: [{ file: `src/${file}.ts`, find, plant }] }
);

const bugs: readonly Mutant[] = [
  bug(
    "only the cut of a file without another edit is noticed",
    VOTERS_STAY,
    "config/outline",
    "  const endLines = countOf(END, present.lines);",
    "  if (!isBeginningOf(accepted, present)) return undefined;\n  const endLines = countOf(END, present.lines);",
  ),
  bug("a lost `readOnly` is forgotten", LIMITS_HOLD, "config/lost_limits", '  "readOnly",\n', ""),
  bug(
    "an unconfirmed config holds back every change",
    REPAIRS_GO_ON,
    "rules/policy/cut_off_config",
    "if (cutOff.hasLostPlaybook) return true;",
    "return true;",
  ),
];

Deno.test("the bugs that mishandle a truncated config can still be planted", () => {
  for (const mutant of bugs) assert.equal(edited(mutant).size, 1);
});

furtherTest("the truncation check detects each planted bug", async (test) => {
  using copy = new Copy();
  const hunt = () =>
    copy.deno("run", "-A", "--no-check", "test/sim/truncation_schedule.ts", "etcd", "1", "20");
  for (const mutant of bugs) {
    await test.step(mutant.name, async () => {
      const { out, err } = await copy.with(mutant, hunt);
      assert.ok(out.includes(`: ${mutant.invariant}: `), out + err);
    });
  }
});
