/**
 * Draws a life from a seed, and writes it as the arguments that repeat it.
 *
 * @module
 */
import { Random } from "../../../src/sim/random.ts";
import { simplest } from "../scenario.ts";
import { subjectOf } from "./subjects.ts";
import type { Candidate, Given, Life, SetUp } from "./types.ts";

/** The chance of each candidate, in percent. A life takes minutes, so it has as many settings as may still work together. */
const CHANCE = { limit: 30, high: 55, low: 35 } as const;
const LATE_PERCENT = 35;

/** What the command line fixes. The seed draws the rest. */
export interface Wishes {
  readonly setUp?: SetUp;
  /** The only settings, each as `NAME`, `NAME@WAY` or `NAME@WAY@late`. */
  readonly settings?: readonly string[];
  /** Whether a candidate has not run yet. Such a candidate is always drawn, if it fits. */
  readonly isNew?: (candidate: Candidate) => boolean;
}

export const nameOf = ({ values }: Candidate): string => Object.keys(values)[0] ?? "";

/** The ways in which the candidate can be given on this set-up. It does not fit the set-up if there is none. */
export function waysOf(service: string, setUp: SetUp, { ways, needs = {} }: Candidate): readonly string[] {
  if (Object.entries(needs).some(([name, values]) => !values.includes(setUp[name] ?? ""))) return [];
  return Object.entries(subjectOf(service).ways(setUp))
    .filter(([name, { isOnlyByName }]) => ways?.includes(name) ?? !isOnlyByName).map(([name]) => name);
}

/** Throws RangeError if a wish names something that does not exist. */
export function drawLife(
  service: string,
  seed: number,
  events: readonly string[],
  wishes: Wishes = {},
): Life {
  const { dimensions, candidates } = subjectOf(service);
  const random = new Random(seed);
  const drawn = Object.entries(dimensions).map(([name, values]) => [name, random.pick(values)]);
  const setUp: SetUp = { ...simplest(service).setUp, ...Object.fromEntries(drawn), ...wishes.setUp };
  const fitting = candidates.filter((candidate) => waysOf(service, setUp, candidate).length > 0);
  const give = (candidate: Candidate): Given => ({
    candidate,
    way: random.pick(waysOf(service, setUp, candidate)) ?? "",
    isLate: candidate.when === undefined ? random.percent(LATE_PERCENT) : candidate.when === "late",
  });

  function named(word: string): Given {
    const [name, way, late] = word.split("@");
    const candidate = fitting.find((one) => idOf(one, fitting) === name);
    if (candidate === undefined) throw new RangeError(`This set-up of ${service} has no candidate "${name}"`);
    if (way === undefined) return give(candidate);
    const ways = waysOf(service, setUp, candidate);
    if (!ways.includes(way)) {
      throw new RangeError(`${name} cannot be given as "${way}". Use: ${ways.join(", ")}`);
    }
    return { candidate, way, isLate: late === "late" };
  }

  const given = wishes.settings?.map(named) ?? compatible(fitting, random, wishes.isNew).map(give);
  return { service, seed, setUp, given, events };
}

/** The name of a candidate on the command line. Further candidates with the same first setting are numbered: `NAME:2`. */
function idOf(candidate: Candidate, fitting: readonly Candidate[]): string {
  const earlier = fitting.filter((one) => nameOf(one) === nameOf(candidate)).indexOf(candidate);
  return earlier === 0 ? nameOf(candidate) : `${nameOf(candidate)}:${earlier + 1}`;
}

/** Draws candidates that share no setting, of which at most one is a limit. */
function compatible(
  fitting: readonly Candidate[],
  random: Random,
  isNew: Wishes["isNew"],
): readonly Candidate[] {
  const namesOf = ({ values }: Candidate) => Object.keys(values);
  const isUntried = (candidate: Candidate) => isNew?.(candidate) ?? false;
  const inTurn = fitting.filter((candidate) => random.percent(CHANCE[candidate.risk]) || isUntried(candidate))
    .map((candidate) => ({ candidate, turn: random.int(1, 1_000) - (isUntried(candidate) ? 1_000 : 0) }))
    .toSorted((first, second) => first.turn - second.turn);
  const chosen: Candidate[] = [];
  for (const { candidate } of inTurn) {
    const clashes = (other: Candidate) =>
      namesOf(other).some((name) => name in candidate.values) ||
      other.risk === "limit" && candidate.risk === "limit";
    if (!chosen.some(clashes)) chosen.push(candidate);
  }
  return fitting.filter((candidate) => chosen.includes(candidate));
}

/** The arguments of main.ts that play this life again, whatever has run meanwhile. */
export function argumentsOf({ service, seed, setUp, given, events }: Life): readonly string[] {
  const fitting = subjectOf(service).candidates.filter((one) => waysOf(service, setUp, one).length > 0);
  const words = given.map(({ candidate, way, isLate }) =>
    `${idOf(candidate, fitting)}@${way}${isLate ? "@late" : ""}`
  );
  const dimensions = Object.entries(setUp).map(([name, value]) => `${name}=${value}`);
  return [service, `--seed=${seed}`, `--set-up=${dimensions}`, `--events=${events}`, `--settings=${words}`];
}
