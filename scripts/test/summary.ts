/**
 * The last screen of a test run.
 *
 * @module
 */
import type { Ended } from "./run.ts";

const MOST_LISTED = 8;

export interface Summary {
  readonly text: string;
  readonly hasPassed: boolean;
}

/**
 * With `isStrict`, a skipped test counts as failed. `longerFiles` is the number of files that the default run
 * leaves out.
 */
export function summaryOf(ends: readonly Ended[], isStrict: boolean, longerFiles = 0): Summary {
  const sum = (of: (end: Ended) => number): number => ends.reduce((all, end) => all + of(end), 0);
  const needs = ends.flatMap((end) => end.skipped);
  const lines: string[] = [];
  const longer = sum((end) => end.longer);
  if (longer + longerFiles > 0) {
    lines.push(
      `${longer} further tests and ${longerFiles} whole files belong to --release or --long.`,
      "`deno test -A FILE -- --long` runs all of one file.",
    );
  }
  if (needs.length > 0) {
    lines.push("Skipped (a whole file counts as one):");
    for (const [need, { length }] of Map.groupBy(needs.toSorted(), (need) => need)) {
      lines.push(`${String(length).padStart(5)} ${length === 1 ? "needs" : "need"} ${need}`);
    }
    lines.push(
      "They run as root on a Debian 12 that can start containers. This command then installs what they need.",
    );
    if (isStrict) {
      lines.push("They count as failed with CI=true, --release or --long, and after a failed installation.");
    }
  }
  const failures = ends.filter((end) => end.failed > 0);
  if (failures.length > 0) lines.push("Failed; these commands repeat it:");
  lines.push(...failures.slice(0, MOST_LISTED).map((end) => `  ${end.repeat}`));
  if (failures.length > MOST_LISTED) lines.push(`  and ${failures.length - MOST_LISTED} more, see above`);

  const failed = sum((end) => end.failed) + (isStrict ? needs.length : 0);
  const skipped = needs.length > 0 && !isStrict ? `, ${needs.length} skipped` : "";
  const passed = sum((end) => end.passed);
  const isEmpty = ends.length > 0 && passed + failed === 0;
  if (isEmpty) lines.push("No test has run.");
  lines.push(`${passed} passed, ${failed} failed${skipped}`);
  return { text: lines.join("\n"), hasPassed: failed === 0 && !isEmpty };
}
