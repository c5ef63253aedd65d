/**
 * S6: a step must not lose the quorum. Quorate counts the healthy voters for the moment after the step, or during it if
 * the step is a restart. A new voter counts as down until it is seen in sync.
 *
 * S7: while another member is unhealthy, a change must not lower the number of failures that the cluster tolerates.
 * etcd's strict-reconfig-check does not ensure this: it accepts a fourth voter while the third is silently partitioned
 * (seen up to 30 s after the partition on 3.5.30), and that one command loses the quorum.
 *
 * Source: HashiCorp raft-autopilot; Ongaro's thesis, chapter 4; etcd's runtime reconfiguration guide.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Change } from "../../model/runs/change.ts";
import { leaderLimitOf, leaderLimitText, toGainLeader } from "../../model/quorum/eligible_leaders.ts";
import { quorumOver } from "../../model/network/network.ts";
import {
  type Member,
  memberText,
  type Observation,
  takesPart,
  voters,
} from "../../model/facts/observation.ts";
import type { Precondition } from "../../model/advice/precondition.ts";
import { quorumText } from "../../model/quorum/quorum.ts";
import { adviceOf, type Refusal } from "../../model/problems/refusal.ts";

/** Describes a step and its node or member, both as text and as data. */
interface About {
  readonly text: string;
  readonly step: string;
  readonly of: string;
}

/**
 * Judges the step from the state `before` to the state `after`. `touched` has the ids of the members that the step acts
 * on.
 */
export function quorumOrMarginLoss(
  before: Observation,
  after: Observation,
  { text: what, ...about }: About,
  touched: readonly string[],
): Refusal | undefined {
  const { voters: voterCount, healthy } = before.quorum;
  const limit = leaderLimitOf(after.members);
  if (limit !== undefined && after.quorum.leaders === 0) {
    return {
      rule: "S6",
      evidence: `${what} would end the quorum, because no healthy voter could lead: ${
        leaderLimitText(limit)
      }`,
      unblock: advise("first", toGainLeader(limit, touched)),
      reason: { kind: "quorumAtRisk", ...about, voters: voterCount, healthy },
      preconditions: [{ kind: "hostSetting", setting: limit.setting }],
    };
  }
  if (after.quorum.margin < 0) {
    const repairs = otherUnhealthyVoters(before, touched).map(({ id, node }): Precondition => ({
      kind: "serviceWorks",
      node,
      member: id,
    }));
    return {
      rule: "S6",
      evidence: `${what} would leave ${quorumText(after.quorum)} (now: ${quorumText(before.quorum)})`,
      unblock: advise(
        "first",
        { repair: "other members" },
        { note: "`quorate status` names the unhealthy ones" },
      ),
      reason: { kind: "quorumAtRisk", ...about, voters: voterCount, healthy },
      // If all other voters are healthy, there is nothing to repair, and only adding a member helps.
      ...adviceOf([], repairs) ?? { preconditions: [{ kind: "freeNode" }] },
    };
  }
  const loss = marginLoss(before, after, touched);
  if (loss === undefined) return undefined;
  const { unhealthy, from, to, isCertain } = loss;
  return {
    rule: "S7",
    evidence:
      `${what} ${
        isCertain ? "would" : "could"
      } lower the number of tolerated failures from ${from} to ${to} while ` +
      `${namesOf(unhealthy)} ${unhealthy.length === 1 ? "is" : "are"} unhealthy`,
    unblock: advise("first", { repair: namesOf(unhealthy) }),
    reason: { kind: "marginAtRisk", ...about, members: unhealthy.map((member) => member.id) },
  };
}

const otherUnhealthyVoters = (seen: Observation, touched: readonly string[]): readonly Member[] =>
  voters(seen).filter(({ id, health }) => health !== "healthy" && !touched.includes(id));

const namesOf = (members: readonly Member[]): string => members.map(memberText).join(", ");

interface MarginLoss {
  /** The unhealthy voters, other than those that the step acts on. */
  readonly unhealthy: readonly Member[];
  readonly from: number;
  readonly to: number;
  /** False if the loss depends on a vote that may already be gone. */
  readonly isCertain: boolean;
}

