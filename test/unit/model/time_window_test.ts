import assert from "node:assert/strict";
import {
  hasKnownZone,
  inTimeWindow,
  nextOpeningMs,
  WINDOW,
  windowLengthMs,
  windowText,
} from "../../../src/model/policy/time_window.ts";

const HALF_HOUR_MS = 1_800_000;

/** The periods in which the window is open during the eight days from this date, in UTC. */
function periods(window: string, date: string): readonly string[] {
  const text = (ms: number): string => new Date(ms).toISOString().slice(5, 16).replace("T", " ");
  const edges = Array.from({ length: 8 * 48 }, (_, i) => Date.parse(date) + i * HALF_HOUR_MS)
    .filter((ms) => inTimeWindow(window, ms) !== inTimeWindow(window, ms - 1));
  return edges.flatMap((ms, i) => i % 2 === 0 ? `${text(ms)} to ${text(edges[i + 1] ?? 0).slice(6)}` : []);
}

Deno.test("a window whose start is skipped by daylight saving time opens when the clocks change", () => {
  const opening = (window: string): number => nextOpeningMs(window, Date.parse("2027-03-27T00:00Z"));
  assert.equal(opening("Sun 02:15-04:00 Europe/Berlin"), Date.parse("2027-03-28T01:00Z"));
  assert.equal(opening("Sun 02:15-02:45 Europe/Berlin"), Date.parse("2027-04-04T00:15Z"));
});

Deno.test("a window over midnight belongs to the weekday on which it opens", () => {
  // 5 January 2026 is a Monday.
  assert.deepEqual(periods("Sat 22:00-02:00", "2026-01-05"), ["01-10 22:00 to 02:00"]);
  assert.deepEqual(periods("Sun 22:00-00:00", "2026-01-06"), ["01-11 22:00 to 00:00"]);
  assert.deepEqual(periods("tue, Thu 00:00-24:00", "2026-01-05"), [
    "01-06 00:00 to 00:00",
    "01-08 00:00 to 00:00",
  ]);
  assert.deepEqual(periods("Sat-Mon 02:00-05:00", "2026-01-06").map((one) => one.slice(3, 5)), [
    "10",
    "11",
    "12",
  ]);
});

Deno.test("the weekday and the times are those of the time zone", () => {
  assert.deepEqual(periods("Sat 02:00-05:00 Asia/Kolkata", "2026-01-05"), ["01-09 20:30 to 23:30"]);
  assert.deepEqual(periods("Fri 23:00-01:00 America/Los_Angeles", "2026-01-05"), ["01-10 07:00 to 09:00"]);
});

Deno.test("a window follows the local clocks when daylight saving time begins and ends", () => {
  const window = "Sun 02:00-05:00 Europe/Berlin";
  assert.deepEqual(periods(window, "2026-03-22"), ["03-22 01:00 to 04:00", "03-29 01:00 to 03:00"]);
  assert.deepEqual(periods(window, "2026-10-25"), ["10-25 00:00 to 04:00", "11-01 01:00 to 04:00"]);
  assert.deepEqual(periods("Sat 23:00-04:00 Europe/Berlin", "2026-03-23"), ["03-28 22:00 to 02:00"]);
  assert.deepEqual(periods("Sun 02:00-03:00 Europe/Berlin", "2026-03-23"), []);
});

Deno.test("a window without weekdays and zone is daily, in UTC", () => {
  assert.deepEqual(
    periods("02:00-05:00", "2026-03-25").map((one) => one.slice(6)),
    Array(8).fill("02:00 to 05:00"),
  );
  assert.deepEqual(["02:00-05:00", "02:00-05:00 Asia/Tokyo"].map(windowText), [
    "02:00-05:00 UTC",
    "02:00-05:00 Asia/Tokyo",
  ]);
});

Deno.test("empty windows, abbreviations and unknown time zones are rejected", () => {
  for (const window of ["Sat", "Sat 02:00-02:00", "24:00-02:00", "02:00-05:00 EST", "Sat, 02:00-05:00"]) {
    assert.doesNotMatch(window, WINDOW);
  }
  assert.deepEqual(["Europe/Berlim", "Europe/Berlin"].map((zone) => hasKnownZone(`02:00-05:00 ${zone}`)), [
    false,
    true,
  ]);
});

Deno.test("a window is read the same with a dash, blanks, whole weekdays, and hours of one digit", () => {
  const spellings = {
    "Sat 02:00-05:00": ["Sat 02:00–05:00", "Sat 2:00-5:00", "Sat 02:00 - 05:00", "Saturday 02:00-05:00"],
    "Fri-Mon 22:00-00:30 Etc/GMT-1": ["friday – Monday 22:00—0:30 Etc/GMT-1"],
    "09:00-10:00": ["9:00-10:00"],
  };
  const meaningOf = (window: string) => [
    periods(window, "2026-03-25"),
    nextOpeningMs(window, Date.parse("2026-03-25")),
    windowLengthMs(window),
  ];
  for (const [usual, others] of Object.entries(spellings)) {
    for (const other of others) assert.deepEqual(meaningOf(other), meaningOf(usual), other);
  }
  for (const empty of ["2:00-02:00", "02:00 - 2:00", "00:30-0:30"]) assert.doesNotMatch(empty, WINDOW);
});
