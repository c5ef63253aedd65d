/**
 * No decision may depend on the text of a message. With every message replaced, all decisions about refusals
 * stay the same.
 */
import assert from "node:assert/strict";
import { runSeed } from "../seed.ts";
import { judged } from "./judged.ts";
import { Copy } from "./plant.ts";
import { reword } from "./reword.ts";
import { furtherTest } from "../lab/scope.ts";

/** The number of seeds to play. */
const SEEDS = 12;

furtherTest(
  "rewording all refusals changes no run, alert or exit code",
  async () => {
    using copy = new Copy();
    const changed = await copy.deno("run", "-A", "test/sim/reword.ts");
    assert.equal(changed.code, 0, changed.err);
    assert.ok(Number(changed.out) > 200, `texts: ${changed.out}`);
    const first = runSeed();
    console.log(`seeds from ${first}`);
    const { code, out, err } = await copy.deno(
      "run",
      "-A",
      "--no-check",
      "test/sim/judged.ts",
      `${first}`,
      `${SEEDS}`,
    );
    assert.equal(code, 0, err);
    const here = await judged(first, SEEDS);
    assert.deepEqual(JSON.parse(out), here);
    assert.match(out, /"alert":"refusal"/, "there are refusals among them");
  },
);

Deno.test("the rewording tool replaces whole texts, and nothing else", () => {
  const { text, count } = reword(
    "x.ts",
    'const why = "a";\nconst r = { evidence: `b ${why}`, why, rule: "S1" };\n',
  );
  assert.equal(count, 2);
  assert.ok(text.startsWith('const why = "a";') && text.includes('rule: "S1"'), text);
  assert.ok(!text.includes("evidence: `b"), text);
});
