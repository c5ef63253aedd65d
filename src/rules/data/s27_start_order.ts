/**
 * S27 without a quorum: the first election must include a member whose newest log no majority has received. That member may have
 * accepted those writes alone, and a majority that forms without it discards them. An interrupted proposal can look the same, so an
 * operator is needed only if that election fails. A disk that gives no evidence never delays a start.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { hasFailed } from "../../model/facts/member_process.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { systemctl } from "../../model/advice/unit_command.ts";

interface StartOrder {
  /** The stopped voters that must wait for the first election. */
  readonly later: readonly string[];
  /** What to report if the other voters elect no leader. */
  readonly refusal: Refusal;
}

/**
 * Chooses which voters start first, so that the voters without the newest log cannot form a majority on their own.
 * Undefined if all of `startable` may start at once. `tried` lists the nodes whose earlier starts have failed.
 */
export function startOrder(
  voters: readonly NodeFacts[],
  needed: number,
  { startable, tried }: Readonly<Record<"startable" | "tried", readonly string[]>>,
): StartOrder | undefined {
  const usable = voters.filter(({ data }) => data.state === "present" || data.suspected);
  const behind = usable.filter((voter) => usable.some((other) => lacksLogOf(other, voter)));
  // The voters that are behind must stay one short of a majority, or they could elect a leader among themselves.
  const running = behind.filter((voter) => voter.process !== "no");
  const allowedStarts = Math.max(needed - 1 - running.length, 0);
  // Among the voters that are behind, start those that are most likely to run. A failed start by Quorate weighs more
  // than a failed unit.
  const failureScore = (voter: NodeFacts): number =>
    2 * Number(tried.includes(voter.node)) + Number(hasFailed(voter));
  const waiting = behind.filter((voter) => voter.process === "no" && startable.includes(voter.node))
    .sort((a, b) => failureScore(a) - failureScore(b)).slice(allowedStarts);
  const newest = usable.find((voter) =>
    !behind.includes(voter) && waiting.some((other) => lacksLogOf(voter, other))
  );
  if (newest === undefined) return undefined;
  const { node } = newest;
  const others = behind.map((voter) => voter.node);
  const later = waiting.map((voter) => voter.node);
  return {
    later,
    refusal: {
      rule: "S27",
      evidence: `the cluster has no quorum, and ${node} has writes that ${others.join(", ")} lack. ` +
        "It may have accepted them alone, and an election without it would discard them",
      unblock: advise(
        { note: `the election needs ${node}, so ${later.join(", ")} must wait` },
        { unless: `${node} is still loading its data`, findCause: node },
        ",",
        { fix: "it" },
        "and",
        { run: "quorate apply" },
        ifPeerIsBroken(running),
        { if: `${node} cannot be repaired`, see: "quorate explain S27" },
      ),
      reason: { kind: "diverged", groups: [others, [node]], minority: [] },
      preconditions: [{ kind: "serviceWorks", node }],
    },
  };
}

function ifPeerIsBroken(running: readonly NodeFacts[]): AdviceText | undefined {
  if (running.length === 0) return undefined;
  const names = running.map(({ node }) => node).join(" or ");
  const disable = systemctl("disable --now", ...running.map(({ unit }) => unit));
  return advise({
    note:
      `the fault may also be on ${names}: after ${disable} there, \`apply\` starts another member instead`,
  });
}

const clusterOf = ({ data: { identity } }: NodeFacts): string | undefined =>
  typeof identity === "string" ? undefined : identity.clusterId;

/**
 * Whether the history of `other` ends before the newest log of `holder` begins. Positions of different clusters cannot
 * be compared.
 */
const lacksLogOf = (holder: NodeFacts, other: NodeFacts): boolean =>
  holder.newestLog !== undefined && other.newestLog !== undefined &&
  clusterOf(holder) === clusterOf(other) && holder.newestLog.first > other.newestLog.last;
