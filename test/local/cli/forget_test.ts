/** Tests the confirmation that `forget` requires before it changes anything. */
import assert from "node:assert/strict";
import { withConfig } from "../../files/cli/run.ts";

withConfig.test("forget needs a confirmation or --yes, and a valid cluster id", async ({ run }) => {
  const ask = await run("forget", "metadata", "--cluster-id", "c1");
  assert.deepEqual([ask.code, ask.err], [
    64,
    "quorate: forget asks for confirmation on a terminal; without a terminal, add --yes\n",
  ]);
  for (const id of ["", "c 1", "../x", "c1\n"]) {
    assert.equal((await run("forget", "metadata", "--yes", "--cluster-id", id)).code, 64, id);
  }
  assert.equal((await run("forget", "metadata", "--yes")).code, 64);
  assert.equal((await run("forget", "--yes", "--cluster-id", "c1")).code, 64);
  assert.match(
    (await run("forget", "metdata", "--yes", "--cluster-id", "c1")).err,
    /did you mean metadata/,
  );
});

withConfig.test("forget deletes nothing while a host is unreachable", async ({ run }) => {
  const { code, out, err } = await run("forget", "metadata", "--yes", "--cluster-id", "c1");
  assert.deepEqual([code, out], [3, ""]);
  assert.match(err, /^metadata: nothing was deleted\n {2}S24 {4}n1 cannot be checked: /);
});
