/**
 * Parses files that systemd reads as `EnvironmentFile=`.
 *
 * @module
 */

/** A part of a value in double or single quotes. An open quote is plain text: the check sends only some lines of the file. */
const QUOTED = /[ \t]*(?:"((?:\\.|[^"\\])*)"|'([^']*)')/gs;
const NAME = /[ \t]*(?<name>[A-Za-z_]\w*)[ \t]*/;
/** The unquoted rest of a value. It ends before the final blanks of the line. */
const PLAIN = /[ \t]*(?<plain>(?:[ \t]*(?:\\.|[^ \t\r\n\\]))*)/;
/** `NAME="quoted" 'parts' plain rest`. Quotes count only at the beginning of a value. */
const ASSIGNMENT = new RegExp(`^${NAME.source}=(?<quoted>(?:${QUOTED.source})*)${PLAIN.source}`, "gms");

/** A backslash continues the line, or escapes the next character, which is captured. */
const PLAIN_ESCAPE = /\\(?:\n|(.))/gs;
/** An escape within double quotes, where only four characters can be escaped. */
const DOUBLE_QUOTED_ESCAPE = /\\(?:\n|(["\\`$]))/g;

/** The last assignment of a variable counts. The reader on the node is tested with the same samples. */
export function readEnvFile(text: string): Readonly<Record<string, string>> {
  const variables: Record<string, string> = {};
  for (const { groups } of text.matchAll(ASSIGNMENT)) {
    const { name = "", quoted = "", plain = "" } = groups ?? {};
    variables[name] = unquoted(quoted) + plain.replace(PLAIN_ESCAPE, "$1");
  }
  return variables;
}

const unquoted = (parts: string): string =>
  [...parts.matchAll(QUOTED)]
    .map(([, double = "", single]) => single ?? double.replace(DOUBLE_QUOTED_ESCAPE, "$1"))
    .join("");
