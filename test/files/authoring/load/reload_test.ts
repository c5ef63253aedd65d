/** `watch` reloads an author's files after each change of its config. */
import assert from "node:assert/strict";
import { own } from "../../../../src/authoring/extensions.ts";
import { Author } from "./author.ts";

Deno.test("files are outdated if one of them has changed or has failed, and a reload reads them again", async () => {
  using author = new Author({ "a.ts": 'export { value } from "./b.ts";' });
  const { modules } = own;
  const reloaded = () => (modules.reload(), modules.load(`${author.dir}/a.ts`));
  assert.match(String((await reloaded()).message), /there is no file/);
  assert.equal(modules.isOutdated(), true);
  for (const value of [1, 2]) {
    author.write("b.ts", `export const value = ${value};`);
    assert.equal(modules.isOutdated(), true);
    assert.deepEqual({ ...await reloaded() }, { value });
    assert.equal(modules.isOutdated(), false);
  }
});
