/**
 * Finds a position in an author's file: from a stack trace, from an error of the runtime, or by searching the text.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { Malformed, NoSteps } from "../../playbook/dsl/malformed.ts";
import type { Spot } from "./source.ts";

/** The URL scheme of authors' files. */
export const SCHEME = "quorate:";

/** The file of a module's URL or of a stack frame; undefined unless it is an author's file. */
export const fileOf = (url: string): string | undefined =>
  url.startsWith(`${SCHEME}///`) ? fileURLToPath(url.replace(SCHEME, "file:")) : undefined;

/** The first place in an author's file that a stack or a message names. */
export function stackSpot(error: unknown): { readonly path: string; readonly spot: Spot } | undefined {
  if (!(error instanceof Error)) return undefined;
  // A linking error has its position only in the message: "… at quorate:///etc/playbook.ts:1:10".
  for (const [, url = "", line, column] of `${error.stack}`.matchAll(/(quorate:\/\/\/\S*?):(\d+):(\d+)/g)) {
    const path = fileOf(url);
    if (path !== undefined) return { path, spot: { line: Number(line), column: Number(column) } };
  }
  return undefined;
}

/** What was thrown, in one line. */
export function textOfError(error: unknown): string {
  if (!(error instanceof Error)) return `${String(error)} was thrown`;
  const description = error.message.split("\n", 1)[0]?.replace(/ at quorate:\/\/\/\S+:\d+:\d+$/, "") ?? "";
  const missingExport = /^The requested module '([^']*)' does not provide an export named '([^']*)'$/.exec(
    description,
  );
  if (missingExport !== null) {
    const [, module = "", name = ""] = missingExport;
    const type = /^[A-Z]/.test(name) ? `: if it is a type, write import type { ${name} }` : "";
    return `${module.replace(/^quorate:running\//, "")} exports no ${name}${type}`;
  }
  return error.name === "Error" || error instanceof Malformed || error instanceof NoSteps
    ? description
    : `${error.name}: ${description}`;
}

/** A text with its comments blanked, so that searches do not match them. */
const withoutComments = (text: string): string =>
  text.replaceAll(
    /("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`)|\/\*[\s\S]*?\*\/|\/\/[^\n]*/g,
    (whole, quoted) => quoted ?? whole.replaceAll(/[^\n]/g, " "),
  );

/** A text with its comments and strings blanked. Of a template, only the expressions remain. */
export function withoutText(text: string): string {
  const blank = (part: string): string => " ".repeat(part.length);
  return withoutComments(text).replaceAll(
    /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`/g,
    (quoted) =>
      quoted.startsWith("`")
        ? quoted.replaceAll(/(\$\{[^}]*)|\\?[^]/g, (part, code) => code ?? blank(part))
        : blank(quoted),
  );
}

/** The position of the first match: of the pattern's first group if it has one, and otherwise of the whole match. */
export function spotOf(text: string, pattern: RegExp): Spot & { readonly endColumn: number } | undefined {
  const found = pattern.exec(withoutComments(text));
  if (found === null) return undefined;
  const marked = found[1] ?? found[0];
  return spotAt(text, found.index + found[0].indexOf(marked), marked.length);
}

export function spotAt(text: string, offset: number, length: number): Spot & { readonly endColumn: number } {
  const before = text.slice(0, offset).split("\n");
  const column = (before.at(-1)?.length ?? 0) + 1;
  return { line: before.length, column, endColumn: column + length };
}

/** A regular expression that matches this text. */
export const literal = (text: string): string => text.replaceAll(/[.*+?^${}()|[\]\\]/g, "\\$&");

/** Where a file imports something. */
export const spotOfImport = (text: string, specifier: string) =>
  spotOf(text, new RegExp(`\\b(?:from|import)\\s*\\(?\\s*(["'\`]${literal(specifier)}["'\`])`));

/** Where a key is written, at a line or later. */
export function spotOfKey(text: string, key: string, fromLine: number) {
  const lines = text.split("\n");
  const found = spotOf(
    lines.map((line, i) => i + 1 < fromLine ? "" : line).join("\n"),
    new RegExp(`(?<![\\w$-])(["']?${literal(key)}["']?)\\s*[:(]`),
  );
  return found;
}
