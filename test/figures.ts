/**
 * Counts that a test reports for the record of `deno task test --long`, such as its acknowledged writes.
 *
 * @module
 */

/** Each name is a plural noun, because it is printed after its count. */
export type Figures = Readonly<Record<string, number>>;

/**
 * The environment variable in which the test runner passes a file name. Each report is appended to that file
 * as one line of JSON.
 */
export const FIGURES_FILE = "QUORATE_TEST_FIGURES";

/** Adds these counts to those of the running test. Does nothing outside the runner. */
export function reportFigures(figures: Figures): void {
  const file = Deno.env.get(FIGURES_FILE);
  if (file !== undefined) Deno.writeTextFileSync(file, `${JSON.stringify(figures)}\n`, { append: true });
}

export function sumOf(all: readonly Figures[]): Figures {
  const sum: Record<string, number> = {};
  for (const [name, count] of all.flatMap((one) => Object.entries(one))) sum[name] = (sum[name] ?? 0) + count;
  return sum;
}
