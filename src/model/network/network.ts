/**
 * Network paths between the nodes of a service, and what they mean for the number of failures that it tolerates.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import { advise, adviseAll } from "../advice/advise.ts";
import { healthyLeaders, leaderLimitOf } from "../quorum/eligible_leaders.ts";
import { hostAndPort } from "./endpoint.ts";
import type { Problem } from "../problems/problem.ts";
import type { Member } from "../facts/member.ts";
import { type Quorum, quorumOf } from "../quorum/quorum.ts";

/** A TCP connection from one node to a port of another. */
export interface Path {
  readonly from: string;
  readonly to: string;
  readonly address: string;
  readonly port: number;
  readonly use: "peer" | "client";
  /**
   * The node's address in the config. Only set if `address` and `port` come from the member list, and differ from the
   * node's own.
   */
  readonly configured?: string;
}

/** A path on which no connection can be opened, or no large write arrives. */
export interface BlockedPath extends Path {
  /** The error of the attempt, such as `timed out`. */
  readonly why: string;
  /** One end is the leader and the other follows it, so they exchange messages over connections in the other direction. */
  readonly bridged?: true;
  /** Connections open, but full-size packets are lost. */
  readonly onlyLarge?: true;
}

/** The kernel also gives this error if a firewall rejects with "administratively prohibited", as firewalld does. */
const NO_ROUTE = "no route to host";
const UNKNOWN_NAME = "unknown name";

const connectionText = ({ from, to, address, port, use }: Path): string =>
  `${from} cannot reach ${to} at ${address}, ${use} port ${port}`;

/** Formats a blocked path, for example "n1 cannot reach n4 at 10.0.0.14, peer port 2380 (timed out)". */
export function pathText(path: BlockedPath): string {
  const { from, to, address, why, onlyLarge } = path;
  if (onlyLarge) return `large packets from ${from} to ${to} at ${address} are lost`;
  return `${connectionText(path)} (${why === NO_ROUTE ? `rejected by a firewall, or ${why}` : why})`;
}

/** Formats several blocked paths. The one long error is not repeated for the paths that follow it. */
export const pathsText = (paths: readonly BlockedPath[]): string =>
  paths.map((path, index) =>
    path.why === NO_ROUTE && paths[index - 1]?.why === NO_ROUTE ? connectionText(path) : pathText(path)
  ).join("; ");

/** The effect of following `pathAdvice`: a member whose advertised address is wrong needs a restart to change it. */
export function effectOfPathAdvice(paths: readonly BlockedPath[]): Pick<Problem, "effect"> {
  const recorded = paths.filter((path) =>
    path.configured !== undefined && !path.onlyLarge && path.why !== UNKNOWN_NAME
  );
  if (recorded.length === 0) return {};
  const nodes = [...new Set(recorded.map(({ to }) => to))];
  const otherwise = pathAdvice(paths, false);
  return { effect: { does: "restarts", nodes, ...otherwise !== "" && { otherwise } } };
}

/** The advice on how to unblock these paths. */
export function pathAdvice(all: readonly BlockedPath[], mayRestart = true): AdviceText {
  const unresolved = all.filter(({ why }) => why === UNKNOWN_NAME);
  const blocked = all.filter((path) => !path.onlyLarge && !unresolved.includes(path));
  const toAdvertised = blocked.filter((path) => path.configured !== undefined);
  const toConfigured = blocked.filter((path) => path.configured === undefined);
  const lossyPairs = new Set(
    all.filter((path) => path.onlyLarge).map(({ from, to }) => [from, to].sort().join(" and ")),
  );

  const advice = [...Map.groupBy(toAdvertised, ({ to }) => to)].map(([to, paths]) =>
    advertisedAddressAdvice(to, paths, mayRestart)
  );
  if (unresolved.length > 0) advice.unshift(nameAdvice(unresolved));
  if (toConfigured.length > 0) advice.push(openPorts(toConfigured));
  if (lossyPairs.size > 0) {
    advice.push(
      advise({ correct: `the MTU or the packet filter between ${[...lossyPairs].join(", and between ")}` }),
    );
  }
  return adviseAll(advice.filter((text) => text !== ""));
}

/** The advice for names that do not resolve, or that resolve to another host. */
export function nameAdvice(paths: readonly Pick<Path, "from" | "address">[]): AdviceText {
  const listOf = (key: "from" | "address"): string =>
    [...new Set(paths.map((path) => path[key]))].sort().join(", ");
  return advise({ correct: listOf("address"), in: `/etc/hosts or DNS for ${listOf("from")}` });
}

/**
 * The advice if the member list has an unreachable address for the node `to`, which differs from its address in the
 * config.
 */
