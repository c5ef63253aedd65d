/**
 * Helpers for tests that play seeds.
 *
 * @module
 */
import assert from "node:assert/strict";
import { runSeed } from "../seed.ts";
import type { PlayedSchedule, SimulatedService } from "../../src/sim/scenario.ts";
import { isSubject, type Subject, subjects } from "./subject.ts";
import { reportFigures } from "../figures.ts";

type Played = Pick<PlayedSchedule, "violation" | "trace">;
type Play<T, S = Subject> = (subject: S, seed: number) => Promise<T>;

export const upTo = (count: number, first = 1): readonly number[] =>
  Array.from({ length: count }, (_, i) => first + i);

/** Seeds that differ in each search. */
export const freshSeeds = (count: number): readonly number[] => upTo(count, runSeed());

/** Plays these seeds, and throws if one violates an invariant. The results have no traces. */
export async function allHold<T extends Played, S extends SimulatedService>(
  play: Play<T, S>,
  subject: S,
  seeds: readonly number[],
) {
  const all: T[] = [];
  for (const seed of seeds) {
    const played = await play(subject, seed);
    assert.equal(played.violation, undefined, `seed ${seed}\n${played.trace.slice(-50).join("\n")}`);
    all.push({ ...played, trace: [] });
  }
  return all;
}

export const sum = <K extends string>(all: readonly Record<K, number>[], key: K): number =>
  all.reduce((total, one) => total + one[key], 0);

/** The command line `SERVICE FIRST LAST` of a schedule. It prints the violations, and the totals of these counts. */
export async function playRange<K extends string>(play: Play<Played & Record<K, number>>, ...counts: K[]) {
  const [name = "", first = "1", last = first] = Deno.args;
  if (!isSubject(name)) throw new RangeError(`Name one of ${Object.keys(subjects).join(", ")}`);
  const subject = subjects[name]();
  const all = [];
  for (let seed = Number(first); seed <= Number(last); seed++) {
    const played = await play(subject, seed);
    const { violation } = played;
    if (first === last) console.log(played.trace.join("\n"));
    if (violation) console.log(`seed ${seed}: ${violation.invariant}: ${violation.story}`);
    all.push({ ...played, trace: [] });
  }
  const violations = all.filter(({ violation }) => violation).length;
  for (const key of counts) console.log(`${key}: ${sum(all, key)}`);
  console.log(`violations: ${violations}`);
  reportFigures({ seeds: all.length });
  Deno.exit(violations === 0 ? 0 : 1);
}
