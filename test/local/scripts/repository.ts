/** A temporary folder for a git repository, with its test record. */
import assert from "node:assert/strict";
import { TestRecord } from "../../../scripts/test/record.ts";

/** Git must not depend on the user's own settings. */
const env = {
  GIT_CONFIG_GLOBAL: "/dev/null",
  GIT_AUTHOR_NAME: "test",
  GIT_AUTHOR_EMAIL: "test@localhost",
  GIT_COMMITTER_NAME: "test",
  GIT_COMMITTER_EMAIL: "test@localhost",
};

export function repository() {
  const root = Deno.makeTempDirSync();
  const record = new TestRecord(root);
  const sh = (script: string, ...words: readonly string[]): void => {
    const args = ["-ec", script, "sh", ...words];
    const { success, stderr } = new Deno.Command("sh", { args, cwd: root, env }).outputSync();
    assert.ok(success, new TextDecoder().decode(stderr));
  };
  const commit = (message = "test"): string => {
    sh('git add -A; git commit -q --allow-empty -m "$1"', message);
    return record.cleanCommit() ?? assert.fail("the tree is clean");
  };
  sh(": >code.ts");
  return { record, sh, commit, [Symbol.dispose]: () => Deno.removeSync(root, { recursive: true }) };
}
