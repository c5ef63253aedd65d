/**
 * What the facts of a node say about its member's process.
 *
 * @module
 */
import type { NodeFacts } from "./node.ts";

/** systemd is waiting for the process to become ready. The member is loading its data, or connecting to the others. */
export const isStarting = (facts: NodeFacts): boolean =>
  facts.process === "yes" && facts.unit.active === "activating";

/**
 * systemd keeps restarting the process, because it exits or exceeds the unit's timeout. A start by Quorate allows
 * `policy.joinTimeout` and resets the count of restarts, so this becomes true again only if that start fails.
 */
export const keepsFailingToStart = (facts: NodeFacts): boolean =>
  isStarting(facts) && (facts.unit.restarts ?? 0) > 0;

/** Whether the member reports that it has a leader. */
export const reportsLeader = ({ view }: NodeFacts): boolean =>
  view?.local === "yes" || view?.leaderless === "no";

/** Whether the member is in a crash loop, although the check happened to find a running process. */
export const isBetweenCrashes = (facts: NodeFacts): boolean =>
  keepsFailingToStart(facts) || (facts.activity?.crashLoop !== undefined && !reportsLeader(facts));

/** The unit has failed, or its supervisor keeps restarting it. It does not matter whether a process runs at this moment. */
export const hasFailed = (facts: NodeFacts): boolean =>
  facts.unit.active === "failed" || (facts.process === "no" && facts.unit.active === "activating") ||
  isBetweenCrashes(facts);

/** `failed`: the member has exited with a fault, or keeps crashing. `running` does not mean that it serves. */
type Condition = "unreachable" | "failed" | "stopped" | "running" | "unknown";

/** The condition of a member, which the screen, the alerts and the history each put into their own words. */
export function conditionOf(facts: NodeFacts | undefined): Condition {
  if (!facts?.reached) return "unreachable";
  // A member that was started by hand serves although its unit has failed.
  if (hasFailed(facts) && facts.view?.local !== "yes") return "failed";
  if (facts.process === "unknown") return "unknown";
  return facts.process === "yes" ? "running" : "stopped";
}

export const isDown = (condition: Condition): boolean => condition === "failed" || condition === "stopped";

/**
 * Matches the last error of a process that was stopped or killed by a signal. A JVM then exits with 128 plus the
 * signal's number.
 */
const BY_SIGNAL = /(killed with SIG(HUP|INT|KILL|TERM)[^()]*|exit code (129|130|137|143))\)?$/;

export const isExitBySignal = (error: string | undefined): boolean => BY_SIGNAL.test(error ?? "");

/**
 * The error with which a member has failed, or keeps crashing. A start that has timed out does not count, because the
 * member may only have been waiting for a quorum.
 */
export function ownErrorOf(facts: NodeFacts | undefined): string | undefined {
  if (facts === undefined || facts.unit.result === "timeout") return undefined;
  if (facts.changedSinceExit !== undefined) return undefined;
  const error = facts.activity?.crashLoop?.line ?? (hasFailed(facts) ? facts.lastError : undefined);
  return isExitBySignal(error) ? undefined : error;
}

/** The member has failed, and there is no log that could say why. */
export const hasExitedSilently = (facts: NodeFacts | undefined): boolean =>
  /^exit code \d+$|\bhas no logger\b/.test(ownErrorOf(facts) ?? "");

/** The process runs but does not respond, not even with "no leader". The process or its disk hangs. */
export const isMute = (facts: NodeFacts | undefined): boolean =>
  facts?.process === "yes" && facts.view?.local === "unknown";

/** A process outside the idle unit holds the service's port. Without a latch, the config may name the wrong unit. */
export const mayRunElsewhere = ({ process, unit, view, latch }: NodeFacts): boolean =>
  process === "no" && unit.active === "inactive" && view !== undefined && latch === "none";

/** Whether the member is configured with an address that its host no longer has. */
export const hasMoved = (facts: NodeFacts | undefined): boolean => facts?.staleAddress !== undefined;

/** Describes a member that Quorate has started, and whose process has ended since. */
export function exitedAgainText(facts: NodeFacts): string {
  const error = facts.lastError ?? ownErrorOf(facts);
  return `${facts.node} was started and has exited again${error === undefined ? "" : `: ${error}`}`;
}

export const movedText = ({ node, staleAddress }: NodeFacts): string =>
  `the member on ${node} has the address ${staleAddress}, which its host no longer has`;

/** The error that suggests that the data on a node is damaged. */
export const damageError = (facts: NodeFacts | undefined): string | undefined =>
  facts?.data.state === "damaged" ? facts.data.why : facts?.activity?.damage ??
    (facts?.activity?.crashLoop?.damaged ? facts.activity.crashLoop.line : undefined);

/** The process that the check found logs that its data is damaged. This remains true in a prediction of its stop. */
export const logsDamage = (facts: NodeFacts | undefined): boolean =>
  facts !== undefined &&
  (facts.activity?.damage !== undefined || facts.notices.some(({ isDamage }) => isDamage));

/** The member logs damaged data, or has exited with such an error. The moment of the check does not matter. */
export const reportsDamage = (facts: NodeFacts | undefined): boolean =>
  logsDamage(facts) || facts?.activity?.crashLoop?.damaged === true || facts?.data.suspected === true;

/** Describes the members that report damaged data. Undefined if none does. */
export function loggedDamageText(members: readonly NodeFacts[]): string | undefined {
  const damaged = members.filter(reportsDamage).map(({ node }) => node);
  return damaged.length === 0 ? undefined : `the log on ${damaged.join(", ")} reports damaged data`;
}
