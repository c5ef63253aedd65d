import assert from "node:assert/strict";
import { confirmed } from "../../../src/cli/confirm.ts";

/** Returns the result of the confirmation for these answers, and the number of questions asked. */
function given(...answers: readonly (string | null)[]): readonly [boolean, number] {
  let asked = 0;
  const ask = (question: string) => {
    assert.match(
      question,
      asked === 0 ? /^To forget it, type c1a57 / : /^That was not c1a57\. To forget it, type c1a57 /,
    );
    return answers[asked++] ?? null;
  };
  return [confirmed({ ask }, "forget it", "c1a57"), asked];
}

Deno.test("a confirmation asks again after a typo, and accepts only the exact word", () => {
  assert.deepEqual(given("c1a57"), [true, 1]);
  assert.deepEqual(given("yes", " c1a57 "), [true, 2]);
  assert.deepEqual(given(""), [false, 1]);
  assert.deepEqual(given("no", "c1a57"), [false, 1]);
  assert.deepEqual(given(null), [false, 1]);
  assert.deepEqual(given("yes", "y", "YES", "c1a57"), [false, 3]);
  assert.equal(confirmed({ ask: undefined }, "forget it", "c1a57"), false);
});
