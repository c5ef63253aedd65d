/**
 * S6 after an outage whose cause is unknown: a voter whose link or host flaps is healthy at one check, and gone at the next. So a
 * planned stop does not rely on its vote until it has stayed healthy for a while. Repairs do not wait for that.
 *
 * Source: raft-autopilot's `ServerStabilizationTime`; http://status.serverdensity.com/incidents/mkndjdppmhpf.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type Change, disturbs } from "../../model/runs/change.ts";
import type { NodeFacts, Notice } from "../../model/facts/node.ts";
import {
  type Member,
  type MemberOutage,
  type Memory,
  type Observation,
  type Policy,
  takesPart,
  voters,
} from "../../model/facts/observation.ts";
import { quorumOf } from "../../model/quorum/quorum.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { recount } from "../../playbook/projection.ts";
import { unlessAccepted } from "../policy/accepted_risks.ts";
import type { RuleInput } from "../rule.ts";

/** The longest wait after a single outage, and after several. */
export const AFTER_ONE_MS = 60_000;
const AFTER_SEVERAL_MS = 300_000;

/** The default of `policy.stabilize`. */
const STABILIZE_MS = 5_000;

/** The factor by which a shorter `policy.stabilize` shortens the waits after a fault. */
export const waitShare = ({ stabilizeMs }: Pick<Policy, "stabilizeMs">): number =>
  Math.min(1, stabilizeMs / STABILIZE_MS);

/** A process younger than this is assumed to be still starting, which explains why it does not serve. */
const STARTING_MS = 20_000;

/** The current observation, the stored memory of earlier outages, and the wall-clock time. */
type History = Pick<RuleInput, "seen" | "memory" | "wallMs"> & {
  readonly target: { readonly policy: Pick<Policy, "stabilizeMs"> };
};

/** How long a voter must stay healthy after `count` outages, before a planned stop relies on it. */
const probationMs = ({ target }: History, count: number): number =>
  (count > 1 ? AFTER_SEVERAL_MS : AFTER_ONE_MS) * waitShare(target.policy);

/** Whether a member is down for an unknown reason. A stopped or starting process is a known reason. */
const isUnexplained = (member: Member, facts: NodeFacts | undefined): boolean =>
  member.health === "unhealthy" && !takesPart(member) && facts !== undefined &&
  (!facts.reached || facts.activity?.crashLoop !== undefined || (facts.activity?.ageMs ?? 0) >= STARTING_MS);

/**
 * Records which voters have failed or recovered. Returns the same object if nothing has changed. `isQuiet`: this run has made no
 * change, so it cannot have caused an outage itself.
 */
export function countOutages(history: History, isQuiet = true): Memory {
  const { seen, memory, wallMs } = history;
  const { outages: before = {}, ...rest } = memory;
  if (seen.state !== "held") return memory;
  const keepMs = probationMs(history, 2);
  const countsNewOutages = isQuiet && keepMs > 0 && !voters(seen).some((member) => member.maintenance);
  const outageOf = (member: Member, node: string): MemberOutage | undefined => {
    const stored = before[node];
    const ageMs = stored === undefined ? NaN : wallMs - stored.atMs;
    // A time in the future means that the clock was set back.
    const recent = ageMs >= 0 && ageMs < keepMs ? stored : undefined;
    if (member.health === "healthy") return recent?.isDown ? { count: recent.count, atMs: wallMs } : recent;
    // While an outage lasts, refresh its timestamp before the record expires, but not at every check.
    if (recent?.isDown) return ageMs < keepMs / 5 ? recent : { ...recent, atMs: wallMs };
    if (countsNewOutages && isUnexplained(member, seen.nodes[node])) {
      return { count: (recent?.count ?? 0) + 1, atMs: wallMs, isDown: true };
    }
    return recent;
  };
  const outages = voters(seen).flatMap((member) => {
    const outage = member.node === undefined ? undefined : outageOf(member, member.node);
    return member.node === undefined || outage === undefined ? [] : [[member.node, outage] as const];
  });
  const isUnchanged = outages.length === Object.keys(before).length &&
    outages.every(([node, outage]) => before[node] === outage);
  if (isUnchanged) return memory;
  return { ...rest, ...outages.length > 0 && { outages: Object.fromEntries(outages) } };
}

