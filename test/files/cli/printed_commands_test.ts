/** Each command in a message exists, and has the flags that the message gives it. */
import assert from "node:assert/strict";
import { appFor } from "../../../src/cli/app.ts";
import { withStepTexts } from "../advice_steps.ts";
import { sourceFiles } from "../source_files.ts";

const { root } = await appFor();
const kebab = (name: string): string => name.replaceAll(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`);

const FLAGS = new Map(
  ("getAllEntries" in root ? root.getAllEntries() : []).map(({ name, target }) => {
    const { flags = {}, aliases = {} } = "parameters" in target ? target.parameters : {};
    const long = Object.keys(flags).flatMap((flag) => [`--${kebab(flag)}`, `--no-${kebab(flag)}`]);
    return [name.original, ["--help", ...long, ...Object.keys(aliases).map((letter) => `-${letter}`)]];
  }),
);

const ANY_FLAG = [...FLAGS.values()].flat();
const COMMAND = [...FLAGS.keys()].join("|");

/** Only comments that begin a line, because a file pattern in a string can look like the start of one. */
const COMMENT = /^[ \t]*(?:\/\*[^]*?\*\/|(?:\/\/|# ).*)/gm;
/** The arguments of a remedy or of a way out, such as `quorate("apply", service, "--retry")`. */
const ARGUMENT_LIST = new RegExp(
  String
    .raw`(?:\bquorate\(|do: "quorate",\s+args: \[|\bcommand = \[|\[(?=\s*"(?:${COMMAND})",\s+(?:\w|"--)))\s*("[a-z](?:\(\)|[^\])])*)`,
  "g",
);
/** Outside backticks, "quorate" is also a word, so it must precede the name of a command. */
const COMMAND_LINE = new RegExp(
  `(?:\`quorate ([a-z][a-z-]*)|\\bquorate (${COMMAND}|VALUE))(?![\\w-])([^\`"|;&\\n]*)`,
  "g",
);
/** A flag for the command that the operator has just run, such as "add --gone n2". */
const ADDED_FLAG = /(?:\badd (?:\\?`)?|do: "again",\s+args: \[")(--[a-z][a-z-]*)/g;
/** These files have lists of commands, and add the name of the program when they print them. */
const OMITS_PROGRAM = ["src/cli/help/texts.ts", "src/cli/unattended/write_config.ts"];
const LEADING_COMMAND = new RegExp(`(?<=(?:\\[|^ +)["\`])(?:${COMMAND})(?=[ $])`, "gm");

/** Joins the parts of each string, and replaces each interpolation with VALUE and the flags in it. */
function messagesIn(source: string): string {
  return source.replaceAll(COMMENT, "")
    .replaceAll(/["`] \+\s+["`]/g, "")
    .replaceAll(ARGUMENT_LIST, (_, list: string) => `\`quorate ${list.replaceAll(/[",\s]+/g, " ").trim()}\``)
    .replaceAll(
      /\$\{[^{}]*\}/g,
      (code) =>
        code.includes("quorate ") ? code : ["VALUE", ...code.match(/(?<=[" ])--[a-z-]+/g) ?? []].join(" "),
    );
}

/** The commands that the parser would reject. If the source does not name the command, any command must have the flag. */
function wrongCommandsIn(source: string): readonly string[] {
  const text = messagesIn(withStepTexts(source));
  const commands = [...text.matchAll(COMMAND_LINE)].filter(([, quoted, bare, rest = ""]) => {
    const known = bare === "VALUE" ? ANY_FLAG : FLAGS.get(quoted ?? bare ?? "");
    const flags = rest.split(" -- ")[0]?.match(/(?<= )--?[a-z][a-z-]*/g) ?? [];
    return known === undefined || flags.some((flag) => !known.includes(flag));
  });
  const added = [...text.matchAll(ADDED_FLAG)].filter(([, flag = ""]) => !ANY_FLAG.includes(flag));
  return [...commands, ...added].map(([whole]) => whole);
}

Deno.test("a flag of another command, and an unknown command, are found in each form of message", () => {
  for (
    const source of [
      "`quorate apply ${service} --gone n2`",
      "`quorate repair`",
      'quorate("audit", name, "--gone", node)',
      '{ do: "quorate", args: ["repair"] }',
      'const args = ["rebuild", names.join(), "--gone"];',
      '"to wait for that run: quorate apply --gone"',
      '"run `quorate apply " +\n  "--gone n2`"',
      '`quorate init ${search}${isGone ? " --gone" : ""}`',
      '`${oneAtATime("quorate audit --gone HOST")}`',
      '"wal/*.wal", "`quorate apply --gone`" /** A comment. */',
      'quorate_fail "see \\`quorate apply $service --gone\\`"',
      "`quorate ${name} --lost`",
      "`if it is gone, add --lost ${node}`",
      '{ do: "again", args: ["--lost", node] }',
      'advise({ run: "quorate repair" })',
      "advise({ addFlags: `--lost ${node}` })",
    ]
  ) assert.equal(wrongCommandsIn(source).length, 1, source);
  assert.deepEqual(wrongCommandsIn("`quorate recover ${service} --gone n2 --dry-run`"), []);
});

Deno.test("no message has a command that the parser would reject", () => {
  const wrong = sourceFiles(/\.(ts|sh)$/).flatMap((file) => {
    const source = Deno.readTextFileSync(new URL(`../../../${file}`, import.meta.url));
    const printed = OMITS_PROGRAM.includes(file) ? source.replaceAll(LEADING_COMMAND, "quorate $& ") : source;
    return wrongCommandsIn(printed).map((command) => `${file}: ${command}`);
  });
  assert.deepEqual(wrong, []);
});