/** What S7 forbids: the step lowers the margin while another voter is unhealthy. */
function marginLoss(
  before: Observation,
  after: Observation,
  touched: readonly string[],
): MarginLoss | undefined {
  const unhealthy = otherUnhealthyVoters(before, touched);
  if (unhealthy.length === 0) return undefined;

  // The margin counts only healthy voters, but the step may remove a vote that still works. A member of unknown health
  // may still vote, and so may a running member with a fault such as a full disk. A member with such a fault counts
  // only while another voter is down, so that two faulty voters do not block each other's repair.
  const isOneSilent = unhealthy.some((member) => !takesPart(member));
  const mayVote = (member: Member): boolean =>
    member.health === "unknown" || (isOneSilent && member.writeFault?.fix !== undefined);
  const uncountedVotes =
    voters(before).filter((member) => mayVote(member) && touched.includes(member.id)).length;
  const proven = { from: before.quorum.margin + uncountedVotes, to: after.quorum.margin };
  if (proven.to < proven.from) return { unhealthy, ...proven, isCertain: uncountedVotes === 0 };

  // A voter behind a blocked path may still vote over the connections that it opens, and an unproven voter may be
  // healthy. The voters that fail next may be those that cannot lead. So the step must not lower the best possible margin
  // either.
  const possible = { from: bestMargin(before) + uncountedVotes, to: bestMargin(after) };
  return possible.to < possible.from ? { unhealthy, ...possible, isCertain: false } : undefined;
}

const bestMargin = ({ members }: Observation): number =>
  quorumOver(members.map(({ unproven: _, mayNotLead: _setting, ...member }) => member)).margin;

/**
 * Refuses a restart in a cluster of one or two voters. The restart endangers no data, but clients get no service until the member
 * is back, and it may not start with its new settings. Only an operator can decide when that is acceptable.
 */
export function restartStopsService(
  seen: Observation,
  change: Extract<Change, { readonly case: "repairConfig" | "upgrade" | "downgrade" | "task" }>,
): Refusal | undefined {
  const { member, node } = change;
  const voterCount = seen.quorum.voters;
  if (voterCount > 2 || member.role !== "voter") return undefined;
  if (change.case === "task") {
    return {
      rule: "S6",
      evidence:
        `the task ${change.task} interrupts the member on ${node.name}, but a cluster of fewer than 3 voters is unavailable during that interruption`,
      unblock: advise(
        { addMember: "further nodes" },
        "otherwise",
        { note: "the task has to be done by hand when clients can wait" },
      ),
      reason: { kind: "restartStopsAll", node: node.name, settings: {}, voters: voterCount },
    };
  }
  const manualSteps = change.case === "repairConfig"
    ? advise({ write: ["these values", "the settings of the service"], on: node.name })
    : advise({ install: `version ${change.to}`, on: node.name });
  const { settings, peerUrl } = change.case !== "repairConfig"
    ? { settings: { version: change.to }, peerUrl: undefined }
    : change;
  const differences = [
    ...Object.entries(settings).map(([key, value]) =>
      key === "version" ? `${key} ${value}` : `${key}=${value}`
    ),
    ...(peerUrl === undefined ? [] : [`the peer URL ${peerUrl}`]),
  ].join(", ");
  return {
    rule: "S6",
    evidence: `${node.name} needs a restart to apply ${differences}, but a cluster of ${voterCount} ` +
      `${voterCount === 1 ? "voter" : "voters"} does not serve during a restart (no data is at risk)`,
    unblock: advise(
      manualSteps,
      "and",
      { restart: "it by hand when clients can wait" },
      { note: `\`quorate explain ${change.case} --node ${node.name}\` shows the steps` },
      "alternatively",
      { addMember: "further nodes" },
      { note: "`quorate apply` does the restart with three or more" },
    ),
    reason: { kind: "restartStopsAll", node: node.name, settings, peerUrl, voters: voterCount },
  };
}
