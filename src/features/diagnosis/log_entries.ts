/**
 * Makes one short line of a log entry that has several lines, or that prints whole objects.
 *
 * @module
 */
import { OMISSION, wholeSentences } from "../../model/text/log_text.ts";
import { scrubbed } from "../../model/text/scrub.ts";
import { withoutPrefix } from "../../node/activity.ts";

export interface LogEntry {
  readonly from: "log" | "supervisor" | "kernel";
  readonly text: string;
  /** The exception that is printed below the text, and its innermost cause. */
  readonly thrown?: readonly string[];
  /** The time of the entry. Only set for the journal, because the time zone of log files is unknown. */
  readonly timeMs?: number;
  /** For a line of a file: how much older it is than the last line there. */
  readonly ageMs?: number;
  /**
   * The journal has logged the entry with error priority. A service that writes to the journal directly puts no level
   * into its text.
   */
  readonly isUrgent?: boolean;
  /** How many entries of the same form the host has left out. */
  readonly omitted?: number;
}

const EXCEPTION = /^(Caused by: )?[\w.$]+(Exception|Error)(:|$)/;
const HEADING = /\b(WARN(ING)?|ERROR|FATAL|SEVERE)\b/;

/**
 * Attaches Java exceptions to their entries. Java prints an entry's exception, and each of its causes, on separate
 * lines.
 */
export function withExceptions(lines: readonly LogEntry[]): readonly LogEntry[] {
  const entries: LogEntry[] = [];
  for (const line of lines) {
    const last = entries.at(-1);
    if (last === undefined || !continues(last, line)) {
      entries.push(line);
      continue;
    }
    const outermost = last.thrown?.slice(0, 1) ?? [];
    entries[entries.length - 1] = { ...last, thrown: [...outermost, line.text.replace(/^Caused by: /, "")] };
  }
  return entries;
}

function continues(entry: LogEntry, line: LogEntry): boolean {
  if (entry.from !== "log" || line.from !== "log" || !EXCEPTION.test(line.text)) return false;
  if (line.text.startsWith("Caused by: ")) return entry.thrown !== undefined;
  return entry.thrown === undefined && HEADING.test(entry.text);
}

/** A line up to this length is quoted unchanged. */
const SHORT = 240;
/** Sentences are left out only beyond this length. */
const LONGEST = 500;

/** A field of a printed object, as in `Request(id=7, user=ann)`, whose value has this form. */
const field = (value: string, name = "\\w+"): RegExp =>
  new RegExp(`(?<=[({]|, )${name}=(?:${value})(?:, |(?=[)}]))`, "g");

/**
 * The details that are removed from a long line, in order: numbers and defaults, then ids, then nested objects. Names
 * and words stay.
 */
const DETAILS: readonly RegExp[] = [
  field(String.raw`-?\d+|true|false|null|''|\[\]|Optional\w*\.empty|[\w.$/[]+@[\da-f]+\]?|`),
  field(String.raw`\(hidden\)|[^,()[\]{}]*`, String.raw`\w+Id`),
  field(String.raw`\[?\w*[([{][^()[\]{}]*[)\]}]\]?`),
];

/** One line without control characters and secrets. */
export function condensed(text: string): string {
  let line = scrubbed(text).replaceAll(/[\s\p{Cc}\p{Bidi_Control}]+/gu, " ").trim();
  for (const detail of DETAILS) {
    for (let before = ""; line.length > SHORT && line !== before;) {
      before = line;
      line = line.replaceAll(detail, "").replaceAll(/, (?=[)}])/g, "");
    }
  }
  const shown = line.replaceAll(/(?<=\w)\(\)/g, (empty) => text.includes(empty) ? empty : "(…)");
  return wholeSentences(shown, LONGEST);
}

/** An exception and its cause, without the names of their packages. */
const thrownText = (thrown: readonly string[]): string =>
  thrown.map((one) => one.replaceAll(/\b(?:[a-z]\w*\.)+(?=[\w$]+(?:Exception|Error)\b)/g, ""))
    .reduce((outer, inner) => outer.includes(inner) ? outer : `${outer}: ${inner}`);

/** Removes the thread and class names from a Java log line, to leave room for its message. */
export const withoutWriter = (line: string): string =>
  line.replace(/^\[\S+\] ([A-Z]{4,5}) +[\w.$]+ - /, "$1 ").replace(/^[\da-f]{12} +-?\d+ /, "");

/** A field of a JSON entry that names a file or an address, such as `"data-dir":"/srv/db"`. */
const PLACE_FIELD = /"((?:[\w-]+-)?(?:dir|file|path|urls?|addr|address))":\[?"((?!\/\d)[^"]+)"/g;

/** Appends the file or address from the fields of a JSON log entry, because its message may not name them. */
function withPlaces(message: string, entry: string): string {
  if (!entry.startsWith("{")) return message;
  const places = [...entry.matchAll(PLACE_FIELD)].filter(([, , value = ""]) => !message.includes(value));
  if (places.length === 0) return message;
  return `${message} (${places.map(([, name, value]) => `${name} ${value}`).join(", ")})`;
}

export function lineOf({ text, thrown }: LogEntry): string {
  const heading = condensed(withPlaces(withoutWriter(withoutPrefix(text).replaceAll('\\"', '"')), text));
  if (thrown === undefined) return heading;
  const exception = condensed(thrownText(thrown));
  // The exception has the cause, so a long line does without the objects in its heading.
  const at = exception.length + heading.length > SHORT ? heading.search(PRINTED_OBJECT) : -1;
  return `${exception} (${at < 0 ? heading : `${heading.slice(0, at)} ${OMISSION}`})`;
}

const PRINTED_OBJECT = / [A-Z]\w+\(\w+=/;

/** What the variants of one error have in common: its innermost exception, or else its words before the first printed object. */
export function gistOf({ text, thrown }: LogEntry): string {
  if (thrown !== undefined) return thrownText(thrown.slice(-1));
  const line = withoutWriter(withoutPrefix(text));
  const at = line.search(PRINTED_OBJECT);
  return at < 0 ? line : line.slice(0, at).replaceAll(/(?<= )[A-Z]{4,}\b/g, "");
}
