/**
 * `policy.drill`, and the result of a drill. The result is plain data without secrets, and can be stored as JSON.
 *
 * @module
 */
import type { Problem } from "../problems/problem.ts";

/** `policy.drill`. */
export interface DrillPolicy {
  /** The interval of scheduled drills. Omitted if there is no schedule. */
  readonly everyMs?: number;
  /** The file with the private key that decrypts the copies. */
  readonly identity?: string;
}

/** The parts of a drill. `leadership` and `rebuild` run only with `--live`. */
export const drillParts = ["restore", "spare", "certificate", "alert", "leadership", "rebuild"] as const;
export type DrillPart = typeof drillParts[number];

/**
 * The possible results of a drill's test. `unproven`: the feature is configured, but the test could not be completed.
 * `refused`: a safety rule forbids the test now. `unused`: the config does not use the feature. `unsupported`: the
 * plugin lacks the feature.
 */
export const drillResults = ["passed", "failed", "unproven", "refused", "unused", "unsupported"] as const;

/** One test of a drill. If it has passed, `evidence` is the only field of `Problem` that is set. */
export interface DrillCheck extends Problem {
  readonly part: DrillPart;
  /** What was tested: a backup destination, a spare, a CA or an alert channel. Empty if the test has no such subject. */
  readonly subject: string;
  readonly result: typeof drillResults[number];
  /** The test is unproven only because it could not run at this time. Not stored. */
  readonly isPostponed?: true;
  /** How long the test took. */
  readonly ms?: number;
}

/** The subject of the check that starts the service on a spare. */
export const preflightSubject = (spare: string): string => `${spare} (preflight)`;

/** The drill of one service. Times are ISO 8601 in UTC. */
export interface Drill {
  readonly service: string;
  readonly plugin: string;
  readonly startedAt: string;
  readonly endedAt: string;
  readonly checks: readonly DrillCheck[];
}

/** The overall result. It is `passed` only if a check has passed, and no check is failed, refused or unproven. */
export function verdictOf(
  checks: readonly Pick<DrillCheck, "result">[],
): "passed" | "failed" | "refused" | "unproven" {
  return (["failed", "refused", "unproven", "passed"] as const)
    .find((result) => checks.some((check) => check.result === result)) ?? "unproven";
}
