import assert from "node:assert/strict";
import { flawOf } from "../../../src/playbook/dsl/validate_step.ts";
import { quorumHeld, step, wait } from "../../../mod.ts";

Deno.test("a step may have no time left: plans do not wait, and a join's time ends", () => {
  const waits = step("wait", wait(quorumHeld), { timeoutMs: 0 });
  assert.equal(flawOf(waits), undefined);
  for (const timeoutMs of [-1, NaN, "5s", undefined]) {
    assert.notEqual(flawOf({ ...waits, timeoutMs }), undefined);
  }
});
