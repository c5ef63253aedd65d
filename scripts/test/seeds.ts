/**
 * The seeds in the command lines of jobs.
 *
 * @module
 */
import { randomInt } from "node:crypto";
import { FIXED_SEED } from "../../test/seed.ts";
import type { Job } from "./jobs.ts";

/**
 * The placeholder for the first seed in a job's command line. Other placeholders stand for the ends of a
 * range of seeds.
 */
export const SEED = "{seed+0}";
export const seeds = (count: number): string => `${SEED} {seed+${count - 1}}`;

/** The first seed of a search. Every seed that follows from it is below 2^31. */
export const freshSeed = (): number => randomInt(1, 2_000_000_000);

/**
 * A placeholder in a job's command line that stands for one of these words. The fixed seed selects the first
 * word, and each further seed selects the next.
 */
export const inTurn = (words: string): string => `{${words.replaceAll(" ", "|")}}`;

export const withSeed = (job: Job, seed: number): Job => ({
  ...job,
  seed,
  args: job.args.map((arg) => filled(arg, seed)),
});

function filled(arg: string, seed: number): string {
  const [, offset] = /^{seed\+(\d+)}$/.exec(arg) ?? [];
  if (offset !== undefined) return `${seed + Number(offset)}`;
  const words = /^{(.+)}$/.exec(arg)?.[1]?.split("|") ?? [arg];
  return words[Math.abs(seed - FIXED_SEED) % words.length] ?? arg;
}
