import assert from "node:assert/strict";
import { Freezes } from "../../../src/manager/freezes.ts";

Deno.test("Freezes reports a gap of the wall clock before its timer has run, and ignores a short one", () => {
  let wallMs = 50_000;
  const freezes = new Freezes(() => wallMs);
  const after = (ms: number) => {
    wallMs += ms;
    return freezes.list();
  };
  assert.deepEqual([after(0), after(1_000), after(2_000), after(-10_000)], [[], [], [], []]);
  assert.deepEqual(after(60_000), [{ fromMs: 43_000, toMs: 103_000 }]);
  assert.equal(after(1_000).length, 1);
});

Deno.test("Freezes reports no future time after a clock that jumped ahead is set back", () => {
  let wallMs = 50_000;
  const freezes = new Freezes(() => wallMs);
  freezes.list();
  wallMs += 86_400_000;
  freezes.list();
  wallMs = 60_000;
  freezes.list();
  wallMs = 61_000;
  assert.deepEqual(freezes.list(), [{ fromMs: 50_000, toMs: 60_000 }]);
});