interface Recovered {
  readonly node: string;
  readonly count: number;
  readonly healthyMs: number;
  readonly waitMs: number;
}

/** The healthy voters that cannot be relied on yet, with the shortest remaining wait first. */
function recovered(history: History): readonly Recovered[] {
  return Object.entries(countOutages(history).outages ?? {}).flatMap(([node, { count, atMs, isDown }]) => {
    const healthyMs = history.wallMs - atMs;
    const waitMs = probationMs(history, count) - healthyMs;
    const isHealthy = !isDown &&
      voters(history.seen).some((member) => member.node === node && member.health === "healthy");
    return isHealthy && waitMs > 0 ? [{ node, count, healthyMs, waitMs }] : [];
  }).sort((a, b) => a.waitMs - b.waitMs);
}

const seconds = (ms: number): string => `${Math.ceil(ms / 1000)} s`;

function historyText({ count, healthyMs }: Recovered): string {
  const failures = count > 1 ? `has failed ${count} times within minutes` : "has just failed";
  return `${failures}, and has been healthy for only ${seconds(healthyMs)}`;
}

/** The voter that this change stops or removes without a replacement, unless it is known to be down already. */
function stoppedBy(change: Change): Member | undefined {
  switch (change.case) {
    case "repairConfig":
    case "upgrade":
    case "downgrade":
    case "task":
    case "rebuild":
    case "remove":
      return disturbs(change) && change.member.role === "voter" && change.member.health !== "unhealthy"
        ? change.member
        : undefined;
    default:
      return undefined;
  }
}

/** Refuses a planned stop or removal after which the quorum would depend on a voter that has only just recovered. */
export function reliesOnRecoveredVoter(history: History, change: Change): Refusal | undefined {
  const stopped = stoppedBy(change);
  const allVoters = voters(history.seen);
  if (stopped === undefined) return undefined;
  const proven = allVoters.filter((member) =>
    member.health === "healthy" && !member.unproven && member.id !== stopped.id
  );
  const doubtful = recovered(history).filter(({ node }) => proven.some((member) => member.node === node));
  const reliable = proven.length - doubtful.length;
  const votersAfter = change.case === "remove" ? allVoters.length - 1 : allVoters.length;
  const missing = quorumOf(votersAfter, 0).needed - reliable;
  if (missing <= 0) return undefined;
  // The quorum needs `missing` of the recently recovered voters, so the change waits until that many count again. If
  // there are too few voters even with them, the margin rule refuses the change instead.
  const voter = doubtful[missing - 1];
  if (voter === undefined) return undefined;
  const refusal: Refusal = {
    rule: "S6",
    evidence: `without ${stopped.node ?? stopped.id}, the quorum would depend on ${voter.node}, ` +
      `which ${historyText(voter)}`,
    unblock: advise(
      { check: `the network and the host of ${voter.node}` },
      ";",
      { if: "it stays healthy", note: `the change is allowed in ${seconds(voter.waitMs)}` },
    ),
    reason: { kind: "justRecovered", node: voter.node, outages: voter.count, waitMs: voter.waitMs },
    ...voter.count === 1 && { actionable: false },
  };
  const isStop = change.case === "repairConfig" || change.case === "task";
  const about = { name: "doubtfulVoter", step: "stop", of: stopped.node ?? stopped.id } as const;
  return isStop ? unlessAccepted(history.seen, refusal, about) : refusal;
}

/**
 * The observation for reports, in which a voter that keeps failing is marked as unproven. One good check does not show
 * that it is stable.
 */
export function withFlapping(history: History): Observation {
  const { seen } = history;
  const flapping = recovered(history).filter(({ count }) => count > 1);
  if (flapping.length === 0) return seen;
  const members = seen.members.map((member): Member => {
    const voter = flapping.find(({ node }) => node === member.node);
    if (voter === undefined || member.unproven !== undefined) return member;
    return { ...member, unproven: { lacks: "stability", why: `it ${historyText(voter)}` } };
  });
  return recount({ ...seen, members });
}

export const flappingNotices = (history: History): readonly Notice[] =>
  recovered(history).filter(({ count }) => count > 1).map((voter) => ({
    code: "network",
    certainty: "proven",
    text: `${voter.node} ${historyText(voter)}: check its network and its host`,
  }));
