/**
 * Each manager counts a member's downtime from its own checks, so it may miss a return that another manager has seen. The manager
 * that sees a return notes it on the healthy members' nodes, and a count that began before such a note starts again. A note can
 * only delay a replacement, so it needs no lock.
 *
 * @module
 */
import { memberOn, type Memory, type Observation, voters } from "../model/observation.ts";
import { paused } from "../rules/s23_paused.ts";
import type { ServiceRun } from "./outside.ts";

/** Notes the returns in `seen`, and drops the counts that another manager's note makes obsolete. No command runs unless one was down. */
export async function shareReturns(
  { target, outside }: ServiceRun,
  seen: Observation,
  memory: Memory,
): Promise<Memory> {
  const { returns, clock } = outside, counts = Object.entries(memory.down ?? {});
  if (returns === undefined || counts.length === 0) return memory;
  const hosts = voters(seen).flatMap(({ health, node }) =>
    health === "healthy" && node !== undefined && seen.nodes[node]?.reached ? [node] : []
  );
  const obsolete = await Promise.all(counts.map(async ([node, { seenMs, sinceMs = seenMs }]) => {
    const member = memberOn(seen, node);
    if (member?.health === "healthy") {
      if (paused(target) === undefined) await Promise.all(hosts.map((on) => returns.write(on, node)));
      return false;
    }
    const ages = member === undefined ? [] : await Promise.all(hosts.map((on) => returns.ageMs(on, node)));
    return ages.some((ageMs) => ageMs !== undefined && clock.wall() - ageMs > sinceMs);
  }));
  return obsolete.includes(true)
    ? { ...memory, down: Object.fromEntries(counts.filter((_, at) => !obsolete[at])) }
    : memory;
}
