/**
 * The sentences with which each alert and the status page begin. They follow "SERVICE: ".
 *
 * @module
 */
import type { ServiceState, VoterFault, VoterFaults } from "../model/problems/service_state.ts";
import { failures } from "./format.ts";

const FAULTS: readonly (readonly [VoterFault, one: string, several: string])[] = [
  ["down", "is down", "are down"],
  ["unreachable", "cannot be reached", "cannot be reached"],
  ["unhealthy", "is unhealthy", "are unhealthy"],
  ["maintenance", "is in maintenance", "are in maintenance"],
];

/**
 * Describes the state, such as "serving, with 2 of 3 voters healthy: n3 is down. It tolerates no failure." `state` is
 * undefined for a service that was not checked.
 */
export function serviceStateText(state: ServiceState | undefined): string {
  if (state === undefined) return "state unknown, because Quorate has not checked the members.";
  const { availability, quorum: { healthy, voters, margin }, faults } = state;
  const count = `with ${healthy} of ${voters} voters healthy`;
  const who = faultsText(faults);
  switch (availability) {
    case "serving":
      return `serving, ${count}${who}. It tolerates ${failures(Math.max(margin, 0))}.`;
    case "refusesWrites":
      return `refuses writes, ${count}${who}. It tolerates ${failures(Math.max(margin, 0))}.`;
    case "notServing":
      return voters === 0 ? "not serving." : `not serving, because the quorum is lost${who}.`;
    case "notCreated":
      return "no cluster yet.";
    case "unknown":
      return `state unknown${who}. Quorate cannot confirm that clients get service.`;
  }
}

/** Lists the faults, such as ": n1 and n2 are down; n3 is unhealthy". Empty if there are none. */
function faultsText(faults: VoterFaults): string {
  const clauses = FAULTS.flatMap(([fault, one, several]) => {
    const nodes = Object.keys(faults).filter((node) => faults[node] === fault).sort();
    const last = nodes.pop();
    if (last === undefined) return [];
    return nodes.length === 0 ? `${last} ${one}` : `${nodes.join(", ")} and ${last} ${several}`;
  });
  return clauses.length === 0 ? "" : `: ${clauses.join("; ")}`;
}

/** Services with the same state share one entry: "a, b: serving, …". */
export const statesText = (states: readonly { readonly service: string; readonly state: string }[]): string =>
  [...Map.groupBy(states, ({ state }) => state)]
    .map(([state, same]) => `${same.map(({ service }) => service).join(", ")}: ${state}`).join(" ");
