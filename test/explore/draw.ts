/**
 * Draws scenarios from a seed. Each is the one of several random candidates that covers the most new pairs of values, as in AETG
 * (Cohen and others, 1997). The same seed and the same tables give the same scenarios.
 *
 * @module
 */
import { Random } from "../../src/sim/random.ts";
import { conditions } from "./conditions.ts";
import { copyMistakes } from "./copy_mistakes.ts";
import { machineLife } from "./machine_life.ts";
import {
  cloneableSetUp,
  conflictIn,
  eventsOf,
  faultsBeforeAdoption,
  lineOf,
  nameOf,
  ROLES,
  serviceOf,
  wordsOf,
} from "./scenario.ts";
import { services } from "./services.ts";
import type { Scenario, Table } from "./types.ts";
import { viewFaults } from "./view_faults.ts";

const CANDIDATES = 40;
const MOST_STEPS = 9;
const MOST_OVERLAP_STEPS = 6;

/** What the choice among the candidates must not decide: it would always prefer more values. */
interface Size {
  readonly hasCondition: boolean;
  readonly events: number;
  readonly spare: boolean;
}

/** An endless sequence of different scenarios of these services. A third of each service's adopt after a fault. */
export function draw(seed: number, among = Object.keys(services)): IteratorObject<Scenario> {
  return adoptingLate(drawValues(seed, among));
}

/** It uses no random number, so a seed keeps its other values. If a scenario begins with no fault, a later one takes its turn. */
function adoptingLate(scenarios: IteratorObject<Scenario>): IteratorObject<Scenario> {
  const credits = new Map<string, number>();
  return scenarios.map((scenario) => {
    const credit = (credits.get(scenario.service) ?? 1) + 1;
    const isLate = credit >= 3 && faultsBeforeAdoption(scenario) > 0;
    credits.set(scenario.service, isLate ? credit - 3 : credit);
    return isLate ? { ...scenario, adopt: "after" } : scenario;
  });
}

function* drawValues(seed: number, among: readonly string[]): Generator<Scenario, never> {
  const random = new Random(seed);
  const covered = new Set<string>();
  const drawn = new Set<string>();
  const counts = new Map(among.map((name) => [name, 0]));
  for (;;) {
    // The service that is furthest behind its share comes next, so every range of numbers has all of them.
    const due = ([name, count]: readonly [string, number]) => (count + 0.5) / serviceOf(name).share;
    const [service, count] = [...counts].reduce((a, b) => due(b) < due(a) ? b : a);
    counts.set(service, count + 1);
    const size = {
      hasCondition: random.percent(70),
      events: random.weighted([[8, 1], [7, 2], [5, 3]]) ?? 1,
      spare: random.percent(30),
    };
    let best: { readonly scenario: Scenario; readonly gain: number } | undefined;
    for (let left = CANDIDATES; left > 0 || best === undefined;) {
      const scenario = candidate(random, service, size);
      if (conflictIn(scenario) !== undefined || drawn.has(lineOf(scenario))) continue;
      const gain = pairsOf(scenario).filter((pair) => !covered.has(pair)).length;
      if (gain > (best?.gain ?? -1)) best = { scenario, gain };
      left--;
    }
    pairsOf(best.scenario).forEach((pair) => covered.add(pair));
    drawn.add(lineOf(best.scenario));
    yield best.scenario;
  }
}

/** The events after which Quorate usually has steps to run. */
const CAUSE_STEPS = [
  ...[
    "stop",
    "wipe",
    "crash-loop",
    "add-member",
    "remove-member",
    "replace-member",
    "change-setting",
    "upgrade",
  ],
  ...["fatal-setting", "restart", "rebuild", "defrag", "backup", "reboot-request"],
];

