/** The screens in outages/ come from real hosts. test/lab/operator/operator_test.ts records them. */
import assert from "node:assert/strict";
import { assertFits, nextOf, SCREENS } from "../lab/operator/screen.ts";

Deno.test("each recorded screen of an outage fits 80 by 20, and has a next command", async (test) => {
  const names = [...Deno.readDirSync(SCREENS)].map(({ name }) => name).sort();
  assert.notEqual(names.length, 0);
  for (const name of names) {
    await test.step(name, () => {
      const screen = Deno.readTextFileSync(new URL(name, SCREENS));
      assertFits(screen);
      nextOf(screen);
    });
  }
});
