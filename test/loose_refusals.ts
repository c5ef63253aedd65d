/**
 * Tests build refusals without advice, as custom plugins may. So the check of the whole tree, which includes this file, allows that,
 * and `deno task check` checks the executable alone as well.
 */
import type {} from "../src/model/advice/advice_text.ts";

declare module "../src/model/advice/advice_text.ts" {
  interface Compiled {
    readonly tests: true;
  }
}
