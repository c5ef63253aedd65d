/**
 * Sums up the results of many schedules.
 *
 * @module
 */
import type { PlayedSchedule } from "./scenario.ts";

/** How often each thing was counted. */
type Counts = Readonly<Record<string, number>>;

export interface Tally {
  readonly schedules: number;
  readonly changes: number;
  readonly writes: number;
  /** The number of faults of each kind. */
  readonly faults: Counts;
  /** How many runs ended with each outcome. */
  readonly ends: Counts;
  /** Rules that ended runs. */
  readonly rules: Counts;
  /** How the last run of each schedule ended. */
  readonly outcomes: Counts;
}

export const noTally: Tally = {
  schedules: 0,
  changes: 0,
  writes: 0,
  faults: {},
  ends: {},
  rules: {},
  outcomes: {},
};

const sum = (one: Counts, other: Counts): Counts => {
  const all: Record<string, number> = { ...one };
  for (const [key, count] of Object.entries(other)) all[key] = (all[key] ?? 0) + count;
  return all;
};

/** The sum of two tallies. */
export const together = (one: Tally, other: Tally): Tally => ({
  schedules: one.schedules + other.schedules,
  changes: one.changes + other.changes,
  writes: one.writes + other.writes,
  faults: sum(one.faults, other.faults),
  ends: sum(one.ends, other.ends),
  rules: sum(one.rules, other.rules),
  outcomes: sum(one.outcomes, other.outcomes),
});

/** The tally of one schedule. */
export const tallyOf = ({ changes, writes, faults, ends, rules, outcome }: PlayedSchedule): Tally => ({
  schedules: 1,
  changes,
  writes,
  faults,
  ends,
  rules,
  outcomes: { [outcome]: 1 },
});

/** The tally as rows of a table. A heading is a row without a count. */
export function rowsOf(tally: Tally): readonly { readonly count?: number; readonly what: string }[] {
  const part = (what: string, counts: Counts) => {
    const rows = Object.entries(counts).sort((one, other) =>
      other[1] - one[1] || (one[0] < other[0] ? -1 : 1)
    );
    return rows.length === 0 ? [] : [{ what }, ...rows.map(([what, count]) => ({ count, what }))];
  };
  return [
    { count: tally.schedules, what: "schedules" },
    { count: tally.changes, what: "changes completed" },
    { count: tally.writes, what: "acknowledged writes" },
    ...part("what went wrong", tally.faults),
    ...part("how runs ended", tally.ends),
    ...part("rules that ended them", tally.rules),
    ...part("how the last run of each schedule ended, after the faults", tally.outcomes),
  ];
}
