import assert from "node:assert/strict";
import { withSearch } from "../../../src/report/next_action.ts";

Deno.test("`explain NODE` does not advise itself, but still names another node's", () => {
  const shown = (advice: string) => withSearch(advice, { explained: "n5" });
  assert.equal(
    shown("read the rest of the log with `quorate explain n5`, and fix the error on n5"),
    "read the rest of the log above, and fix the error on n5",
  );
  assert.equal(shown("see `quorate explain n5`"), "see the evidence above");
  assert.equal(shown("see `quorate explain n50`"), "see `quorate explain n50`");
});
