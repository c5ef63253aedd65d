/** Each command in a message exists, and has the flags that the message gives it. */
import assert from "node:assert/strict";
import { appFor } from "../../../src/cli/app.ts";
import { codeOf, files } from "../imports.ts";

const { root } = await appFor();
const kebab = (name: string): string => name.replaceAll(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`);

const FLAGS = new Map(
  ("getAllEntries" in root ? root.getAllEntries() : []).map(({ name, target }) => {
    const { flags = {}, aliases = {} } = "parameters" in target ? target.parameters : {};
    const long = Object.keys(flags).flatMap((flag) => [`--${kebab(flag)}`, `--no-${kebab(flag)}`]);
    return [name.original, ["--help", ...long, ...Object.keys(aliases).map((letter) => `-${letter}`)]];
  }),
);

/** The arguments of a remedy or of a way out, such as `quorate("apply", service, "--retry")`. */
const ARGUMENT_LIST = /(?:\bquorate\(|do: "quorate",\s+args: \[|\bcommand = \[)\s*("[a-z][^\])]*)/g;

/** The commands in backticks or in argument lists that the parser would reject. */
function wrongCommandsIn(source: string): readonly string[] {
  const withoutValues = source.replaceAll(/\$\{[^{}]*\}/g, "VALUE")
    .replaceAll(ARGUMENT_LIST, (_, list: string) => `\`quorate ${list.replaceAll(/[",\s]+/g, " ").trim()}\``);
  return [...withoutValues.matchAll(/`quorate ([a-z][a-z-]*)( [^`|;&\n]*)?\\?`/g)].flatMap(
    ([whole, name = "", rest = ""]) => {
      const known = FLAGS.get(name);
      const flags = rest.split(" -- ")[0]?.match(/(?<= )--?[a-z][a-z-]*/g) ?? [];
      return known !== undefined && flags.every((flag) => known.includes(flag)) ? [] : [whole];
    },
  );
}

Deno.test("a flag of another command, and an unknown command, are found", () => {
  assert.equal(wrongCommandsIn("`quorate apply ${service} --gone n2`, or `quorate repair`").length, 2);
  assert.equal(
    wrongCommandsIn('quorate("audit", name, "--gone", node), { do: "quorate", args: ["repair"] }').length,
    2,
  );
  assert.deepEqual(wrongCommandsIn("`quorate recover ${service} --gone n2 --dry-run`"), []);
});

Deno.test("no message has a command that the parser would reject", () => {
  assert.deepEqual(
    files.flatMap((file) => wrongCommandsIn(codeOf(file)).map((one) => `${file}: ${one}`)),
    [],
  );
});
