/**
 * The seed of everything that a test draws. It is fixed, so that a commit passes or fails for its source. The search sets another.
 *
 * @module
 */
export const SEED_VARIABLE = "TEST_SEED";
export const FIXED_SEED = 10_001;

export const runSeed = (): number => Number(Deno.env.get(SEED_VARIABLE) ?? FIXED_SEED);
