/** Reads the manual's table of holds, and plays each cell with the command line on a simulated etcd. */
import assert from "node:assert/strict";
import "./agreement/load.ts";

// The test doubles apply only to modules that are loaded after them.
const { holds, Scene } = await import("./holds/scene.ts");
const { rows } = await import("./holds/rows.ts");
const { VETO_REASON } = await import("./veto.ts");

const manual = Deno.readTextFileSync(new URL("../../docs/unattended.md", import.meta.url));
const section = manual.split(/^## /m).find((text) => text.startsWith("What holds work back")) ?? "";
const [[, ...headings] = [], , ...lines] = (section.match(/^\|.*/gm) ?? [])
  .map((line) => line.split("|").slice(1, -1).map((cell) => cell.trim()));

Deno.test("the manual's table of holds has a column for each hold, and a row for each kind of work", () => {
  assert.deepEqual(headings, Object.keys(holds));
  assert.deepEqual(lines.map(([work]) => work), Object.keys(rows));
});

// A command that bypasses a test double must fail, instead of reaching a real host.
const permissions = { read: true, write: true, env: true, sys: true, net: false, run: false };

for (const [work = "", ...cells] of lines) {
  Deno.test(`the manual's table of holds is true for ${work}`, { permissions }, async () => {
    for (const [at, [heading, hold]] of Object.entries(holds).entries()) {
      using scene = await Scene.under(hold);
      const cell = await rows[work]?.(scene);
      const hasWarned = cell === "runs" && new RegExp(`warning: .*${VETO_REASON}`).test(scene.text);
      assert.equal(hasWarned ? "warns" : cell, cells[at], `under ${heading}:\n${scene.text}`);
      assert.equal(scene.world.violation, undefined);
    }
  });
}
