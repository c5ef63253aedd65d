/**
 * The result of a benchmark: rows of measurements, each with the measurements of a compared program from the same run, and
 * with its budget.
 *
 * @module
 */

export interface Row {
  readonly what: string;
  readonly unit: "ms" | "MB";
  readonly ours: readonly number[];
  /** The program that Quorate is compared with, and its measurements. */
  readonly peer?: { readonly name: string; readonly values: readonly number[] };
  /** The limit for the median: an absolute value, a multiple of the compared program's median, or an addition to it. */
  readonly budget?: { readonly most: number } | { readonly times: number } | { readonly plus: number };
}

/** The median. For an even count, it is the mean of the two middle values. NaN if there are no values. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (index: number) => sorted[index] ?? NaN;
  const half = Math.floor(sorted.length / 2);
  return sorted.length % 2 === 1 ? at(half) : (at(half - 1) + at(half)) / 2;
}

/** Whether the median is within its budget. Undefined if the row has no budget. */
export function within({ ours, peer, budget }: Row): boolean | undefined {
  if (budget === undefined) return undefined;
  const mine = median(ours);
  const theirs = median(peer?.values ?? []);
  if ("most" in budget) return mine <= budget.most;
  return "times" in budget ? mine <= budget.times * theirs : mine <= theirs + budget.plus;
}

/** The rows as a plain-text table. */
export function table(rows: readonly Row[]): string {
  const head = ["what", "unit", "n", "median", "min–max", "peer", "its median", "ratio", "budget", ""];
  const lines = [head, ...rows.map(cells)];
  const widths = head.map((_, i) => Math.max(...lines.map((line) => line[i]?.length ?? 0)));
  const left = new Set([0, 1, 5, 8, 9]);
  return lines.map((line) =>
    line.map((cell, i) => left.has(i) ? cell.padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0)).join(
      "  ",
    )
      .trimEnd()
  ).join("\n");
}

function cells(row: Row): readonly string[] {
  const { what, unit, ours, peer } = row;
  const ok = within(row);
  return [
    what,
    unit,
    `${ours.length}`,
    number(median(ours)),
    `${number(Math.min(...ours))}–${number(Math.max(...ours))}`,
    peer?.name ?? "",
    peer === undefined ? "" : number(median(peer.values)),
    peer === undefined ? "" : (median(ours) / median(peer.values)).toFixed(3),
    budgetText(row),
    verdictText(ok),
  ];
}

function budgetText({ budget, unit }: Row): string {
  if (budget === undefined) return "";
  if ("most" in budget) return `≤ ${budget.most} ${unit}`;
  return "times" in budget ? `≤ ${+budget.times.toFixed(3)} × peer` : `≤ peer + ${budget.plus} ${unit}`;
}

const number = (value: number): string => value.toFixed(value < 10 ? 1 : 0);

export const mean = (values: readonly number[]): number =>
  values.reduce((sum, value) => sum + value, 0) / values.length;

export const seconds = (ms: number): string => `${(ms / 1000).toFixed(ms < 1_000 ? 2 : 1)} s`;

/** The mean and the range of times in milliseconds. */
export const spread = (ms: readonly number[]): string =>
  `${seconds(mean(ms))} (${seconds(Math.min(...ms)).slice(0, -2)}–${seconds(Math.max(...ms)).slice(0, -2)})`;

/** A table for docs/performance.md. */
export function markdown(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = head.map((title, i) => Math.max(title.length, ...rows.map((row) => row[i]?.length ?? 0)));
  return [head, widths.map((width) => "-".repeat(width)), ...rows]
    .map((row) => `| ${widths.map((width, i) => (row[i] ?? "").padEnd(width)).join(" | ")} |`).join("\n");
}

export const verdict = (isMet: boolean): string => isMet ? "met" : "MISSED";

function verdictText(isWithin: boolean | undefined): string {
  if (isWithin === undefined) return "";
  return isWithin ? "within" : "OVER";
}
