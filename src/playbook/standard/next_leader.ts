/**
 * Chooses the member to which leadership is transferred (S11).
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import type { Member, Observation } from "../../model/facts/observation.ts";

/** A node's check is slow if it takes longer than twice the fastest node's check plus this time. */
const SLOW_MS = 200;
/** A member has just started if it has run for less than this time, and another member has run for at least this much longer. */
const JUST_STARTED_MS = 30_000;

/** The healthy voter that should lead next, for the derived value `heir`. Undefined if there is none. */
export function nextLeader(seen: Observation, desired: readonly HostNode[]): Member | undefined {
  const candidates = seen.members.filter((member) =>
    member.role === "voter" && member.health === "healthy" && !member.leader
  );
  const factsOf = (member: Member) => member.node === undefined ? undefined : seen.nodes[member.node];
  const measured = (key: "checkMs" | "ageMs") =>
    candidates.flatMap((member) => factsOf(member)?.activity?.[key] ?? []);
  const slowMs = 2 * Math.min(...measured("checkMs")) + SLOW_MS;
  const youngMs = Math.min(JUST_STARTED_MS, Math.max(...measured("ageMs")) - JUST_STARTED_MS);

  /** The voter with the lowest penalty is chosen. Each drawback outweighs all that follow it. */
  function penalty(member: Member): number {
    const { checkMs = 0, ageMs = Infinity } = factsOf(member)?.activity ?? {};
    // A leader must be able to send large writes to the others (S28).
    const lossyPaths = (seen.blocked ?? []).filter((path) => path.onlyLarge && path.from === member.node);
    // A slow follower delays no write, but a slow leader delays all.
    const isSlow = checkMs > slowMs;
    // A member that has just restarted may fail again for the same reason.
    const hasJustStarted = ageMs < youngMs;
    const isLeaving = !desired.some((node) => node.name === member.node);
    return 8 * lossyPaths.length + 4 * Number(isSlow) + 2 * Number(hasJustStarted) + Number(isLeaving);
  }

  const logIndex = (member: Member): bigint => factsOf(member)?.view?.index ?? 0n;
  return candidates.sort((a, b) => penalty(a) - penalty(b) || Number(logIndex(b) - logIndex(a)))[0];
}
