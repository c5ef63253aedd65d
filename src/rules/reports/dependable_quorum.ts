/**
 * The failures that a cluster tolerates, as `status`, `plan`, `audit`, the log of a run and its alerts report them.
 *
 * @module
 */
import { quorumOver } from "../../model/network.ts";
import type { Member, Observation } from "../../model/observation.ts";
import type { Quorum } from "../../model/quorum.ts";

/**
 * A voter that cannot write its data directory serves through its open files, so it is healthy and the quorum is held. But it may fail
 * at the next election, so the margin is counted without it.
 */
export function dependableQuorum({ quorum, members, nodes, blocked }: Observation): Quorum {
  const isUnwritable = (m: Member): boolean => nodes[m.node ?? ""]?.unwritable !== undefined;
  if (!members.some(isUnwritable)) return quorum;
  const dependable = members.map((m): Member => isUnwritable(m) ? { ...m, health: "unknown" } : m);
  return { ...quorum, margin: Math.min(quorum.margin, Math.max(0, quorumOver(dependable, blocked).margin)) };
}
