/**
 * Shrinks a scenario that fails to the fewest values with which it still fails.
 *
 * @module
 */
import { conflictIn, lineOf, simplest } from "./scenario.ts";
import type { Scenario } from "./types.ts";

/** Each try takes a run on real hosts, so the boldest come first. */
function simpler(scenario: Scenario): readonly Scenario[] {
  const plain = simplest(scenario.service);
  const { mode, spare, operator, setUp } = plain;
  const { overlap: _, ...inTurn } = scenario;
  const { adopt: __, ...adopted } = scenario;
  const { manager: _manager, ...unshared } = scenario;
  const { bystander: _bystander, ...alone } = unshared;
  return [
    alone,
    unshared,
    inTurn,
    ...(scenario.blind ?? []).map((_, at, all) => ({ ...scenario, blind: all.toSpliced(at, 1) })),
    adopted,
    { ...scenario, setUp },
    { ...scenario, mode, spare, operator },
    { ...scenario, condition: "none" },
    ...scenario.events.map((_, at) => ({ ...scenario, events: scenario.events.toSpliced(at, 1) })),
    ...Object.entries(setUp).map(([name, value]) => ({
      ...scenario,
      setUp: { ...scenario.setUp, [name]: value },
    })),
    { ...scenario, mode },
    { ...scenario, spare },
    { ...scenario, operator },
    { ...scenario, step: 1 },
  ];
}

/** Returns a scenario that `fails`, and from which no single value can be removed. No scenario is tried twice. */
export async function shrink(
  failing: Scenario,
  fails: (scenario: Scenario) => Promise<boolean>,
): Promise<Scenario> {
  const tried = new Set([lineOf(failing)]);
  for (let best = failing;;) {
    const next = simpler(best).find((s) => conflictIn(s) === undefined && !tried.has(lineOf(s)));
    if (next === undefined) return best;
    tried.add(lineOf(next));
    if (await fails(next)) best = next;
  }
}
