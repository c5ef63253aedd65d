/**
 * The seed of all random values in tests. It is fixed, so that the result of a test depends only on the
 * source. A search for new failures sets another seed.
 *
 * @module
 */
export const SEED_VARIABLE = "TEST_SEED";
export const FIXED_SEED = 10_001;

export const runSeed = (): number => Number(Deno.env.get(SEED_VARIABLE) ?? FIXED_SEED);
