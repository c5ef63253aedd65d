/**
 * Checks that scripts, configs, playbooks and programs written for one release keep working with later
 * releases.
 */
import assert from "node:assert/strict";
import { asText, surface } from "../../unit/released/surface.ts";

const here = new URL("../../unit/released/", import.meta.url);
const releases = [...Deno.readDirSync(here)].map(({ name }) => name).filter((name) => name.endsWith(".txt"));

/** Splits each line into entries of a name and one word, such as `quorate plan: --output`. */
const wordsOf = (text: string): readonly string[] =>
  text.trimEnd().split("\n").flatMap((line) => {
    const end = line.indexOf(":") + 1;
    const name = line.slice(0, end);
    return [name, ...line.slice(end).trim().split(" ").map((word) => `${name} ${word}`.trimEnd())];
  });

let current: Promise<string> | undefined;

for (const release of releases) {
  Deno.test(`everything that ${release.replace(".txt", "")} offered is still there`, async () => {
    const now = new Set(wordsOf(await (current ??= surface().then(asText))));
    assert.deepEqual(wordsOf(Deno.readTextFileSync(new URL(release, here))).filter((w) => !now.has(w)), []);
  });
}
