/** States which events of a schedule may still need an operator when the faults have ended, and for which harm. */
import type { PlayedSchedule } from "../../src/sim/scenario.ts";
import { type Harm, needlessAmong } from "../harms.ts";

/** The harms by the prefix of the event's name. No other event may need an operator. */
const HARMS_OF_EVENTS: Readonly<Record<string, readonly Harm[]>> = {
  "a member silently loses writes": ["divergence"],
  "a host accepts no connections": ["network"],
  "a host has damaged data": ["ownData", "unknownState"],
  "a host has damaged data, and no error proves that": ["failedChange", "quorum", "serviceLimit"],
  "a member fails before its first latch": ["wrongDisk", "unknownState", "ownData"],
  // The operator may use the id of a server that still has its data.
  "another hand: adds": ["identity"],
  // During a step, that looks like the step's own effect (S13). Nothing fences the removed member.
  "another hand: member remove": ["hold", "foreignData"],
  "a host is reinstalled before its peers have a latch": ["wrongDisk"],
  // After many failed starts, the next try may be later than the end of the schedule.
  "a host could never start its service": ["failedChange"],
  // Two voters cannot be restarted without a pause, and a static ensemble needs three.
  "the config has fewer than three members": ["quorum", "serviceLimit"],
  "the config is edited": ["wrongConfig"],
  "the config asks for a version": ["serviceLimit"],
  "another hand: installs": ["serviceLimit"],
  "another service runs on the hosts": ["foreignData", "wrongConfig", "quorum"],
};

/** A static ensemble changes its list, or gives a new id, only with restarts. Beside a dead server, those may stop the service. */
const HARMS_IF_STATIC: Readonly<Record<string, readonly Harm[]>> = {
  "the config is edited": ["quorum"],
  "a host is reinstalled": ["wrongDisk"],
  // Without a latch, an empty host looks like a reinstalled one, so it needs a new id.
  "a member fails before its first latch": ["quorum"],
};

/** The calls for an operator that no event of the schedule justifies. */
export function needlessCalls(
  { seed, faults, calls = [] }: PlayedSchedule,
  isStatic = false,
): readonly string[] {
  const hasHappened = (event: string): boolean => Object.keys(faults).some((name) => name.startsWith(event));
  const stated = [...Object.entries(HARMS_OF_EVENTS), ...isStatic ? Object.entries(HARMS_IF_STATIC) : []];
  const expected = stated.flatMap(([event, harms]) => hasHappened(event) ? harms : []);
  return needlessAmong(calls, expected).map(({ rule, evidence }) => `seed ${seed}: ${rule}: ${evidence}`);
}
