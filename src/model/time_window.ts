/**
 * A recurring window of time, such as `02:00-05:00` or `Sat,Sun 02:00-05:00 Europe/Berlin`.
 *
 * @module
 */

/** The weekdays, in the order of `Date.prototype.getUTCDay`. */
const DAYS = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];
const DAY = "(?:[Mm]on|[Tt]ue|[Ww]ed|[Tt]hu|[Ff]ri|[Ss]at|[Ss]un)";
const RANGE = `${DAY}(?:-${DAY})?`;
const TIME = "(?:[01][0-9]|2[0-3]):[0-5][0-9]";
/** Matches a time zone. Abbreviations are not allowed: `EST` would ignore daylight saving time, and `IST` is ambiguous. */
const ZONE = "UTC|[A-Za-z]+(?:/[A-Za-z0-9_+-]+)+";

/** The groups are the weekdays, the start, the end and the time zone. */
export const WINDOW: RegExp = new RegExp(
  `^(?:(${RANGE}(?:, ?${RANGE})*) +)?(${TIME})-(?!\\2)(${TIME}|24:00)(?: +(${ZONE}))?$`,
);

/**
 * Whether `nowMs` is inside the window, in the window's time zone (by default UTC). A window may span midnight, and
 * then belongs to the weekday on which it opens. Without a window, any time is right.
 */
export function inTimeWindow(window: string | undefined, nowMs: number): boolean {
  if (window === undefined) return true;
  const [, days, from = "", to = "", zone] = WINDOW.exec(window) ?? [];
  const { day, time } = localTime(nowMs, zone);
  const opensOn = (one: number): boolean => days === undefined || includesDay(days, one);
  if (from < to) return from <= time && time < to && opensOn(day);
  const yesterday = (day + 6) % 7;
  return (from <= time && opensOn(day)) || (time < to && opensOn(yesterday));
}

/** Daylight saving time moves an opening by up to an hour. */
const SHIFTS_MINUTES = [-60, -30, 0, 30, 60];

/** When the window opens next, in milliseconds since 1970. That is `nowMs` while it is open. */
export function nextOpeningMs(window: string, nowMs: number): number {
  if (inTimeWindow(window, nowMs)) return nowMs;
  const [, , from = "", , zone] = WINDOW.exec(window) ?? [];
  const todayMinutes = Math.floor(nowMs / 60_000) - minutesIn(localTime(nowMs, zone).time) + minutesIn(from);
  for (let day = 0;; day++) {
    const openingMs = SHIFTS_MINUTES.map((shift) => (todayMinutes + day * DAY_MINUTES + shift) * 60_000)
      .find((ms) => ms > nowMs && inTimeWindow(window, ms));
    if (openingMs !== undefined) return openingMs;
  }
}

/** Formats a window with its time zone, and adds "UTC" if it names none. */
export const windowText = (window: string): string => WINDOW.exec(window)?.[4] ? window : `${window} UTC`;

/** For how long the window stays open, in milliseconds. A window of whole days may stay open longer. */
export function windowLengthMs(window: string): number {
  const [from = 0, to = 0] = WINDOW.exec(window)?.slice(2, 4).map(minutesIn) ?? [];
  return (to > from ? to - from : to + DAY_MINUTES - from) * 60_000;
}

/**
 * The window's time zone and its offset as `date +%z` prints it, according to the runtime's time zone data. Undefined
 * for UTC.
 */
export function zoneOffset(
  window: string,
  nowMs: number,
): { readonly zone: string; readonly offset: string } | undefined {
  const zone = WINDOW.exec(window)?.[4];
  if (zone === undefined || zone === "UTC") return undefined;
  const local = localTime(nowMs, zone);
  const utc = localTime(nowMs);
  // How many days the local date is ahead of UTC: -1, 0 or 1, even across the end of the week.
  const daysAhead = (local.day - utc.day + 8) % 7 - 1;
  const minutes = daysAhead * DAY_MINUTES + minutesIn(local.time) - minutesIn(utc.time);
  const digits = Math.floor(Math.abs(minutes) / 60) * 100 + Math.abs(minutes) % 60;
  return { zone, offset: `${minutes < 0 ? "-" : "+"}${`${digits}`.padStart(4, "0")}` };
}

const DAY_MINUTES = 1440;
const minutesIn = (time: string): number => Number(time.slice(0, 2)) * 60 + Number(time.slice(3));

/** False if the window names a time zone that the runtime does not know. */
export function hasKnownZone(window: string): boolean {
  try {
    localTime(0, WINDOW.exec(window)?.[4]);
    return true;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}

const dayOf = (name: string): number => DAYS.findIndex((one) => one.toLowerCase() === name.toLowerCase());

/** Whether a list of weekdays and ranges includes `day`. A range may span the end of the week, as `Fri-Mon` does. */
const includesDay = (days: string, day: number): boolean =>
  days.split(/, ?/).some((range) => {
    const [first = 0, last = first] = range.split("-").map(dayOf);
    return (day - first + 7) % 7 <= (last - first + 7) % 7;
  });

/** A cache of formatters by time zone. Each formatter holds native memory, so `watch` must not create one in every pass. */
const formats = new Map<string, Intl.DateTimeFormat>();

function localTime(ms: number, timeZone = "UTC"): { readonly day: number; readonly time: string } {
  const date = new Date(ms);
  if (timeZone === "UTC") return { day: date.getUTCDay(), time: date.toISOString().slice(11, 16) };
  const format = formats.get(timeZone) ?? new Intl.DateTimeFormat("en-US", {
    timeZone,
    weekday: "short",
    hour: "2-digit",
    minute: "2-digit",
    hourCycle: "h23",
  });
  formats.set(timeZone, format);
  const parts = new Map(format.formatToParts(date).map(({ type, value }) => [type, value]));
  return { day: dayOf(parts.get("weekday") ?? ""), time: `${parts.get("hour")}:${parts.get("minute")}` };
}
