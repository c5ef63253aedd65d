import assert from "node:assert/strict";
import { flawOf } from "../../../src/playbook/dsl/validate_step.ts";
import { quorumHeld, step, wait } from "../../../mod.ts";

Deno.test("a step with a timeout of zero is valid", () => {
  const waits = step("wait", wait(quorumHeld), { timeoutMs: 0 });
  assert.equal(flawOf(waits), undefined);
  for (const timeoutMs of [-1, NaN, "5s", undefined]) {
    assert.notEqual(flawOf({ ...waits, timeoutMs }), undefined);
  }
});
