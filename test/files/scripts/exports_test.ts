import assert from "node:assert/strict";
import * as quorate from "../../../mod.ts";
import { exportGroups } from "../../../scripts/docs/exports.ts";

Deno.test("the page of exports has every value of mod.ts", () => {
  const listed = exportGroups().flatMap(({ names }) => names);
  assert.deepEqual(Object.keys(quorate).filter((name) => !listed.includes(name)), []);
});
