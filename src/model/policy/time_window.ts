/**
 * A recurring window of time, such as `02:00-05:00` or `Sat,Sun 02:00-05:00 Europe/Berlin`.
 *
 * @module
 */

/** The weekdays, in the order of `dayOfWeek % 7`. */
const DAYS = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];
const DAY = "(?:[Mm]on(?:day)?|[Tt]ue(?:sday)?|[Ww]ed(?:nesday)?|[Tt]hu(?:rsday)?|[Ff]ri(?:day)?|" +
  "[Ss]at(?:urday)?|[Ss]un(?:day)?)";
/** Word processors replace the hyphen of a range with a dash. */
const DASH = String.raw` *[-\u2010-\u2014\u2212] *`;
const RANGE = `${DAY}(?:${DASH}${DAY})?`;
/** The leading zero of an hour is optional, and is not a part of the time. */
const ZERO = "(?:0(?=[0-9]:))?";
const TIME = "(?:1?[0-9]|2[0-3]):[0-5][0-9]";
/** Matches a time zone. Abbreviations are not allowed: `EST` would ignore daylight saving time, and `IST` is ambiguous. */
const ZONE = "UTC|[A-Za-z]+(?:/[A-Za-z0-9_+-]+)+";

/** The groups are the weekdays, the start, the end and the time zone. */
export const WINDOW: RegExp = new RegExp(
  `^(?:(${RANGE}(?:, ?${RANGE})*) +)?${ZERO}(${TIME})${DASH}${ZERO}(?!\\2)(${TIME}|24:00)(?: +(${ZONE}))?$`,
);

interface WindowParts {
  readonly days: string | undefined;
  /** Times of day as `HH:MM`. */
  readonly from: string;
  readonly to: string;
  readonly zone: string | undefined;
}

function partsOf(window: string): WindowParts {
  const [, days, from = "", to = "", zone] = WINDOW.exec(window) ?? [];
  return { days, from: from.padStart(5, "0"), to: to.padStart(5, "0"), zone };
}

/** Whether the end may be meant on a 12-hour clock, as in `9:00-5:00`. With its leading zero, it is in the morning. */
export function mayEndInAfternoon(window: string): boolean {
  const { from, to } = partsOf(window);
  return to < from && from < "13:00" && to >= "01:00" && !window.includes(to);
}

/**
 * Whether `nowMs` is inside the window, in the window's time zone (by default UTC). A window may span midnight, and
 * then belongs to the weekday on which it opens. Without a window, any time is right.
 */
export function inTimeWindow(window: string | undefined, nowMs: number): boolean {
  if (window === undefined) return true;
  const { days, from, to, zone } = partsOf(window);
  const now = localTime(nowMs, zone);
  const day = now.dayOfWeek % 7;
  const time = now.toPlainTime().toString({ smallestUnit: "minute" });
  const opensOn = (one: number): boolean => days === undefined || includesDay(days, one);
  if (from < to) return from <= time && time < to && opensOn(day);
  const yesterday = (day + 6) % 7;
  return (from <= time && opensOn(day)) || (time < to && opensOn(yesterday));
}

/** When the window opens next, in milliseconds since 1970. That is `nowMs` while it is open. */
export function nextOpeningMs(window: string, nowMs: number): number {
  if (inTimeWindow(window, nowMs)) return nowMs;
  const { from, zone } = partsOf(window);
  const now = localTime(nowMs, zone);
  // Daylight saving time may repeat the start, or skip it. The change of the clocks may then open the window.
  const clockChange = now.getTimeZoneTransition("next");
  const isOpening = (ms: number): boolean => ms > nowMs && inTimeWindow(window, ms);
  for (let start = now.toPlainDate().toPlainDateTime(from);; start = start.add({ days: 1 })) {
    const startsMs = (["earlier", "later"] as const)
      .map((disambiguation) => start.toZonedDateTime(now.timeZoneId, { disambiguation }).epochMilliseconds);
    const changeMs = clockChange?.epochMilliseconds ?? Infinity;
    const openingsMs = [...startsMs, ...changeMs <= Math.max(...startsMs) ? [changeMs] : []].filter(
      isOpening,
    );
    if (openingsMs.length > 0) return Math.min(...openingsMs);
  }
}

/** Whether the window was open for `spanMs` in all between the two times. Without a window, all time counts. */
export function hasBeenOpenFor(
  window: string | undefined,
  fromMs: number,
  toMs: number,
  spanMs: number,
): boolean {
  let atMs = fromMs;
  let leftMs = spanMs;
  while (window !== undefined && leftMs > 0 && atMs + leftMs <= toMs) {
    const openMs = nextOpeningMs(window, atMs);
    // A window opens and closes at a full minute.
    const stepMs = Math.min(leftMs, 60_000 - openMs % 60_000);
    atMs = openMs + stepMs;
    leftMs -= stepMs;
  }
  return atMs + leftMs <= toMs;
}

/** Formats a window with its time zone, and adds "UTC" if it names none. */
export const windowText = (window: string): string => partsOf(window).zone ? window : `${window} UTC`;

/** For how long the window stays open, in milliseconds. A window of whole days may stay open longer. */
export function windowLengthMs(window: string): number {
  const { from, to } = partsOf(window);
  return (minutesIn(to) - minutesIn(from) + (to > from ? 0 : DAY_MINUTES)) * 60_000;
}

/**
 * The window's time zone and its offset as `date +%z` prints it, according to the runtime's time zone data. Undefined
 * for UTC.
 */
export function zoneOffset(
  window: string,
  nowMs: number,
): { readonly zone: string; readonly offset: string } | undefined {
  const { zone } = partsOf(window);
  if (zone === undefined || zone === "UTC") return undefined;
  return { zone, offset: localTime(nowMs, zone).offset.replace(":", "") };
}

const DAY_MINUTES = 1440;
const minutesIn = (time: string): number => Number(time.slice(0, 2)) * 60 + Number(time.slice(3));

/** False if the window names a time zone that the runtime does not know. */
export function hasKnownZone(window: string): boolean {
  try {
    localTime(0, partsOf(window).zone);
    return true;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}

const dayOf = (name: string): number =>
  DAYS.findIndex((one) => name.toLowerCase().startsWith(one.toLowerCase()));

/** Whether a list of weekdays and ranges includes `day`. A range may span the end of the week, as `Fri-Mon` does. */
const includesDay = (days: string, day: number): boolean =>
  days.split(/, ?/).some((range) => {
    const [first = 0, last = first] = range.split(new RegExp(DASH)).map(dayOf);
    return (day - first + 7) % 7 <= (last - first + 7) % 7;
  });

const localTime = (ms: number, zone = "UTC"): Temporal.ZonedDateTime =>
  Temporal.Instant.fromEpochMilliseconds(Math.floor(ms)).toZonedDateTimeISO(zone);
