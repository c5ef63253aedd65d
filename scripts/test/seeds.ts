/**
 * The seeds in the command lines of jobs.
 *
 * @module
 */
import { randomInt } from "node:crypto";
import { FIXED_SEED } from "../../test/seed.ts";
import type { Job } from "./jobs.ts";

/** In a job's line, these stand for the first seed, and for the first and last of a range. */
export const SEED = "{seed+0}";
export const seeds = (count: number): string => `${SEED} {seed+${count - 1}}`;

/** The first seed of a search. Every seed that follows from it is below 2^31. */
export const freshSeed = (): number => randomInt(1, 2_000_000_000);

/** In a job's line, this stands for one of these words: the first with the fixed seed, and the next with each further seed. */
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
