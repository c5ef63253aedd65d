/**
 * The facts about failed or slow members that their logs do not show.
 *
 * @module
 */
import { bottleneckOf, type Diagnosis } from "../model/problems/diagnosis.ts";

const MOST_STATES = 2;

/** One sentence for each state. `faulty` lists the nodes that have the problem, and is empty if all do. */
export function memberStates(diagnoses: readonly Diagnosis[], faulty: readonly string[]): readonly string[] {
  const own = diagnoses.filter(({ node }) => faulty.length === 0 || faulty.includes(node));
  return [...Map.groupBy(own, stateOf)].flatMap(([state, same]) =>
    state === undefined ? [] : `On ${same.map(({ node }) => node).join(", ")}, ${state}.`
  ).slice(0, MOST_STATES);
}

function stateOf(diagnosis: Diagnosis): string | undefined {
  const { changedSinceExit, state } = diagnosis.lead ?? {};
  if (changedSinceExit !== undefined) {
    return `${changedSinceExit} has changed since the service failed, so the cause may be gone`;
  }
  const slow = bottleneckOf(diagnosis);
  return state ?? (slow && `over ${diagnosis.rates?.seconds} s, ${slow.evidence}`);
}
