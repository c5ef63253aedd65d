/**
 * S27 without a quorum: the first election must include a member whose newest log no majority has received. That member may have
 * accepted those writes alone, and a majority that forms without it discards them. An interrupted proposal can look the same, so an
 * operator is needed only if that election fails. A disk that gives no evidence never delays a start.
 *
 * @module
 */
import { findCause } from "../model/diagnosis.ts";
import { hasFailed } from "../model/member_process.ts";
import type { NodeFacts } from "../model/node.ts";
import type { Refusal } from "../model/refusal.ts";
import { systemctl } from "../model/unit_command.ts";

interface StartOrder {
  /** The stopped voters that must wait for the first election. */
  readonly later: readonly string[];
  /** What to report if the other voters elect no leader. */
  readonly refusal: Refusal;
}

/**
 * Keeps fewer than `needed` voters running without the newest log. Undefined if all of `startable` may start at once. `tried`: the
 * nodes of earlier starts that have failed.
 */
export function startOrder(
  voters: readonly NodeFacts[],
  needed: number,
  { startable, tried }: Readonly<Record<"startable" | "tried", readonly string[]>>,
): StartOrder | undefined {
  const usable = voters.filter(({ data }) => data.state === "present" || data.suspected);
  const behind = usable.filter((f) => usable.some((other) => lacksLogOf(other, f)));
  const running = behind.filter((f) => f.process !== "no"), room = needed - 1 - running.length;
  const doubts = (f: NodeFacts): number => 2 * Number(tried.includes(f.node)) + Number(hasFailed(f));
  const waiting = behind.filter((f) => f.process === "no" && startable.includes(f.node))
    .sort((a, b) => doubts(a) - doubts(b)).slice(Math.max(room, 0));
  const newest = usable.find((f) => !behind.includes(f) && waiting.some((one) => lacksLogOf(f, one)));
  if (newest === undefined) return undefined;
  const { node } = newest, others = behind.map((f) => f.node), later = waiting.map((f) => f.node);
  return {
    later,
    refusal: {
      rule: "S27",
      evidence: `the cluster has no quorum, and ${node} has writes that ${others.join(", ")} lack. ` +
        "It may have accepted them alone, and an election without it would discard them",
      unblock:
        `${node} must take part in the election, so ${
          later.join(", ")
        } must wait. Unless ${node} is still loading its data, ` +
        `${findCause(node)}, fix it, and run \`quorate apply\` again. ${ifPeerIsBroken(running)}` +
        `If ${node} cannot be repaired, see \`quorate explain S27\``,
      reason: { kind: "diverged", groups: [others, [node]], minority: [] },
      preconditions: [{ kind: "serviceWorks", node }],
    },
  };
}

const ifPeerIsBroken = (running: readonly NodeFacts[]): string =>
  running.length === 0 ? "" : `The fault may also be on ${running.map((f) => f.node).join(" or ")}: ` +
    `after ${
      systemctl("disable --now", ...running.map((f) => f.unit))
    } there, \`apply\` starts another member instead. `;

const clusterOf = ({ data: { identity } }: NodeFacts): string | undefined =>
  typeof identity === "string" ? undefined : identity.clusterId;

/** The history of `other` ends before the newest log of `holder` begins. Positions of different clusters cannot be compared. */
const lacksLogOf = (holder: NodeFacts, other: NodeFacts): boolean =>
  holder.newestLog !== undefined && other.newestLog !== undefined &&
  clusterOf(holder) === clusterOf(other) && holder.newestLog.first > other.newestLog.last;
