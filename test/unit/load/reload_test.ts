/** `watch` reloads an author's files after each change of its config. */
import assert from "node:assert/strict";
import { own } from "../../../src/run/extensions.ts";
import { Author } from "./author.ts";

Deno.test("a reload evaluates the files again only if one of them has changed or has failed", async () => {
  using author = new Author({ "a.ts": 'export { value } from "./b.ts";' });
  const load = () => own.modules.load(`${author.dir}/a.ts`);
  const reloaded = () => (own.modules.reload(), load());
  assert.match(String((await reloaded()).message), /there is no file/);
  author.write("b.ts", "export const value = 1;");
  const first = await reloaded();
  assert.deepEqual({ ...first }, { value: 1 });
  assert.equal(await reloaded(), first);
  author.write("b.ts", "export const value = 2;");
  assert.deepEqual({ ...await reloaded() }, { value: 2 });
});
