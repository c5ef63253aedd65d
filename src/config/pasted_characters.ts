/**
 * Detects text that was pasted from word processors, web pages or templates. YAML accepts most of it as ordinary text.
 *
 * @module
 */

/** Characters that look like a space or like nothing. */
const INVISIBLE = /[\u00a0\u00ad\u1680\u2000-\u200f\u2028\u2029\u202f\u205f\u2060\u3000\ufeff]/;
/** Variables of a shell, and templates of Ansible, Helm and others. */
const VARIABLE = /^\$\w|\$\{|\{\{/;
const CURLY = /(?:^|\s)[\u2018-\u201f\u00ab]/;

/** A lookahead that rejects curly quotes and variables in a value that is used verbatim, such as a login name or a path. */
export const AS_WRITTEN = String.raw`(?![\u2018-\u201f\u00ab]|\$\w|.*(?:\$\{|\{\{))`;

/** A hint for an invalid value that looks pasted. */
export function pastedHint(written: string): string | undefined {
  const invisible = INVISIBLE.exec(written);
  if (invisible !== null) {
    return `it contains an invisible character (${codeOf(invisible[0])}): type it again`;
  }
  if (CURLY.test(written)) {
    return "YAML reads curly quotes as part of the value: use straight quotes, or none";
  }
  return VARIABLE.test(written) ? "variables are not expanded: write the value itself" : undefined;
}

/** The first invisible character that is neither in quotes nor in a comment. */
export function firstInvisible(text: string): { readonly at: number; readonly code: string } | undefined {
  const found = INVISIBLE.exec(text.replaceAll(QUOTED_OR_COMMENT, (part) => " ".repeat(part.length)));
  return found === null ? undefined : { at: found.index, code: codeOf(found[0]) };
}
const QUOTED_OR_COMMENT = /(?<=^|[\s[{,])(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\n]|'')*'|#.*)/gm;

const codeOf = (character: string): string =>
  `U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, "0")}`;
