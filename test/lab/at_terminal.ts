/** An operator who answers the questions of `--accept` and `rebuild`. */
import assert from "node:assert/strict";
import { quorateCommand } from "../hosts/executable.ts";
import { quote } from "../../src/playbook/dsl/render.ts";
import type { Managed } from "./managed.ts";

const QUESTION = "(?:accept this risk\\?|its clients)";

/**
 * Runs a command in a terminal. Each function in `answers` gets the confirmation word of one question, and
 * returns the text to type.
 */
export async function atTerminal(
  site: Managed,
  config: string,
  line: string,
  ...answers: readonly ((word: string) => string | Promise<string>)[]
): Promise<{ readonly code: number; readonly text: string }> {
  const words = quorateCommand(["-c", config, "--state", site.state]);
  const keyboard = new TransformStream<Uint8Array<ArrayBuffer>>();
  const keys = keyboard.writable.getWriter();
  const command = `TERM=dumb ${words.map(quote).join(" ")} ${line}`;
  const running = site.lab.spawn(["script", "-qec", command, "/dev/null"], { stdin: keyboard.readable });
  for (const [at, answer] of answers.entries()) {
    const question = new RegExp(`^(?:[^]*?${QUESTION}){${at + 1}}[^]*?, type (\\S+) \\(`);
    const [, word = ""] = await running.says(question, 240_000);
    await keys.write(new TextEncoder().encode(`${await answer(word)}\r`));
  }
  const { code, stdout } = await running.exited;
  assert.equal(stdout.match(new RegExp(QUESTION, "g"))?.length ?? 0, answers.length, stdout);
  return { code, text: stdout };
}
