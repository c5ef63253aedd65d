/**
 * Commands as the text that a shell reads.
 *
 * @module
 */
import type { Arg, Command, Late, Text } from "./command.ts";
import { SECRET_REFERENCE } from "./secret.ts";

/** A word that needs no quotes, such as `--name=n1`. */
const PLAIN_WORD = /^[A-Za-z0-9_./:=@%+,-]+$/;

/** How a late value is written: as its quoted value when a step runs, as a shell expression in a runbook. */
export type LateText = (late: Late) => string;

/**
 * Quotes one word for a POSIX shell. Plain words stay unquoted, so that a plan reads like what one would type. The word may
 * come from a node, which must not be able to ask for a secret. So anything that looks like a reference to a secret is split
 * with empty quotes.
 */
export const quote = (word: string): string =>
  quoteScript(word).replaceAll(SECRET_REFERENCE, (start) => `${start}''`);

/** The same for a rendered command that another shell will run. Its secrets are sent with it; see `quorate_export_secrets`. */
export const quoteScript = (script: string): string =>
  PLAIN_WORD.test(script) ? script : `'${script.replaceAll("'", `'\\''`)}'`;

/**
 * Removes comments and indentation from shell text that is sent with every check. No quoted text in it may have lines that begin
 * with `#` or a tab.
 */
export const terse = (shell: string): string => shell.replace(/^\s*#.*\n/gm, "").replace(/^\t+/gm, "");

/** Renders a command. `late` returns text that is already fit for a shell (quoted, or `"$(…)"`). */
export function renderCommand(command: Command, late: LateText): string {
  return command.sh.reduce((rendered, part, index) => {
    const arg = command.args[index - 1];
    return rendered + (index === 0 || arg === undefined ? "" : renderArg(arg, late)) + part;
  }, "");
}

function renderArg(arg: Arg, late: LateText): string {
  if (typeof arg === "string") return quote(arg);
  if (typeof arg === "number") return String(arg);
  if ("late" in arg) return late(arg);
  if ("sh" in arg) return renderCommand(arg, late);
  if ("plain" in arg) return renderText(arg, late);
  return arg.map((word) => renderArg(word, late)).join(" ");
}

function renderText({ plain, with: pieces }: Text, late: LateText): string {
  const isConstant = pieces.every((piece) => typeof piece !== "object") &&
    !plain.some((part) => part.includes(SECRET_REFERENCE));
  if (isConstant) return quote(String.raw({ raw: plain }, ...pieces));
  // Adjacent pieces make one word: 'a='"$(…)"'b'
  const raw = plain.map((part) => part === "" ? "" : quoteScript(part));
  return String.raw({ raw }, ...pieces.map((piece) => piece === undefined ? "" : renderArg(piece, late)));
}
