/** The list of what Quorate adds to a playbook agrees with the files that describe it. */
import assert from "node:assert/strict";
import { PLAYBOOK_FILES, withAdditionsComment } from "../../../scripts/docs/playbook_comments.ts";
import { playbookSources } from "../../../src/manager/playbook_sources.ts";
import { ADDITIONS } from "../../../src/plan/additions.ts";

const read = (path: string): string => Deno.readTextFileSync(new URL(`../../../${path}`, import.meta.url));

Deno.test("the comment of each built-in playbook lists the current additions: otherwise run `deno task docs`", () => {
  assert.deepEqual(PLAYBOOK_FILES.map(read).toSorted(), playbookSources.map(({ text }) => text).toSorted());
  for (const { name, text } of playbookSources) {
    assert.equal(text, withAdditionsComment(text), name);
    const comment = text.replaceAll("\n *   ", " ");
    assert.deepEqual(ADDITIONS.filter((addition) => !comment.includes(addition.text)), [], name);
  }
});

Deno.test("each file that the additions or the trace of a repair name exists", () => {
  const [, trace = ""] = read("ARCHITECTURE.md").match(/^## One repair.*\n([^]*?)^## /m) ?? [];
  const traced = trace.match(/(?<=`)(src|plugins)\/[\w/.-]+\.(ts|sh)(?=`)/g) ?? [];
  assert.ok(traced.length > 0);
  const reacting = ADDITIONS.flatMap((addition) => "reactsIn" in addition ? [addition.reactsIn] : []);
  for (const path of [...traced, ...reacting]) assert.ok(read(path).length > 0, path);
});
