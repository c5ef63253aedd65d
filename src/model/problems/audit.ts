/**
 * What each failure would do to a service.
 *
 * @module
 */
import type { Assessment } from "./assessment.ts";
import type { Diagnosis } from "./diagnosis.ts";
import type { Observation } from "../facts/observation.ts";
import type { Problem } from "./problem.ts";
import type { Quorum } from "../quorum/quorum.ts";

/** The failures that an audit considers, in the order of its rows. */
export const auditEvents = [
  "processCrash",
  "diskLoss",
  "hostLoss",
  "zoneLoss",
  "powerLoss",
  "databaseFull",
  "certificateExpiry",
  "patchDay",
  "totalLoss",
  "managerLoss",
] as const;
export type AuditEvent = typeof auditEvents[number];

/**
 * The possible outcomes of a failure, the worst first. `dangerous`: the set-up makes the failure worse, with lost
 * writes, a second cluster or an outage.
 */
export const auditOutcomes = [
  "dangerous",
  "unprotected",
  "unknown",
  "alertOnly",
  "handled",
  "notApplicable",
] as const;
export type AuditOutcome = typeof auditOutcomes[number];

/** What makes an event dangerous. */
type Trap =
  | "noMargin"
  | "cannotStart"
  | "secondCluster"
  | "emptyVote"
  | "emptyCluster"
  | "notAtBoot"
  | "volatileData"
  | "noFlush"
  | "expired"
  | "uncoordinatedStops";

export interface AuditFinding extends Problem {
  /** Omitted for a finding that only adds detail, and does not decide the outcome of its row. */
  readonly outcome?: AuditOutcome;
  readonly trap?: Trap;
}

export interface AuditRow {
  readonly event: AuditEvent;
  /** The outcome of the first finding. */
  readonly outcome: AuditOutcome;
  /** The findings of this row, the worst first. */
  readonly findings: readonly AuditFinding[];
}

/** The copy of the data on one node. It is `newest` if no readable copy has later writes. */
export interface DataCopy {
  readonly node: string;
  readonly state: "newest" | "older" | "damaged" | "none" | "unknown";
  /** Where the log of this copy ends, or why that is not known. */
  readonly text: string;
}

/** A service that is down now. */
export interface Outage {
  readonly problems: readonly string[];
  readonly diagnoses: readonly Diagnosis[];
  readonly copies: readonly DataCopy[];
}

export interface Audit {
  readonly name: string;
  readonly plugin: string;
  readonly state: Observation["state"];
  readonly quorum: Quorum;
  readonly assessment: Assessment;
  /** The evidence about each member that is not healthy. Omitted if there are none. */
  readonly diagnoses?: readonly Diagnosis[];
  /** What manages the service today. */
  readonly management: string;
  /** The files that another tool owns, and the consequences for Quorate. Omitted if no such tool was recognized. */
  readonly otherOwner?: readonly Problem[];
  /** False if some checks could not run, because a member is unhealthy or a host did not answer. */
  readonly complete: boolean;
  readonly rows: readonly AuditRow[];
  /** The next command towards unattended operation. Omitted if the set-up is complete. */
  readonly next?: string | undefined;
  /** Omitted if the service accepts writes, or has never existed. */
  readonly outage?: Outage;
}

/**
 * The exit code of `audit`: 4 if a quorum is lost, 3 if a row is dangerous, 1 if the audit is incomplete, and 2 if a
 * row is unprotected.
 */
export function auditExitCode(audits: readonly Audit[]): number {
  const hasOutcome = (outcome: AuditOutcome): boolean =>
    audits.some(({ rows }) => rows.some((row) => row.outcome === outcome));
  if (audits.some(({ state }) => state === "lost")) return 4;
  if (hasOutcome("dangerous")) return 3;
  if (audits.some(({ complete }) => !complete)) return 1;
  return hasOutcome("unprotected") ? 2 : 0;
}
