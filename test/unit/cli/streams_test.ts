import assert from "node:assert/strict";
import { OutputError, streamTo } from "../../../src/cli/process/streams.ts";

/**
 * A fake file. Each entry of `answers` is the number of bytes that one write accepts, or the error that it
 * throws.
 */
function target(answers: readonly (number | Error)[]) {
  const taken: string[] = [];
  const left = [...answers];
  return {
    taken,
    isTerminal: () => false,
    writeSync(bytes: Uint8Array): number {
      const next = left.shift() ?? bytes.length;
      if (next instanceof Error) throw next;
      taken.push(new TextDecoder().decode(bytes.subarray(0, next)));
      return Math.min(next, bytes.length);
    },
  };
}

Deno.test("an output stream continues after a partial or blocked write", () => {
  const file = target([2, new Deno.errors.WouldBlock("full"), 1]);
  streamTo(file, { strict: true }).write("abcdef");
  assert.deepEqual(file.taken, ["ab", "c", "def"]);
});

Deno.test("an output stream silently discards writes after its reader has closed", () => {
  const file = target([3, new Deno.errors.BrokenPipe("gone")]);
  const stream = streamTo(file, { strict: true });
  stream.write("abc");
  stream.write("def");
  stream.write("ghi");
  assert.deepEqual(file.taken, ["abc"]);
});

Deno.test("a failed write of data is an error, but a failed write of a message is ignored", () => {
  const full = new Error("no space left on device");
  const thrown = new OutputError("no space left on device");
  assert.throws(() => streamTo(target([full]), { strict: true }).write("x"), thrown);
  streamTo(target([full]), { strict: false }).write("x");
});
