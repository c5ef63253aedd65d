import assert from "node:assert/strict";
import { emptyFolder } from "./run.ts";

emptyFolder.test("init writes a config that only its owner can read", async ({ run, dir }) => {
  assert.equal((await run("init", "quorate.yaml")).code, 0);
  assert.equal((Deno.statSync(`${dir}/quorate.yaml`).mode ?? 0) & 0o777, 0o600);
});
