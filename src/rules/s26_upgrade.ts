/**
 * S26 one member is upgraded at a time, and only while every voter is healthy and nobody joins.
 *
 * "Old" is the program that a member runs, "new" the one that it is to run. With n voters, of which q = n/2 + 1 (rounded
 * down) are the quorum, this is what holds at each moment of an upgrade:
 *
 * 1. All n voters are healthy when the first member is touched, and n - 1 >= q (S6): so n is 3 at least.
 * 2. On at most one node the installed program differs from the one that its member runs. The new program is installed right
 *    before that member restarts. The next node gets it once that member runs it and all voters are healthy.
 * 3. So at most one voter is missing because of the upgrade, and n - 1 >= q others serve, whatever becomes of it:
 *    - **It does not start, or it hangs.** It counts as unhealthy, so this rule keeps every other member as it is. The old
 *      program still lies beside the new one, and takes its place again.
 *    - **The manager dies between the installation and the restart.** The member goes on with the old program. Its next
 *      start upgrades it, also one after a crash or a reboot. Before anything else restarts, the next run goes on with this
 *      member, or puts the old program back. So no second node comes to that (2).
 *    - **The manager dies during the restart.** The next run finds one unhealthy member, and repairs it first.
 *    - **Another voter fails meanwhile.** Before the restart, S7 then forbids it. After it, the quorum may be lost for a
 *      while, as during any restart. No write is lost, because every member still has its data. If the new program does not
 *      start, the old one takes its place again here, too.
 *
 * A downgrade works the same way with an older program. Before it, all members convert their data to the format that this program
 * reads, while they run.
 *
 * To install everywhere first would break (2): after a power failure all members would start with a program that none of them
 * has ever run.
 *
 * @module
 */
import type { VersionChange } from "../model/change.ts";
import { memberText, neverStarted, type Observation, voters } from "../model/observation.ts";
import type { Refusal } from "../model/refusal.ts";

/** Why no member may be upgraded now, or undefined. */
export function othersWell(
  seen: Observation,
  { node, to }: Pick<VersionChange, "node" | "to">,
): Refusal | undefined {
  const joins = seen.members.find((m) => m.role === "learner" || neverStarted(m));
  if (joins !== undefined) {
    return {
      rule: "S26",
      evidence: `${
        memberText(joins)
      } is still joining, so ${node.name} must wait before its upgrade to ${to}`,
      unblock: "nothing to do: the upgrade begins when all members are voters",
      reason: { kind: "joinUnderWay", member: joins.id, node: node.name },
      actionable: false,
    };
  }
  const ill = voters(seen).filter((m) => m.health !== "healthy");
  if (ill.length === 0) return undefined;
  const names = ill.map(memberText).join(", ");
  return {
    rule: "S26",
    evidence: `${names} ${ill.length === 1 ? "is" : "are"} not healthy, so no member is upgraded to ${to}`,
    unblock: `first repair ${names}; \`quorate status\` shows what is wrong`,
    reason: { kind: "marginAtRisk", step: "upgrade", of: node.name, members: ill.map((m) => m.id) },
  };
}
