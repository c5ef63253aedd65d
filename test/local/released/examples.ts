import assert from "node:assert/strict";
import { Author } from "../../files/authoring/load/author.ts";

/**
 * A folder with the configs and TypeScript files of `examples/` as they were released. `copied/` has the output of
 * `quorate playbook` of that release.
 */
export function releasedExamples(): Author {
  const author = new Author({});
  const archive = new URL("../../unit/released/examples.tar.gz", import.meta.url).pathname;
  // The loader refuses files that others may write.
  const args = ["-c", 'tar -xzf "$0" --no-same-owner && chmod -R go-w .', archive];
  assert.ok(new Deno.Command("sh", { args, cwd: author.dir }).outputSync().success);
  return author;
}
