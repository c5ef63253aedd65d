/**
 * How etcd reads the values of its flags. Each type maps all spellings of one value to the same text.
 *
 * @module
 */

/** Go's flags read integers with underscores, `0x` for hexadecimal, and a leading zero for octal. */
export function integerOf(text: string): bigint | undefined {
  const [, sign, digits] = /^([+-]?)(\d+|0x[\da-f]+|0o[0-7]+|0b[01]+)$/i.exec(text.replaceAll("_", "")) ?? [];
  if (digits === undefined) return undefined;
  return BigInt(digits.replace(/^0(?=[0-7]+$)/, "0o")) * (sign === "-" ? -1n : 1n);
}

/** The nanoseconds of each unit of a duration, the largest first. */
export const DURATION_UNITS: ReadonlyMap<string, bigint> = new Map([
  ["h", 3_600_000_000_000n],
  ["m", 60_000_000_000n],
  ["s", 1_000_000_000n],
  ["ms", 1_000_000n],
  ["us", 1_000n],
  ["µs", 1_000n],
  ["ns", 1n],
]);

const DURATION_PART = /(?=\.?\d)(\d*)(?:\.(\d*))?(h|ms|m|s|us|µs|ns)/g;

/** Reads one of Go's durations, such as `1m30s`. Undefined if the text is not a duration with units. */
export function nanoseconds(text: string): bigint | undefined {
  if (text === "" || text.replace(DURATION_PART, "") !== "") return undefined;
  return [...text.matchAll(DURATION_PART)].reduce(
    (sum, [, whole = "", fraction = "", unit = ""]) =>
      sum + BigInt(whole + fraction) * (DURATION_UNITS.get(unit) ?? 0n) / 10n ** BigInt(fraction.length),
    0n,
  );
}

export const integer = (text: string): string => String(integerOf(text) ?? text);

/** A switch that is off by default, as `strconv.ParseBool` reads it. The default equals a switch that is not set. */
export const boolean = (text: string): string =>
  /^(0|f|false)$/i.test(text) ? "" : text.replace(/^(1|t|true)$/i, "true");

/** The same for a switch that is on by default. */
export const onByDefault = (text: string): string =>
  /^(1|t|true)$/i.test(text) ? "" : text.replace(/^(0|f|false)$/i, "false");

/** A config file has a number of nanoseconds. */
export const duration = (text: string): string => String(nanoseconds(text) ?? text);

export const urls = (text: string): string =>
  [...new Set(text.split(",").map((url) => url.trim().replace(/\/$/, "")))].sort().join();

export const DEFAULT_QUOTA = String(2 * 1024 ** 3);

/** 0 stands for the default, and each negative number turns the quota off. */
export function quota(text: string): string {
  const bytes = integerOf(text);
  if (bytes === undefined || bytes > 0n) return integer(text);
  return bytes === 0n ? DEFAULT_QUOTA : "-1";
}

/** A decimal number counts hours, or revisions (`parseCompactionRetention`). */
export const retention = (text: string): string => duration(/^\d+$/.test(text) ? `${text}h` : text);
