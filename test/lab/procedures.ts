/** Runs the procedures of docs/procedures.md as an operator does. */
import assert from "node:assert/strict";
import type { PROCEDURES } from "../../src/model/advice/advice_steps.ts";
import { quote } from "../../src/playbook/dsl/render.ts";

const MANUAL = new URL("../../docs/procedures.md", import.meta.url);

/** The command blocks of a procedure. Each begins with `values`, which replace the examples of its first block. */
export function commandsOf(
  name: typeof PROCEDURES[number],
  values: Readonly<Record<string, string>>,
): readonly string[] {
  const section = Deno.readTextFileSync(MANUAL).split(/^## /m).find((one) => one.startsWith(`${name}\n`));
  const [examples = "", ...blocks] = section?.match(/(?<=^```sh\n)[^]*?(?=^```)/gm) ?? assert.fail(name);
  const expected = examples.match(/(?<=^| )\w+(?==)/gm) ?? [];
  assert.deepEqual(Object.keys(values).sort(), [...expected].sort(), `the values of ${name}`);
  const assignments = Object.entries(values).map(([key, value]) => `${key}=${quote(value)}`).join(" ");
  return blocks.map((block) => `${assignments}\n${block}`);
}

/** The groups of `rest`, which must follow the name of this procedure in Quorate's output. */
export function advisedIn(output: string, name: typeof PROCEDURES[number], rest: RegExp): readonly string[] {
  const advice = new RegExp(`\`quorate explain ${name}\` ${rest.source}`);
  return advice.exec(output.replaceAll(/[\s#]+/g, " "))?.slice(1) ?? assert.fail(output);
}
