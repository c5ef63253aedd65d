/**
 * The scope of a run. The default run tests each feature once, and `deno task test --long` adds every version and variation. A
 * test that is left out is reported as ignored, and the runner lists it.
 *
 * @module
 */

export const long = Deno.args.includes("--long");

type Test = (name: string, play: (t: Deno.TestContext) => void | Promise<void>) => void;

/** A test that only `--long` runs. */
export const furtherTest: Test = long ? Deno.test : Deno.test.ignore;

/** A step that only `--long` runs. */
export async function furtherStep(t: Deno.TestContext, name: string, fn: () => Promise<void>): Promise<void> {
  await t.step({ name, fn, ignore: !long });
}

/** Pairs each value with the function that registers its test. Only `--long` runs the tests of the `further` values. */
export const variants = <T>(usual: readonly T[], further: readonly T[]): readonly (readonly [T, Test])[] => [
  ...usual.map((value) => [value, Deno.test] as const),
  ...further.map((value) => [value, furtherTest] as const),
];

/** The inputs of one test. For a test of each value, use {@linkcode variants}. */
export const scope = <T>(usual: readonly T[], further: readonly T[]): readonly T[] =>
  long ? [...usual, ...further] : usual;
