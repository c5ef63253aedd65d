/**
 * S26: one member is upgraded at a time, and only while all voters are healthy and no member is joining. So an upgrade
 * never stops more than one voter:
 *
 * 1. All voters are healthy at the start, and the quorum holds without any one of them (S6).
 * 2. At most one node has a binary installed that its member does not run yet. The new binary is installed right before
 * the restart. The next node gets it only when all voters are healthy again. If all nodes got it first, a power failure
 * would start every member with a binary that none has ever run.
 *
 * That also holds after a failure:
 *
 * - The member does not start, or hangs. It is unhealthy, so no other member is upgraded. Its old binary is put back.
 * - The manager dies before the restart. The member keeps running the old binary, until any start upgrades it. The next
 *   run finishes or reverts this upgrade before it restarts another member.
 * - The manager dies during the restart. The next run finds one unhealthy member, and repairs it first.
 * - Another voter fails. Before the restart, the quorum rules then forbid the restart. Afterwards, the quorum may be
 *   lost for a while, as during any restart. No write is lost, because every member keeps its data.
 *
 * A downgrade works the same way. Before it, the running members convert their data to the format of the older version.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { VersionChange } from "../../model/runs/change.ts";
import { memberText, neverStarted, type Observation, voters } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/** Why no member may be upgraded now, or undefined. */
export function forbidsUpgrade(
  seen: Observation,
  { node, to }: Pick<VersionChange, "node" | "to">,
): Refusal | undefined {
  const joining = seen.members.find((member) => member.role === "learner" || neverStarted(member));
  if (joining !== undefined) {
    return {
      rule: "S26",
      evidence: `${memberText(joining)} is still joining, so ${node.name} must wait before its upgrade ` +
        `to ${to}`,
      unblock: advise({ nothing: "the upgrade begins when all members are voters" }),
      reason: { kind: "joinUnderWay", member: joining.id, node: node.name },
      actionable: false,
    };
  }
  const unhealthy = voters(seen).filter((member) => member.health !== "healthy");
  if (unhealthy.length === 0) return undefined;
  const names = unhealthy.map(memberText).join(", ");
  return {
    rule: "S26",
    evidence: `${names} ${unhealthy.length === 1 ? "is" : "are"} not healthy, so no member is ` +
      `upgraded to ${to}`,
    unblock: advise("first", { repair: names }, { note: "`quorate status` shows what is wrong" }),
    reason: {
      kind: "marginAtRisk",
      step: "upgrade",
      of: node.name,
      members: unhealthy.map((member) => member.id),
    },
  };
}
