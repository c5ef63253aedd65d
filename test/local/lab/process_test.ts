import assert from "node:assert/strict";
import { spawn } from "../../hosts/process.ts";

Deno.test("the end of a program is seen although its input stays open", async () => {
  const input = new TransformStream<Uint8Array<ArrayBuffer>>();
  const writer = input.writable.getWriter();
  const program = spawn(["cat"], { stdin: input.readable });
  await writer.write(new TextEncoder().encode("ready\n"));
  await program.says(/ready/);
  program.kill("SIGKILL");
  assert.equal((await program.exited).signal, "SIGKILL");
});
