import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { CommandEnd, Connection, OutputSink } from "../../../src/ssh/client.ts";
import { runScript } from "../../../src/ssh/session/exec.ts";

/** A connection whose node gives this answer to a script. `TAG` stands for the script's tag. */
function answering(stdout: string, stderr: string, code: number): Connection {
  return {
    name: "n",
    gone: undefined,
    full: false,
    exec(_command: string, receiver: OutputSink) {
      const ended = Promise.withResolvers<CommandEnd>();
      return Promise.resolve({
        ended: ended.promise,
        write(bytes: Uint8Array) {
          const [, tag = ""] = /^one (\w+)/m.exec(Buffer.from(bytes).toString()) ?? [];
          receiver.stdout(Buffer.from(stdout.replaceAll("TAG", tag)));
          receiver.stderr(Buffer.from(stderr.replaceAll("TAG", tag)));
          ended.resolve({ kind: "exited", code });
        },
        end() {},
        abandon() {},
      });
    },
    close: () => Promise.resolve(),
  };
}

Deno.test("a script with a truncated answer has failed, whatever the exit code of ssh", async () => {
  const run = (stdout: string, stderr: string) =>
    runScript(answering(stdout, stderr, 0), "x", 1_000, { become: false, maxOutput: 1_000 });
  const whole = await run("TAG begin\nout\nTAG end 7 1\n", "TAG begin\nerr\nTAG end 7 1\n");
  assert.ok("kind" in whole && whole.kind === "exited" && whole.code === 7, JSON.stringify(whole));
  const cut = await run("TAG begin\nout\nTAG end 7 1\n", "TAG begin\ner");
  assert.ok("kind" in cut && cut.kind === "lost", JSON.stringify(cut));
});
