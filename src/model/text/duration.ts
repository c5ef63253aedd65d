/**
 * Parses durations such as `5s` and `7d`, and formats them.
 *
 * @module
 */
import prettyMs from "pretty-ms";

export const DURATION = /^[0-9]{1,9}(?:ms|s|m|h|d)$/;
/** The longest that a timer can wait: 2^31 − 1 ms. Intervals that are only compared may be longer. */
export const LONGEST_MS = 2_147_483_647;
const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** "500ms", "5s", "10m", "1h" or "7d" in milliseconds; undefined for anything else. */
export const millis = (written: string): number | undefined =>
  DURATION.test(written)
    ? Number.parseInt(written, 10) * (UNITS[written.replace(/^[0-9]+/, "")] ?? NaN)
    : undefined;

/** Formats a duration as in a config, in the largest unit that divides it: 90,000 ms is "90s". */
export function durationText(ms: number): string {
  const [unit, size] = Object.entries(UNITS).findLast(([, size]) => ms >= size && ms % size === 0) ??
    ["ms", 1];
  return `${ms / size}${unit}`;
}

/** Milliseconds as "200ms", "12.3s", "2m 5s" or "1h 3m". */
export function duration(ms: number): string {
  if (!Number.isFinite(ms)) return "an unknown time";
  return prettyMs(ms, {
    unitCount: 2,
    // `lasting` must recognize each unit, or a problem would look new at each check.
    hideYearAndDays: true,
    secondsDecimalDigits: ms < 60_000 ? 1 : 0,
    // A running timer keeps its width.
    keepDecimalsOnWholeSeconds: true,
  });
}

export const A_DURATION = "a duration such as 500ms, 5s, 10m, 1h or 7d";

/**
 * Units as people and other tools write them. `M` is left out, because it may mean minutes or months. `parse-duration` 2.1
 * would give wrong hints: it reads `1M` as a minute and `1,5h` as 15 hours, and skips a part with an unknown unit.
 */
const SPELLINGS: readonly (readonly [RegExp, number])[] = [
  [/^(?:ms|msecs?|milliseconds?)$/i, 1],
  [/^(?:s|secs?|seconds?)$/i, 1000],
  [/^(?:m|[Mm]ins?|[Mm]inutes?)$/, 60_000],
  [/^(?:h|hrs?|hours?)$/i, 3_600_000],
  [/^(?:d|days?)$/i, 86_400_000],
  [/^(?:w|weeks?)$/i, 7 * 86_400_000],
  [/^(?:mo|months?)$/i, 30 * 86_400_000],
  [/^(?:y|years?)$/i, 365 * 86_400_000],
];

/**
 * A hint on how to correct an invalid duration such as `1y`, `1h30m` or `2`. Undefined if the intended value is
 * unclear.
 */
export function durationHint(written: string): string | undefined {
  if (/^\d{1,9}$/.test(written)) return `add a unit, such as ${written}s, ${written}m or ${written}h`;
  if (DURATION.test(written) || !/^(?:\d{1,9}(?:\.\d{1,3})? ?[a-z]{1,12} ?){1,4}$/i.test(written)) {
    return undefined;
  }
  const ms = [...written.matchAll(/([\d.]+) ?([a-z]+)/gi)].reduce(
    (sum, [, amount, unit = ""]) =>
      sum + Number(amount) * (SPELLINGS.find(([one]) => one.test(unit))?.[1] ?? NaN),
    0,
  );
  return Number.isNaN(ms) ? undefined : `write ${durationText(Math.round(ms))}`;
}
