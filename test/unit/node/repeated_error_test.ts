import assert from "node:assert/strict";
import { repeatedError } from "../../../src/node/activity.ts";

Deno.test("the warnings of a start are not reported as a repeated error", () => {
  assert.equal(repeatedError("[WARNING] Deprecated flag is set\n".repeat(3)), undefined);
  assert.equal(repeatedError("WARN no limit is set"), undefined);
  assert.equal(repeatedError("WARN no peer\n".repeat(2)), "WARN no peer");
});
