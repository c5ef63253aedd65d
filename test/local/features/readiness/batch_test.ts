/** Several scripts in one command, with a real shell. */
import assert from "node:assert/strict";
import type { Fleet, Reply } from "../../../../src/model/io/fleet.ts";
import { runInTurn } from "../../../../src/engine/probes/batch.ts";

/** A fleet that runs scripts in a local shell. A script that kills the shell is reported as a timeout. */
function shell(): Pick<Fleet, "run"> & { readonly sent: readonly string[] } {
  const sent: string[] = [];
  const run = async (_node: string, text: string): Promise<Reply> => {
    sent.push(text);
    const { code, signal, stdout, stderr } = await new Deno.Command("sh", { args: ["-c", text] }).output();
    return signal === null ? { kind: "exited", code, stdout, stderr } : { kind: "timedOut", stdout, stderr };
  };
  return { run, sent };
}

const texts = (replies: readonly Reply[]): readonly string[] =>
  replies.map((r) => r.kind === "exited" ? `${r.code} ${new TextDecoder().decode(r.stderr)}` : r.kind);

Deno.test("scripts that share a command keep their own exit codes, errors and variables", async () => {
  const fleet = shell();
  const scripts = ['a=1; printf "it\'s" >&2; exit 3', 'echo "a=$a" >&2', "if then", "echo last >&2; exit 4"];
  const [first, second, third, fourth] = texts(await runInTurn(fleet, "n1", scripts, 1));
  assert.deepEqual([first, second, fourth], ["3 it's", "0 a=\n", "4 last\n"]);
  assert.match(third ?? "", /^2 .*syntax error/i);
  assert.equal(fleet.sent.length, 1);
});

Deno.test("a script of a batch that times out gets the full timeout once, and ends the batch", async () => {
  const fleet = shell();
  assert.deepEqual(texts(await runInTurn(fleet, "n1", ["exit 1", "kill -9 $$", "true"], 1)), ["1 "]);
  assert.deepEqual(fleet.sent.map((text) => text.includes("exit 1")), [true, false]);
});
