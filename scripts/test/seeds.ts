/**
 * The seeds in the command lines of jobs.
 *
 * @module
 */
import { randomInt } from "node:crypto";
import type { Job } from "./jobs.ts";

/** In a job's line, these stand for the first seed, and for the first and last of a range. */
export const SEED = "{seed+0}";
export const seeds = (count: number): string => `${SEED} {seed+${count - 1}}`;

/** The first seed of a search. Every seed that follows from it is below 2^31. */
export const freshSeed = (): number => randomInt(1, 2_000_000_000);

export const withSeed = (job: Job, first: number): Job => ({
  ...job,
  seed: first,
  args: job.args.map((arg) => arg.replace(/^{seed\+(\d+)}$/, (_, offset) => `${first + Number(offset)}`)),
});
