/**
 * The scope of a run. The default run repairs each service, the release gate (`--release`) runs every feature that changes a node,
 * and `--long` runs every test.
 *
 * @module
 */
import { needing, type Test, testNeeding } from "../needs.ts";
import { FIXED_SEED, runSeed } from "../seed.ts";

/** The value of `--NAME=VALUE` among the arguments of the test file. */
export const option = (name: string): string | undefined =>
  Deno.args.find((arg) => arg.startsWith(`--${name}=`))?.slice(`--${name}=`.length);

export const long = Deno.args.includes("--long");
export const release = long || Deno.args.includes("--release");

/** A test that only `--long` runs. */
export const furtherTest: Test = testNeeding("--long", () => long);

/** A test of the release gate: for a feature that changes a node, or a fault that did harm. `--long` runs it too. */
export const releaseTest: Test = testNeeding("--release", () => release);

/** A step that only `--long` runs. */
export async function furtherStep(
  test: Deno.TestContext,
  name: string,
  fn: () => Promise<void>,
): Promise<void> {
  await test.step({ ...needing("--long", long, name), fn });
}

/** Pairs each value with the function that registers its test. Only `--long` runs the tests of the `further` values. */
export const variants = <T>(usual: readonly T[], further: readonly T[]): readonly (readonly [T, Test])[] => [
  ...usual.map((value) => [value, Deno.test] as const),
  ...further.map((value) => [value, furtherTest] as const),
];

/** The inputs of one test. For a test of each value, use {@linkcode variants}. */
export const scope = <T>(usual: readonly T[], further: readonly T[]): readonly T[] =>
  long ? [...usual, ...further] : usual;

/**
 * Selects one of several variants of a test. The fixed seed selects the first, and each further seed selects
 * the next. `--all-variants` selects all of them.
 */
export function rotating<const T>(values: readonly T[]): readonly T[] {
  if (Deno.args.includes("--all-variants")) return values;
  const turn = Math.abs(runSeed() - FIXED_SEED) % values.length;
  return values.slice(turn, turn + 1);
}

/** The entry that `--job=NAME` selects, so that the runner can start each in a process of its own. Without it, all entries. */
export function chosenJobs<T>(jobs: Readonly<Record<string, T>>): readonly (readonly [string, T])[] {
  const wanted = option("job");
  const chosen = Object.entries(jobs).filter(([name]) => name === (wanted ?? name));
  if (chosen.length === 0) throw new RangeError(`--job takes one of ${Object.keys(jobs).join(", ")}`);
  return chosen;
}
