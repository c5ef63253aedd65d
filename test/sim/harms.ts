/** States which events of a schedule may still need an operator when the faults have ended, and for which harm. */
import type { Schedule } from "../../src/sim/scenario.ts";
import { type Harm, needlessAmong } from "../harms.ts";

/** By the start of the event's name. Every other event needs nobody. */
const HARMS_OF_EVENTS: Readonly<Record<string, readonly Harm[]>> = {
  "a member silently loses writes": ["divergence"],
  "a host accepts no connections": ["network"],
  "a host has damaged data": ["ownData", "unknownState"],
  "a host has damaged data, and no error proves that": ["failedChange", "quorum", "serviceLimit"],
  "a host loses data that no latch records": ["wrongDisk"],
  // Two voters cannot be restarted without a pause, and a static ensemble needs three.
  "the config has fewer than three members": ["quorum", "serviceLimit"],
  "the config is edited": ["wrongConfig"],
  "the config asks for a version": ["serviceLimit"],
  "another hand: installs another version": ["serviceLimit"],
  "another service runs on the hosts": ["foreignData"],
};

/** The calls for an operator that no event of the schedule justifies. */
export function needlessCalls({ seed, faults, calls = [] }: Schedule): readonly string[] {
  const hasHappened = (event: string): boolean => Object.keys(faults).some((name) => name.startsWith(event));
  const expected = Object.entries(HARMS_OF_EVENTS).flatMap(([event, harms]) =>
    hasHappened(event) ? harms : []
  );
  return needlessAmong(calls, expected).map(({ rule, evidence }) => `seed ${seed}: ${rule}: ${evidence}`);
}
