/** How long a member counts as down. */
import assert from "node:assert/strict";
import type { Memory } from "../../../src/model/observation.ts";
import { isCheckedTooRarely, withDowntime } from "../../../src/spares/downtime.ts";
import { cluster, down, input, sick, target } from "../core_samples.ts";

/** The count in minutes, or the complaint, after each check at these minutes, with `replaceAfter: 10m`. */
function counts(...minutes: number[]) {
  const t = target("n1 n2 n3", "n1 n2 n3", { replaceAfterMs: 600_000 });
  const seen = cluster(t, "n1 n2 n3", { members: { n3: sick }, nodes: { n3: down } });
  let memory: Memory = { attempts: {} };
  return minutes.map((minute) => {
    memory = withDowntime(input(t, seen, { memory, wallMs: minute * 60_000 }), t.desired);
    return isCheckedTooRarely(memory, "n3", t.policy) ? "too rarely" : memory.down!.n3!.forMs / 60_000;
  });
}

Deno.test("a long pause of the manager restarts the count", () => {
  assert.deepEqual(counts(0, 4, 8, 12, 600, 601), [0, 4, 8, 12, 0, 1]);
});

Deno.test("an hourly timer reaches replaceAfter in its fourth run", () => {
  assert.deepEqual(counts(0, 60, 121, 180), [0, 0, 0, 10]);
  assert.deepEqual(
    counts(0, 60, 120, 121, 181),
    [0, 0, 0, 1, 0],
    "a short gap shows that this is no slow timer",
  );
});

Deno.test("long pauses of different lengths are reported", () => {
  assert.deepEqual(counts(0, 60, 90, 180, 181), [0, 0, 0, "too rarely", 1]);
});
