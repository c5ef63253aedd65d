/** Shows that the agreement test can fail: it must find each of these planted bugs. */
import assert from "node:assert/strict";
import { furtherTest } from "../lab/scope.ts";
import { invariants } from "./agreement/invariants.ts";
import type { Mutant } from "./mutants.ts";
import { Copy, edited } from "./plant.ts";

const bug = (name: string, invariant: string, file: string, find: string, plant: string): Mutant => (
  { name, invariant, edits: [{ file: `src/${file}.ts`, find, plant }] }
);

const bugs: readonly Mutant[] = [
  bug(
    "init ranks the problems itself",
    invariants.problem,
    "cli/init_from",
    "{ ...assessed.assessment, ways } }",
    "{ ...assessed.assessment, problems: problems.slice(1), ways } }",
  ),
  bug(
    "plan recommends the last way out",
    invariants.action,
    "report/plan_text",
    "screenBody({ ...plan, assessment }",
    "screenBody({ ...plan, assessment: { ...assessment, ways: assessment.ways.toReversed() } }",
  ),
  bug(
    "an alert has no next action",
    invariants.alert,
    "alerts/sentences",
    "{ ...assessment, problems:",
    "{ ...assessment, ways: [], problems:",
  ),
  bug(
    "every command hides the problems",
    invariants.shown,
    "classify/assessment/assess",
    "const problems = problemsOf(input, decisive.verdict, distinct([failure, ...obstacles]))",
    "const problems = []",
  ),
  bug(
    "the screen guesses why a member is down",
    invariants.guess,
    "report/first_screen",
    "paragraphs: [...paragraphs, ...states]",
    'paragraphs: [...paragraphs, "Probably the disk."]',
  ),
  bug(
    "the check before a plan ignores a pause",
    invariants.plan,
    "engine/decision/read_only_check",
    "const view = viewOf(run);",
    "run = { ...run, target: { ...run.target, policy: { ...run.target.policy, paused: false } } };\nconst view = viewOf(run);",
  ),
  bug(
    "advice before adoption ends at the latches",
    invariants.promise,
    "classify/assessment/assess",
    "waysOf({ ...decisive, problems,",
    "waysOf({ input, verdict, problems: [],",
  ),
];

Deno.test("the bugs that make commands disagree can still be planted", () => {
  for (const mutant of bugs) assert.equal(edited(mutant).size, 1);
});

furtherTest("the agreement check detects each planted disagreement or broken promise", async (test) => {
  using copy = new Copy();
  const hunt = () => copy.deno("run", "-A", "--no-check", "test/sim/agreement/hunt.ts", "1", "10", "etcd");
  assert.equal((await hunt()).code, 0, "these seeds must pass without a bug");
  for (const mutant of bugs) {
    await test.step(mutant.name, async () => {
      const { out, err } = await copy.with(mutant, hunt);
      assert.ok(out.includes(`] ${mutant.invariant}\n`), out + err);
    });
  }
});
