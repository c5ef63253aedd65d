/**
 * The tool's command lines one after the other in one process: a JSON array of arguments in, `{ code, out, err }` out, a line
 * each. Most of what a short run costs is its start, and a test has many of them. Whoever is to be killed, stopped or asked
 * at the same time as another is a process of its own.
 *
 * @module
 */
import { aroundProcess } from "../../src/cli/process/process_env.ts";
import type { Stream } from "../../src/cli/cli.ts";
import { runLine } from "../../src/cli/main.ts";

const { env, cwd } = aroundProcess();
// Loading a playbook redirects the console to standard error.
const { log } = console;
let waiting = "";
for await (const text of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
  const lines = (waiting + text).split("\n");
  waiting = lines.pop() ?? "";
  for (const line of lines) {
    const said = { out: "", err: "" };
    const stream = (to: keyof typeof said): Stream => ({
      write: (more) => void (said[to] += more),
      closed: () => false,
      terminal: false,
      size: () => ({ columns: 80, rows: 24 }),
    });
    const signals = { on: () => () => {}, leave: (code: number) => Deno.exit(code) };
    const around = { out: stream("out"), err: stream("err"), env, cwd, signals, ask: undefined };
    const code = await runLine(JSON.parse(line), around);
    log(JSON.stringify({ code, ...said }));
  }
}
