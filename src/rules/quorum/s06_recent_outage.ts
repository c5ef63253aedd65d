/**
 * S6 after an outage whose cause is unknown: a voter whose link or host flaps is healthy at one check, and gone at the next. So a
 * planned stop does not rely on its vote until it has stayed healthy for a while. Repairs do not wait for that.
 *
 * Source: raft-autopilot's `ServerStabilizationTime`; http://status.serverdensity.com/incidents/mkndjdppmhpf.
 *
 * @module
 */
import { type Change, disturbs } from "../../model/change.ts";
import type { NodeFacts, Notice } from "../../model/node.ts";
import {
  type Member,
  type Memory,
  type Observation,
  type Outage,
  type Policy,
  takesPart,
  voters,
} from "../../model/observation.ts";
import { quorumOf } from "../../model/quorum.ts";
import type { Refusal } from "../../model/refusal.ts";
import { recount } from "../../playbook/projection.ts";
import { unlessAccepted } from "../accepted_risks.ts";

/** The longest wait after a single outage, and after several. */
export const AFTER_ONE_MS = 60_000;
const AFTER_SEVERAL_MS = 300_000;
/** The default of `policy.stabilize`. A shorter one shortens both waits in proportion. */
const STABILIZE_MS = 5_000;
/** A process that is younger does not serve because it has just been started. */
const STARTING_MS = 20_000;

/** The past of a service, and the wall clock. */
interface History {
  readonly seen: Observation;
  readonly memory: Memory;
  readonly target: { readonly policy: Pick<Policy, "stabilizeMs"> };
  readonly wallMs: number;
}

const holdMs = ({ target }: History, count: number): number =>
  (count > 1 ? AFTER_SEVERAL_MS : AFTER_ONE_MS) * Math.min(1, target.policy.stabilizeMs / STABILIZE_MS);

/** A process that is stopped or starting explains why its member is down. */
const isUnexplained = (m: Member, f: NodeFacts | undefined): boolean =>
  m.health === "unhealthy" && !takesPart(m) && f !== undefined &&
  (!f.reached || f.activity?.crashLoop !== undefined || (f.activity?.ageMs ?? 0) >= STARTING_MS);

/**
 * Brings the outages in the memory up to what was seen: the same object if nothing changed. `isQuiet`: this run has changed nothing,
 * so it has caused no election.
 */
export function countOutages(history: History, isQuiet = true): Memory {
  const { seen, memory, wallMs } = history, { outages: before = {}, ...rest } = memory;
  if (seen.state !== "held") return memory;
  const keepMs = holdMs(history, 2),
    mayBegin = isQuiet && keepMs > 0 && !voters(seen).some((m) => m.maintenance);
  const outageOf = (m: Member, node: string): Outage | undefined => {
    const stored = before[node], ageMs = stored === undefined ? NaN : wallMs - stored.atMs;
    // A time in the future means that the clock was set back.
    const known = ageMs >= 0 && ageMs < keepMs ? stored : undefined;
    if (m.health === "healthy") return known?.isDown ? { count: known.count, atMs: wallMs } : known;
    if (known?.isDown) return ageMs < keepMs / 5 ? known : { ...known, atMs: wallMs };
    return mayBegin && isUnexplained(m, seen.nodes[node])
      ? { count: (known?.count ?? 0) + 1, atMs: wallMs, isDown: true }
      : known;
  };
  const outages = voters(seen).flatMap((m) => {
    const outage = m.node === undefined ? undefined : outageOf(m, m.node);
    return m.node === undefined || outage === undefined ? [] : [[m.node, outage] as const];
  });
  const isUnchanged = outages.length === Object.keys(before).length &&
    outages.every(([node, one]) => before[node] === one);
  return isUnchanged
    ? memory
    : { ...rest, ...outages.length > 0 && { outages: Object.fromEntries(outages) } };
}

interface Recovered {
  readonly node: string;
  readonly count: number;
  readonly forMs: number;
  readonly waitMs: number;
}

/** The healthy voters that cannot be relied on yet, the one that can be soonest first. */
function recovered(history: History): readonly Recovered[] {
  return Object.entries(countOutages(history).outages ?? {}).flatMap(([node, { count, atMs, isDown }]) => {
    const forMs = history.wallMs - atMs, waitMs = holdMs(history, count) - forMs;
    const isHealthy = !isDown && voters(history.seen).some((m) => m.node === node && m.health === "healthy");
    return isHealthy && waitMs > 0 ? [{ node, count, forMs, waitMs }] : [];
  }).sort((a, b) => a.waitMs - b.waitMs);
}

const seconds = (ms: number): string => `${Math.ceil(ms / 1000)} s`;
const pastOf = ({ count, forMs }: Recovered): string =>
  `${
    count > 1 ? `has failed ${count} times within minutes` : "has just failed"
  }, and has been healthy for only ${seconds(forMs)}`;

/** The voter that may be working, and whose vote this change takes away without another in its place. */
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
export function needsRecovered(history: History, change: Change): Refusal | undefined {
  const stopped = stoppedBy(change), all = voters(history.seen);
  if (stopped === undefined) return undefined;
  const proven = all.filter((m) => m.health === "healthy" && !m.unproven && m.id !== stopped.id);
  const doubtful = recovered(history).filter(({ node }) => proven.some((m) => m.node === node));
  const reliable = proven.length - doubtful.length;
  const missing = quorumOf(all.length - (change.case === "remove" ? 1 : 0), 0).needed - reliable;
  const one = doubtful[missing - 1];
  const refusal: Refusal | undefined = one && {
    rule: "S6",
    evidence: `without ${stopped.node ?? stopped.id}, the quorum would depend on ${one.node}, which ${
      pastOf(one)
    }`,
    unblock: `check the network and the host of ${one.node}; if it stays healthy, the change is allowed in ${
      seconds(one.waitMs)
    }`,
    reason: { kind: "justRecovered", node: one.node, outages: one.count, waitMs: one.waitMs },
    ...one.count === 1 && { actionable: false },
  };
  const isStop = change.case === "repairConfig" || change.case === "task";
  const about = { name: "doubtfulVoter", step: "stop", of: stopped.node ?? stopped.id } as const;
  return isStop ? unlessAccepted(history.seen, refusal, about) : refusal;
}

/** The observation for reports. A voter that keeps failing has not proven itself by one good check. */
export function withFlapping(history: History): Observation {
  const { seen } = history, flapping = recovered(history).filter(({ count }) => count > 1);
  if (flapping.length === 0) return seen;
  const members = seen.members.map((m): Member => {
    const one = flapping.find(({ node }) => node === m.node);
    return one === undefined ? m : { unproven: { lacks: "stability", why: `it ${pastOf(one)}` }, ...m };
  });
  return recount({ ...seen, members });
}

export const flappingNotices = (history: History): readonly Notice[] =>
  recovered(history).filter(({ count }) => count > 1).map((one) => ({
    code: "network",
    text: `${one.node} ${pastOf(one)}: check its network and its host`,
  }));
