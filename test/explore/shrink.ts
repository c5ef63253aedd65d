/**
 * Shrinks a scenario that fails to the fewest values with which it still fails.
 *
 * @module
 */
import { conflictIn, lineOf, simplest } from "./scenario.ts";
import type { Scenario } from "./types.ts";

/** Each try takes a run on real hosts, so the boldest come first. */
function simpler(s: Scenario): readonly Scenario[] {
  const plain = simplest(s.service), { mode, spare, operator, setUp } = plain;
  const { overlap: _, ...inTurn } = s, { adopt: __, ...adopted } = s;
  return [
    inTurn,
    ...(s.blind ?? []).map((_, at, all) => ({ ...s, blind: all.toSpliced(at, 1) })),
    adopted,
    { ...s, setUp },
    { ...s, mode, spare, operator },
    { ...s, condition: "none" },
    ...s.events.map((_, at) => ({ ...s, events: s.events.toSpliced(at, 1) })),
    ...Object.entries(setUp).map(([name, value]) => ({ ...s, setUp: { ...s.setUp, [name]: value } })),
    { ...s, mode },
    { ...s, spare },
    { ...s, operator },
    { ...s, step: 1 },
  ];
}

/** Returns a scenario that `fails`, and from which no single value can be removed. No scenario is tried twice. */
export async function shrink(failing: Scenario, fails: (s: Scenario) => Promise<boolean>): Promise<Scenario> {
  const tried = new Set([lineOf(failing)]);
  for (let best = failing;;) {
    const next = simpler(best).find((s) => conflictIn(s) === undefined && !tried.has(lineOf(s)));
    if (next === undefined) return best;
    tried.add(lineOf(next));
    if (await fails(next)) best = next;
  }
}
