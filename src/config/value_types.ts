/**
 * The schemas of single values. Each message completes the line "expected: …".
 *
 * @module
 */
import * as v from "valibot";
import { A_DURATION, DURATION, durationText, LONGEST_MS, millis } from "../model/text/duration.ts";
import { hasKnownZone, mayEndInAfternoon, WINDOW } from "../model/policy/time_window.ts";
import { AS_WRITTEN } from "./pasted_characters.ts";

const CONTROL = "\\x00-\\x1f\\x7f";
const TEXT = new RegExp(`^[^${CONTROL}]+$`);
const PATH = new RegExp(`^/${AS_WRITTEN}(?!/*$)[^${CONTROL}]+$`);
const FILE = new RegExp(`^${AS_WRITTEN}(?!-)[^${CONTROL}]+$`);
export const WORD = new RegExp(`^${AS_WRITTEN}[^\\s-]\\S*$`);
/** Names are used in file names and in shell commands, so only these characters are allowed. */
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;
/** A host name, an IPv4 address, or an IPv6 address with its zone. It must not begin with `-`, like an option of a program. */
const HOST =
  /^(?:[A-Za-z0-9_][A-Za-z0-9_.-]*|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*(?:%[A-Za-z0-9_.-]+)?)$/;

export const text = (expected: string, pattern = TEXT) =>
  v.pipe(v.string(expected), v.regex(pattern, expected));
export const name = text(
  "a name of at most 63 characters (letters, digits, '.', '_' and '-') that starts with a letter or digit",
  NAME,
);
export const host = text("a host name or an address, without user and port", HOST);
export const path = text("an absolute path other than /", PATH);
export const promFile = text(
  "an absolute path that ends in .prom",
  new RegExp(`^/${AS_WRITTEN}[^${CONTROL}]*[^/${CONTROL}]\\.prom$`),
);
/** A file on the management node. The code that opens it expands `~`. */
export const file = text("a file", FILE);
/** A version must be a string, because YAML would read the number 3.10 as 3.1. */
export const versionText = text(
  'a version as text, such as "3.6" in quotes, or 3.6.17',
  /^v?[0-9]+(?:\.[0-9]+)+$/,
);
export const flag = v.boolean("true or false");

export const commandWords = v.pipe(
  v.array(text("text, in quotes where it could be read as a number"), "a list of words"),
  v.minLength(1, "a list with the absolute path of a program, followed by its arguments"),
);

/** An optional key with its description, and its default if it has one. */
export function setting<S extends v.GenericSchema, const D extends v.Default<S, never> = undefined>(
  schema: S,
  doc: string,
  fallback?: D,
) {
  const described: v.GenericSchema<v.InferInput<S>, v.InferOutput<S>> = v.pipe(schema, v.description(doc));
  return v.exactOptional(described as S, fallback as D);
}

export const integer = (min: number, max: number) => {
  const expected = max === Number.MAX_SAFE_INTEGER
    ? `a whole number, ${min} or more`
    : `a whole number from ${min} to ${max}`;
  return v.pipe(
    v.number(expected),
    v.integer(expected),
    v.minValue(min, expected),
    v.maxValue(max, expected),
  );
};
export const port = integer(1, 65535);

/**
 * Parses a duration into milliseconds. The description comes first, because the JSON Schema omits all that follows a
 * transformation.
 */
export const duration = (doc: string, minMs = 0, maxMs = LONGEST_MS) =>
  v.pipe(
    v.string(A_DURATION),
    v.regex(DURATION, A_DURATION),
    v.description(doc),
    v.transform((written) => millis(written) ?? NaN),
    v.minValue(minMs, `a duration of at least ${durationText(minMs)}`),
    v.maxValue(maxMs, `a duration of at most ${maxMs === LONGEST_MS ? "596h" : durationText(maxMs)}`),
  );

const TEN_YEARS_MS = 3650 * 86_400_000;
/** A duration that may be longer than a timer can wait, such as the age of a backup. */
export const interval = (doc: string, minMs = 0) => duration(doc, minMs, TEN_YEARS_MS);

const A_WINDOW =
  "two different times of day, with optional weekdays and time zone, such as 02:00-05:00 (UTC), " +
  "Sat,Sun 02:00-05:00 or Mon-Fri 22:00-02:00 Europe/Berlin";

const A_24_HOUR_CLOCK = "times on the 24-hour clock, such as 02:00-05:00 or 09:00-17:00";

/** What is expected in place of a text that is not a window. */
function expectedWindow(written: string): string {
  if (/\d ?[ap]\.?m\b/i.test(written)) return `${A_24_HOUR_CLOCK}, without am and pm`;
  if (/\b(?:weekend|weekday|daily|nightly)/i.test(written)) {
    return "the names of the days, such as Sat,Sun 02:00-05:00 or Mon-Fri 22:00-02:00; no names for every day";
  }
  return WINDOW.test(written.replace(/ [A-Za-z+-][^\s/]*$/, ""))
    ? "a time zone by its region, such as Europe/Berlin, or UTC; an abbreviation or an offset does not say when the clocks change"
    : A_WINDOW;
}

/** A recurring window of time. The JSON Schema cannot express the last checks, so a transformation hides them from it. */
export const timeWindow = (doc: string) =>
  v.pipe(
    v.string(A_WINDOW),
    v.regex(WINDOW, ({ input }) => expectedWindow(input)),
    v.description(doc),
    v.transform(String),
    v.check((window) => !mayEndInAfternoon(window), `${A_24_HOUR_CLOCK}; this end could be am or pm`),
    v.check(hasKnownZone, "a time zone that `timedatectl list-timezones` lists, such as Europe/Berlin"),
  );
