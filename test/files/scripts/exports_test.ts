import assert from "node:assert/strict";
import * as quorate from "../../../mod.ts";
import { exportGroups, INTERNAL } from "../../../scripts/docs/exports.ts";
import { codeOf, filesIn } from "../imports.ts";

const exported = exportGroups().flatMap(({ names }) => names);

Deno.test("the page of exports has every value of mod.ts, and no internal name that is not exported", () => {
  assert.deepEqual([...Object.keys(quorate), ...INTERNAL].filter((name) => !exported.includes(name)), []);
});

Deno.test("the built-in plugins and the examples need no internal export", () => {
  const imported = ["plugins", "examples"].flatMap(filesIn).flatMap((file) =>
    [...codeOf(file).matchAll(/\{([^}]*)\} from "quorate"|\bq\.(\w+)/g)]
      .flatMap((match) => (match[1] ?? match[2])?.match(/\w+/g) ?? []).map((name) => ({ file, name }))
  );
  assert.ok(imported.some(({ name }) => name === "definePlugin"));
  assert.deepEqual(imported.filter(({ name }) => INTERNAL.includes(name)), []);
});
