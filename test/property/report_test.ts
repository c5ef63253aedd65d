/**
 * Text from a node is printed on the operator's terminal. It must not move the cursor, or look like Quorate's
 * own output.
 */
import assert from "node:assert/strict";
import fc from "../fast_check.ts";
import { cut, ink, plainText, widthOf } from "../../src/report/lines.ts";
import { forAll } from "./for_all.ts";

const controls = ["\x1b[2J", "\x1b]0;x\x07", "\r", "\n", "\b", "\u009b31m", "\u202e", "\u2066", "\u200f"];
const text = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.array(fc.constantFrom(...controls, "ok", "é")).map((parts) => parts.join("")),
);

Deno.test("arbitrary text in a report stays on one line, without control characters", () => {
  forAll(1_000, [text, fc.integer({ min: 2, max: 120 })], (said, columns) => {
    const line = ["seen: ", ["red", said]] as const;
    for (const rendered of [ink([line], false), ink([cut(line, columns)], false)]) {
      assert.equal(rendered.indexOf("\n"), rendered.length - 1);
      // deno-lint-ignore no-control-regex
      assert.doesNotMatch(rendered.slice(0, -1), /[\u0000-\u001f\u007f-\u009f]/);
      assert.doesNotMatch(
        rendered,
        /[\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/,
        "nothing that turns text around",
      );
    }
    assert.ok(widthOf(cut(line, columns)) <= columns);
    assert.equal(plainText(line).startsWith("seen: "), true);
  });
});
