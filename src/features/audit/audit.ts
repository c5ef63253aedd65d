/**
 * Predicts what each failure would do to a service. Pure.
 *
 * @module
 */
import {
  type Audit,
  type AuditEvent,
  auditEvents,
  type AuditFinding,
  auditOutcomes,
  type AuditRow,
  type DataCopy,
} from "../../model/problems/audit.ts";
import type { Verdict } from "../../model/runs/change.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { ownerProblems } from "../../observe/other_owner.ts";
import { voters } from "../../model/facts/observation.ts";
import { stateText } from "../../report/format.ts";
import { commandsOf, type Invocation } from "../../report/next_action.ts";
import { managerLoss, totalLoss } from "./disasters.ts";
import { patchDay, powerLoss } from "./host_restarts.ts";
import { certificateExpiry, databaseFull } from "./limits.ts";
import { diskLoss, hostLoss, processCrash, zoneLoss } from "./member_failures.ts";
import { type AuditInput, votersOf } from "./situation.ts";
import type { Assessment } from "../../model/problems/assessment.ts";
import type { Diagnosis } from "../../model/problems/diagnosis.ts";

const ROWS: Readonly<Record<AuditEvent, (situation: AuditInput) => readonly AuditFinding[]>> = {
  processCrash,
  diskLoss,
  hostLoss,
  zoneLoss,
  powerLoss,
  databaseFull,
  certificateExpiry,
  patchDay,
  totalLoss,
  managerLoss,
};

/** Builds the audit of one service. `assessment` is that of its present state. */
export function auditOf(situation: AuditInput, assessment: Assessment): Audit {
  const { seen } = situation.checked;
  const { name, plugin } = situation.run.service;
  const { state } = seen;
  const problem = seen.conflicts[0] ?? firstRefusal(assessment.verdict);
  const isClear = state === "held" && seen.conflicts.length === 0 && votersOf(situation).length > 0;
  const unclear: AuditFinding = {
    outcome: "unknown",
    evidence: state === "held" ? "the state of the cluster is unclear" : stateText(state),
  };
  const cause = problem === undefined ? [] : [{ evidence: problem.evidence, unblock: problem.unblock }];
  const commandToClarify = state === "never-formed" ? "quorate plan" : "quorate status";
  const otherOwner = ownerProblems(seen);
  return {
    name,
    plugin,
    state,
    quorum: seen.quorum,
    assessment,
    management: managementText(situation),
    ...otherOwner.length > 0 && { otherOwner },
    complete: isClear && situation.readiness !== undefined &&
      voters(seen).every(({ node = "" }) => situation.hosts[node] !== undefined),
    rows: auditEvents.map((event) =>
      rowOf(event, isClear || event === "managerLoss" ? ROWS[event](situation) : [unclear, ...cause])
    ),
    next: situation.management &&
      (isClear ? nextCommand(situation) : commandToClarify),
  };
}

function firstRefusal(verdict: Verdict): Refusal | undefined {
  if ("refusals" in verdict) return verdict.refusals[0];
  return "refusal" in verdict ? verdict.refusal : undefined;
}

/**
 * Adds the service's present problems to the audit. Their fix is recommended before the steps towards unattended
 * operation.
 */
export function withPresentState(
  audit: Audit,
  { diagnoses, copies }: { readonly diagnoses: readonly Diagnosis[]; readonly copies?: readonly DataCopy[] },
  invocation: Invocation,
): Audit {
  const { assessment } = audit;
  const [way] = assessment.ways;
  const problems = assessment.problems.map(({ evidence }) => evidence);
  return {
    ...audit,
    ...diagnoses.length > 0 && { diagnoses },
    ...problems.length > 0 && way && { next: commandsOf(audit.name, way, invocation)[0] },
    ...copies && { outage: { problems, diagnoses, copies } },
  };
}

const rank = ({ outcome }: AuditFinding): number =>
  outcome === undefined ? auditOutcomes.length : auditOutcomes.indexOf(outcome);

function rowOf(event: AuditEvent, found: readonly AuditFinding[]): AuditRow {
  const findings = found.toSorted((a, b) => rank(a) - rank(b));
  return { event, outcome: findings[0]?.outcome ?? "unknown", findings };
}

function managementText({ management, run: { target: { policy } }, checked: { seen } }: AuditInput): string {
  if (management === undefined) {
    const isAdopted = Object.values(seen.nodes).some(({ latch }) => typeof latch !== "string");
    if (isAdopted) {
      return "Quorate has adopted this cluster. Without its config, this audit assumes that no management node runs.";
    }
    if (policy.readOnly !== undefined) {
      return `No config. Quorate could only observe and back up this cluster: ${policy.readOnly}.`;
    }
    return "No config: this assumes that no tool repairs, monitors or backs up the cluster.";
  }
  const { scheduler, alertsOn, broken } = management;
  if (scheduler !== undefined) {
    const verb = scheduler.certainty === "unknown" ? "may" : "does";
    return `Quorate ${verb} not run unattended: ${scheduler.evidence}.`;
  }
  if (alertsOn === undefined) return "Quorate runs unattended, but has no alerts.";
  if (broken.alerts) return "Quorate runs unattended, but its alerts fail.";
  return "Quorate runs unattended, and sends alerts.";
}

function nextCommand(
  { management, run: { target: { policy } }, checked: { seen } }: AuditInput,
): string | undefined {
  const isLatched = voters(seen).every(({ node = "" }) => seen.nodes[node]?.latch !== "none");
  if (!isLatched && policy.readOnly === undefined) return "quorate apply";
  if (management?.scheduler !== undefined) return management.scheduler.unblock;
  return seen.backups?.newestMs !== undefined && management?.drill === undefined
    ? "quorate drill"
    : undefined;
}
