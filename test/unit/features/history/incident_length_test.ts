import assert from "node:assert/strict";
import { incidentLength } from "../../../../src/features/history/incident_length.ts";

const lengths = [
  { before: "three unchecked minutes", lastHealthyMs: 20_000, planned: false, text: "4 to 184" },
  { before: "the usual minute", lastHealthyMs: 140_000, planned: false, text: "4" },
  { before: "three minutes, if Quorate caused it", lastHealthyMs: 20_000, planned: true, text: "4" },
];

for (const { before, text, ...incident } of lengths) {
  Deno.test(`incidentLength() gives ${text} s for an incident after ${before}`, () => {
    assert.equal(
      incidentLength({ fromMs: 200_000, toMs: 204_000, ...incident }, (ms) => `${ms / 1000}`),
      text,
    );
  });
}
