/**
 * Converts between Go's durations, such as `1m30s`, and nanoseconds.
 *
 * @module
 */

/** The nanoseconds of each unit, the largest first. */
const UNITS = new Map([
  ["h", 3_600_000_000_000n],
  ["m", 60_000_000_000n],
  ["s", 1_000_000_000n],
  ["ms", 1_000_000n],
  ["us", 1_000n],
  ["µs", 1_000n],
  ["ns", 1n],
]);

const PART = /(?=\.?\d)(\d*)(?:\.(\d*))?(h|ms|m|s|us|µs|ns)/g;

/** Undefined if the text is not a duration with units. */
export function nanoseconds(text: string): bigint | undefined {
  if (text === "" || text.replace(PART, "") !== "") return undefined;
  return [...text.matchAll(PART)].reduce(
    (sum, [, whole = "", fraction = "", unit = ""]) =>
      sum + BigInt(whole + fraction) * (UNITS.get(unit) ?? 0n) / 10n ** BigInt(fraction.length),
    0n,
  );
}

/** The duration in the largest unit that divides it. */
export function durationText(duration: bigint): string {
  if (duration === 0n) return "0s";
  const [unit, size] = [...UNITS].find(([, size]) => duration % size === 0n) ?? ["ns", 1n];
  return `${duration / size}${unit}`;
}
