/** A timer starts `apply` every minute, so it must not load slow modules that it does not need. */
import assert from "node:assert/strict";
import { imports } from "./imports.ts";

Deno.test("a steady run does not import node:fs", () => {
  const eager = Map.groupBy(imports.filter(({ lazy, typeOnly }) => !lazy && !typeOnly), ({ from }) => from);
  const loaded = new Set(["src/main.ts", "src/cli/commands/apply.ts"]);
  for (const file of loaded) {
    for (const { to } of eager.get(file) ?? []) {
      assert.notEqual(to, "node:fs", `${file} imports node:fs`);
      loaded.add(to);
    }
  }
  assert.ok(loaded.has("plugins/etcd/mod.ts"));
});
