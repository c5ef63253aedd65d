/**
 * The scope of a run. The default run tests the main path of each feature, `deno task test --release` adds the release
 * gate, and `--long` every version and variation.
 *
 * @module
 */
import { needing, type Test, testNeeding } from "../needs.ts";

export const long = Deno.args.includes("--long");
export const release = long || Deno.args.includes("--release");

/** A test that only `--long` runs. */
export const furtherTest: Test = testNeeding("--long", () => long);

/** A test of the release gate: for a fault that did harm. `--long` runs it too. */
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
