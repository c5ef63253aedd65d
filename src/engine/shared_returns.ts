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

/**
 * `before` and `after` are the memory before and after `seen` was counted. Notes each member whose count has ended, and returns `after`
 * with the counts restarted that began before a note. No command runs unless a member was down.
 */
export async function shareReturns(
  { target, outside }: ServiceRun,
  seen: Observation,
  before: Memory,
  after: Memory,
): Promise<Memory> {
  const { returns, clock } = outside;
  const counts = Object.entries(before.down ?? {}).filter(([node]) => memberOn(seen, node) !== undefined);
  if (returns === undefined || counts.length === 0) return after;
  const hosts = voters(seen).flatMap(({ health, node }) =>
    health === "healthy" && node !== undefined && seen.nodes[node]?.reached ? [node] : []
  );
  const restarted = await Promise.all(counts.map(async ([node, { seenMs, sinceMs = seenMs }]) => {
    if (after.down?.[node] === undefined) {
      if (paused(target) === undefined) await Promise.all(hosts.map((on) => returns.write(on, node)));
      return [];
    }
    const ages = await Promise.all(hosts.map((on) => returns.ageMs(on, node))), wallMs = clock.wall();
    const isObsolete = ages.some((ageMs) => ageMs !== undefined && wallMs - ageMs > sinceMs);
    return isObsolete ? [[node, { forMs: 0, sinceMs: wallMs, seenMs: wallMs }] as const] : [];
  })).then((all) => all.flat());
  return restarted.length === 0
    ? after
    : { ...after, down: { ...after.down, ...Object.fromEntries(restarted) } };
}
