import assert from "node:assert/strict";
import type { GlobalFlags } from "../../../src/cli/cli.ts";
import { guarded } from "../../../src/cli/command.ts";
import { OutputError } from "../../../src/cli/process/streams.ts";
import { StateError } from "../../../src/state/store.ts";
import { aroundNobody, cliOf, piped } from "./around.ts";

const flags: GlobalFlags = { quiet: false, color: "never", noInput: false };
async function guard(
  error: Error,
  verbose: number,
): Promise<{ readonly code: number; readonly said: string }> {
  let said = "";
  const out = piped(() => assert.fail("stdout is for data"));
  const cli = cliOf(aroundNobody(out, piped((text) => said += text), "/"));
  const code = await guarded(cli, { ...flags, verbose }, () => Promise.reject(error));
  return { code, said };
}

Deno.test("an internal error exits with 70, and says how to see the stack", async () => {
  const { code, said } = await guard(new RangeError("out of range"), 0);
  assert.equal(code, 70);
  assert.match(said, /RangeError: out of range\n.*-v to see the stack/);
  assert.doesNotMatch(said, /at guard/);
});

Deno.test("with -v, an internal error shows its stack", async () => {
  const { said } = await guard(new RangeError("out of range"), 1);
  assert.match(said, /internal_errors_test\.ts:\d+/);
});

Deno.test("unusable state exits with 1 and advice, not as an internal error", async () => {
  const { code, said } = await guard(new StateError("the memory is damaged"), 0);
  assert.deepEqual([code, said], [1, "quorate: the memory is damaged\n"]);
});

Deno.test("a full disk under stdout is reported with exit code 1, not as an internal error", async () => {
  const { code, said } = await guard(new OutputError("No space left on device (os error 28)"), 0);
  assert.deepEqual([code, said], [
    1,
    "quorate: standard output could not be written: No space left on device (os error 28)\n",
  ]);
});
