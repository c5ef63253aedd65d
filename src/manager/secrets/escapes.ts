/**
 * Decodes the escapes with which tools print unusual characters: `\u00e9` in JSON, `\303\251` in coreutils and shells, and
 * `\xc3\xa9` in systemd and Python.
 *
 * @module
 */

/**
 * A text with its escapes decoded, and its quotes and backslashes removed. A shell adds those in the middle of a word,
 * as in `'caf'$'\303\251'`.
 */
interface Unescaped {
  /** One character for each byte of the UTF-8 form. */
  readonly bytes: string;
  /** For each byte: where its escape or character starts and ends in the text. */
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

export const hasNumericEscape = (text: string): boolean =>
  /\\(?:u[0-9a-f]{4}|x[0-9a-f]{2}|[0-3][0-7]{2})/i.test(text);

/** A surrogate pair, another escape, a shell's `$'`, or one character. */
const TOKEN =
  /\\ud[89ab][0-9a-f]{2}\\ud[c-f][0-9a-f]{2}|\\(?:u[0-9a-f]{4}|x[0-9a-f]{2}|[0-3][0-7]{2}|[\\nrt])|\$'|./gisu;

const CONTROLS: ReadonlyMap<string, string> = new Map([["\\n", "\n"], ["\\r", "\r"], ["\\t", "\t"]]);
/** A `$` at the end of a quoted word looks like the start of `$'`, so every `$` is left out. */
const QUOTING = /[\\'$]/g;

export function unescaped(text: string): Unescaped {
  let bytes = "";
  const starts: number[] = [];
  const ends: number[] = [];
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    for (const byte of bytesOf(token).replaceAll(QUOTING, "")) {
      bytes += byte;
      starts.push(index);
      ends.push(index + token.length);
    }
  }
  return { bytes, starts, ends };
}

function bytesOf(token: string): string {
  if (/^\\u/i.test(token)) {
    return utf8(String.fromCharCode(...token.split(/\\u/i).slice(1).map((hex) => Number.parseInt(hex, 16))));
  }
  if (/^\\x/i.test(token)) return String.fromCharCode(Number.parseInt(token.slice(2), 16));
  if (/^\\[0-3]/.test(token)) return String.fromCharCode(Number.parseInt(token.slice(1), 8));
  return CONTROLS.get(token) ?? utf8(token);
}

const encoder = new TextEncoder();
const utf8 = (text: string): string => String.fromCharCode(...encoder.encode(text));
