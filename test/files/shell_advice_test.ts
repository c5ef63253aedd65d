/**
 * The rules cannot check advice in a shell error. So advice to stop a member must name a Quorate command, or
 * warn of the outage.
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { sourceFiles } from "./source_files.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const INTERRUPTS =
  /quorate_(fail|refuse|stays) .*\b(restart (it|one|each|all|the (server|member|monitor|controller)s?)|upgrade [\w ]+ (by hand|with))\b/;
const IS_GUARDED = /quorate (restart|maintain)|when clients can wait/;

Deno.test("no shell error advises an unguarded restart or upgrade", () => {
  const advice = sourceFiles(/\.sh$/)
    .flatMap((file) => Deno.readTextFileSync(ROOT + file).split("\n")).filter((line) =>
      INTERRUPTS.test(line)
    );
  assert.notEqual(advice.length, 0);
  assert.deepEqual(advice.filter((line) => !IS_GUARDED.test(line)), []);
});