/** Those scenarios of `draw` whose last two events can overlap, each with a point at which they do. */
export function drawOverlapping(seed: number, among = Object.keys(services)): IteratorObject<Scenario> {
  // With a generator of its own, the sequence of `draw` stays the same.
  const random = new Random(seed);
  const overlapping = drawValues(seed, among).filter(({ events }) =>
    CAUSE_STEPS.includes(nameOf(events.at(-2) ?? ""))
  )
    .map((scenario): Scenario => {
      const steps = scenario.events.at(-2)?.startsWith("stop@") ? 1 : MOST_OVERLAP_STEPS;
      return { ...scenario, overlap: random.percent(50) ? "wait" : random.int(1, steps) };
    })
    .filter((scenario) => conflictIn(scenario) === undefined);
  return adoptingLate(overlapping);
}

/** The scenarios of `draw`, each with faults of the view. In half of them, nothing else happens to the cluster. */
export function drawBlinded(seed: number, among = Object.keys(services)): IteratorObject<Scenario> {
  const random = new Random(seed);
  return drawValues(seed, among).map((scenario): Scenario => {
    const blind = Array.from(
      { length: random.int(1, 2) },
      () => `${random.pick(Object.keys(viewFaults))}${random.percent(30) ? `@${random.pick(ROLES)}` : ""}`,
    );
    return { ...scenario, ...random.percent(50) && { condition: "none", events: [] }, blind };
  }).filter((scenario) => conflictIn(scenario) === undefined);
}

/** Gives each scenario a bystander and one of the operator's mistakes with copies. A clone also simplifies the set-up. */
export function withBystanders(seed: number, scenarios: IteratorObject<Scenario>): IteratorObject<Scenario> {
  const random = new Random(seed);
  return scenarios.map((scenario): Scenario => {
    const beside: Scenario = {
      ...scenario,
      bystander: "unrelated",
      ...random.percent(50) && { manager: "shared" },
    };
    const events = scenario.events.toSpliced(
      random.int(0, scenario.events.length),
      0,
      choose(random, copyMistakes),
    );
    const mistaken = { ...beside, events };
    const { adopt: _, ...adopted } = mistaken;
    const cloned: Scenario = { ...adopted, bystander: "clone", setUp: cloneableSetUp(scenario) };
    const candidates = random.percent(60) ? [cloned, mistaken] : [mistaken];
    return candidates.find((one) => conflictIn(one) === undefined) ?? beside;
  });
}

/** `draw` leaves out the life of a machine and the mistakes with copies, so that a seed that has found a fault keeps its scenarios. */
export const drawnEventsOf = (service: string): Table =>
  Object.fromEntries(
    Object.entries(eventsOf(service)).filter(([name]) => !(name in machineLife || name in copyMistakes)),
  );

/** Each value, and each pair of values. A role counts only with its own event or condition. */
export function pairsOf(scenario: Scenario): readonly string[] {
  const words = wordsOf(scenario).filter((word) => !word.startsWith("step="));
  const values = [...new Set(words.map((word) => word.replace(/@.*/, "")))].sort();
  const pairs = values.flatMap((a, at) => values.slice(at + 1).map((b) => `${a} ${b}`));
  return [...words, ...pairs].map((pair) => `${scenario.service} ${pair}`);
}

function choose(random: Random, table: Table): string {
  const name = random.pick(Object.keys(table));
  return name === undefined ? "none" : table[name]?.aimed ? `${name}@${random.pick(ROLES)}` : name;
}

function candidate(random: Random, service: string, size: Size): Scenario {
  const dimensions = Object.entries(serviceOf(service).dimensions);
  const events = Array.from({ length: size.events }, () => choose(random, drawnEventsOf(service)));
  return {
    service,
    setUp: Object.fromEntries(dimensions.map(([name, values]) => [name, random.pick(values) ?? ""])),
    condition: size.hasCondition ? choose(random, conditions) : "none",
    events,
    mode: random.percent(50) ? "timer" : "watch",
    spare: size.spare,
    operator: random.percent(50) ? "late" : "prompt",
    ...events.some((name) => name.startsWith("killed-")) && { step: random.int(1, MOST_STEPS) },
  };
}
