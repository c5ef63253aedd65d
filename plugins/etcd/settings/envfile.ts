/**
 * Parses files that systemd reads as `EnvironmentFile=`.
 *
 * @module
 */

/** A part of a value in double or single quotes. An open quote is plain text: the check sends only some lines of the file. */
const QUOTED = /[ \t]*(?:"((?:\\.|[^"\\])*)"|'([^']*)')/gs;
/** Quotes count only at the beginning of a value. Its plain rest ends before the final blanks of the line. */
const ASSIGNMENT = new RegExp(
  String
    .raw`^[ \t]*(?<name>[A-Za-z_]\w*)[ \t]*=(?<quoted>(?:${QUOTED.source})*)[ \t]*(?<plain>(?:[ \t]*(?:\\.|[^ \t\r\n\\]))*)`,
  "gms",
);

/** The last assignment of a variable counts. The reader on the node is tested with the same samples. */
export function readEnvFile(text: string): Readonly<Record<string, string>> {
  const variables: Record<string, string> = {};
  for (const { groups } of text.matchAll(ASSIGNMENT)) {
    const { name = "", quoted = "", plain = "" } = groups ?? {};
    variables[name] = unquoted(quoted) + plain.replace(/\\(?:\n|(.))/gs, "$1");
  }
  return variables;
}

const unquoted = (parts: string): string =>
  [...parts.matchAll(QUOTED)]
    .map(([, double = "", single]) => single ?? double.replace(/\\(?:\n|(["\\`$]))/g, "$1"))
    .join("");
