import assert from "node:assert/strict";
import olderFiles from "../../../scripts/lint/older_files.json" with { type: "json" };
import plugin from "../../../scripts/lint/plugin.ts";
import { styleRules } from "../../../scripts/lint/style_rules.ts";

const brokenRules = (code: string) => Deno.lint.runPlugin(plugin, "new.ts", code).map(({ id }) => id);

const samples = [
  { rule: "no-nested-ternary", bad: "a ? b : c ? d : e ? f : g", good: "a ? b : c" },
  { rule: "one-variable", bad: "const a = 1, b = 2", good: "for (let a = 1, b = 2;;);" },
  { rule: "whole-parameter-names", bad: "const f = (n = 1) => n", good: "const f = (_, node) => node" },
  { rule: "whole-parameter-names", bad: "all.map((n) => {\nreturn n })", good: "all.map((n) => n)" },
];

for (const { rule, bad, good } of samples) {
  Deno.test(`the lint rejects ${JSON.stringify(bad)}, and accepts "${good}"`, () => {
    assert.deepEqual(brokenRules(bad), [`style/${rule}`]);
    assert.deepEqual(brokenRules(good), []);
  });
}

Deno.test("the lint exempts no source file, and no file that would pass", () => {
  const passes = (path: string) => {
    const code = Deno.readTextFileSync(new URL(`../../../${path}`, import.meta.url));
    return Deno.lint.runPlugin({ name: "style", rules: styleRules }, path, code).length === 0;
  };
  assert.deepEqual(olderFiles.filter((path) => /^(src|plugins)\//.test(path) || passes(path)), []);
});