function advertisedAddressAdvice(to: string, paths: readonly Path[], mayRestart: boolean): AdviceText {
  const listOf = (field: (path: Path) => string | undefined): string =>
    [...new Set(paths.map(field))].join(", ");
  const endpoints = listOf(({ address, port }) => hostAndPort(address, port));
  const sources = listOf(({ from }) => from);
  const configured = listOf((path) => path.configured);
  const isLoopback = paths.every(({ address }) => /^(localhost$|127\.|::1$)/.test(address));
  return advise(
    !isLoopback && { leadTo: [endpoints, `${to} from ${sources}`] },
    "or",
    mayRestart && { set: `${configured} as the advertised address of ${to}`, which: "needs a restart" },
  );
}

/** The advice to open blocked ports, for example "open TCP port 2380 and 2379 of n4 for n1, n2". */
function openPorts(blocked: readonly Path[]): AdviceText {
  const targets = [...Map.groupBy(blocked, (p) => p.to)].map(([to, paths]) => {
    const ports = new Set(paths.map(({ port }) => port));
    const sources = new Set(paths.map(({ from }) => from));
    return `TCP port ${[...ports].join(" and ")} of ${to} for ${[...sources].join(", ")}`;
  });
  return advise({ open: targets.join(", and ") });
}

/**
 * Counts the quorum of these members. All rules and all output use this count. An unproven voter counts for the present
 * quorum, but not for the number of tolerated failures.
 */
export function quorumOver(members: readonly Member[], blocked: readonly BlockedPath[] = []): Quorum {
  const quorum = countOf(members, blocked);
  const unproven = members.filter((m) => m.role === "voter" && m.health === "healthy" && m.unproven).length;
  if (unproven === 0) return quorum;
  const proven = countOf(members.map((m) => m.unproven ? { ...m, health: "unknown" } : m), blocked);
  return { ...quorum, margin: Math.min(quorum.margin, Math.max(0, proven.margin)), unproven };
}

/** The service also stops with the last healthy voter that may lead, however many votes are left. */
function countOf(members: readonly Member[], blocked: readonly BlockedPath[]): Quorum {
  const quorum = countVotes(members, blocked);
  const limit = leaderLimitOf(members);
  if (limit === undefined) return quorum;
  const leaders = healthyLeaders(limit).length;
  return leaders - 1 < quorum.margin ? { ...quorum, margin: leaders - 1, leaders } : quorum;
}

/**
 * With blocked peer ports, only the largest group of healthy voters that all reach each
 * other is sure to elect a leader after any failure, so the margin is counted from that group. While one voter still reaches a
 * majority, the quorum is held and the margin is at least 0.
 */
function countVotes(members: readonly Member[], blocked: readonly BlockedPath[]): Quorum {
  const voters = members.filter((m) => m.role === "voter");
  const healthy = voters.filter((m) => m.health === "healthy").map((m) => m.node ?? m.id);
  const quorum = quorumOf(voters.length, healthy.length);
  const cuts = blocked.filter((p) => p.use === "peer" && healthy.includes(p.from) && healthy.includes(p.to));
  if (cuts.length === 0) return quorum;
  const broken = cuts.filter((p) => p.bridged !== true);
  const canLead = healthy.some((a) => healthy.filter((b) => !isCut(broken, a, b)).length >= quorum.needed);
  const margin = largestGroup(healthy, cuts) - quorum.needed;
  const largeWriteMargin = votersWithLargeWrites(voters, healthy, cuts) - quorum.needed;
  return { ...quorum, margin: Math.min(largeWriteMargin, canLead ? Math.max(0, margin) : margin) };
}

/**
 * How many voters are sure to receive a large write. Votes and heartbeats still get through a path that loses only
 * large packets, so a leader that cannot replicate may stay leader. Without a healthy leader, any voter may win the
 * election.
 */
function votersWithLargeWrites(
  voters: readonly Member[],
  healthy: readonly string[],
  cuts: readonly BlockedPath[],
): number {
  const lossy = cuts.filter((p) => p.onlyLarge);
  const leader = voters.find((m) => m.leader && m.health === "healthy");
  const candidates = leader === undefined ? healthy : [leader.node ?? leader.id];
  return Math.min(...candidates.map((from) => healthy.filter((to) => !isCut(lossy, from, to)).length));
}

const isCut = (cuts: readonly Path[], one: string, other: string): boolean =>
  cuts.some(({ from, to }) => (from === one && to === other) || (from === other && to === one));

/** The size of the largest set of these nodes in which no path between two nodes is blocked. */
function largestGroup([first, ...rest]: readonly string[], cuts: readonly Path[]): number {
  if (first === undefined) return 0;
  const reached = rest.filter((other) => !isCut(cuts, first, other));
  const withFirst = 1 + largestGroup(reached, cuts);
  return reached.length === rest.length ? withFirst : Math.max(withFirst, largestGroup(rest, cuts));
}
