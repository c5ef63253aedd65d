/** Scripts, configs, playbooks and plugins that follow the released manual keep working. */
import assert from "node:assert/strict";
import { asText, surface } from "../../unit/released/surface.ts";

/** Splits each line into entries of a name and one word, such as `quorate plan: --output`. */
const wordsOf = (text: string): readonly string[] =>
  text.trimEnd().split("\n").flatMap((line) => {
    const end = line.indexOf(":") + 1;
    const name = line.slice(0, end);
    return [name, ...line.slice(end).trim().split(" ").map((word) => `${name} ${word}`.trimEnd())];
  });

Deno.test("everything that the released manual shows is still there", async () => {
  const released = Deno.readTextFileSync(new URL("../../unit/released/interface.txt", import.meta.url));
  const now = new Set(wordsOf(asText(await surface())));
  assert.deepEqual(wordsOf(released).filter((word) => !now.has(word)), []);
});
