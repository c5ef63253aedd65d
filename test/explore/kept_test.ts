/** The scenarios in `kept/` have each found a fault. They must pass from now on. */
import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { furtherTest } from "../lab/scope.ts";
import { keptScenarios } from "./kept.ts";
import { programAt } from "./program.ts";
import { resultOf, resultText } from "./results.ts";

for (const { name, found, scenario, ci } of keptScenarios()) {
  const play = async () => {
    const folder = `${tmpdir()}/quorate-explore/${name}-${crypto.randomUUID().slice(0, 6)}`;
    const result = await resultOf({ scenario, program: await programAt(), folder, control: false });
    assert.equal(result.outcome, "passed", `${resultText(result)}\nIt was kept for this fault: ${found}`);
    assert.deepEqual(result.notes.filter((note) => note.includes("was skipped")), []);
  };
  if (ci) Deno.test(`the scenario ${name} passes`, play);
  else furtherTest(`the scenario ${name} passes`, play);
}
