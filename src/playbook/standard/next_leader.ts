/**
 * Chooses the member to which leadership is transferred (S11).
 *
 * @module
 */
import type { HostNode } from "../../model/node.ts";
import type { Member, Observation } from "../../model/observation.ts";

/** A check is slow if it takes this much longer than twice the fastest one. */
const SLOW_MS = 200;
/** A member has just started if it has run for less than this, and another has run for this much longer. */
const JUST_STARTED_MS = 30_000;

/**
 * The healthy voter that should lead next, for the derived value `heir`. Undefined if there is none.
 *
 * A slow follower delays no write, but a slow leader delays all. So a member whose check was slow comes last. Before it comes one
 * that has just started, because the fault that stopped it may return. Then one that stays is preferred, and then the most advanced.
 * Above all, a leader must be able to send large writes to the others (S28).
 */
export function nextLeader(seen: Observation, desired: readonly HostNode[]): Member | undefined {
  const able = seen.members.filter((m) => m.role === "voter" && m.health === "healthy" && !m.leader);
  const factsOf = (member: Member) => member.node === undefined ? undefined : seen.nodes[member.node];
  const all = (key: "checkMs" | "ageMs") => able.flatMap((m) => factsOf(m)?.activity?.[key] ?? []);
  const slowMs = 2 * Math.min(...all("checkMs")) + SLOW_MS;
  const youngMs = Math.min(JUST_STARTED_MS, Math.max(...all("ageMs")) - JUST_STARTED_MS);
  const doubt = (member: Member): number => {
    const { checkMs = 0, ageMs = Infinity } = factsOf(member)?.activity ?? {};
    const lossyPaths = seen.blocked?.filter((path) => path.onlyLarge && path.from === member.node).length ??
      0;
    return 8 * lossyPaths + 4 * Number(checkMs > slowMs) + 2 * Number(ageMs < youngMs) +
      Number(!desired.some((n) => n.name === member.node));
  };
  const index = (member: Member): bigint => factsOf(member)?.view?.index ?? 0n;
  return able.sort((a, b) => doubt(a) - doubt(b) || Number(index(b) - index(a)))[0];
}
