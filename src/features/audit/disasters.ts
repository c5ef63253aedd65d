/**
 * The rows for the loss of all data, and for the loss of the management node.
 *
 * @module
 */
import type { AuditFinding } from "../../model/problems/audit.ts";
import { problemsIn } from "../../model/problems/readiness.ts";
import { emptyStartOf, guardFix } from "./member_failures.ts";
import {
  adviceOf,
  type AuditInput,
  type Management,
  needsOperator,
  notReady,
  votersOf,
} from "./situation.ts";

const BACKUP = "policy.backup: { every: 6h, copyTo: [URL], encryptTo: [KEY] }";
const minute = (ms: number): string => `${new Date(ms).toISOString().slice(0, 16).replace("T", " ")}Z`;

export function totalLoss(situation: AuditInput): readonly AuditFinding[] {
  const starts = votersOf(situation).filter(({ tests }) => tests).map((voter) =>
    emptyStartOf(situation, voter).does
  );
  // If a majority starts empty and asks its peers first, none of them gets an answer. They then form a new cluster with
  // the former ids.
  const formsAgain = starts.includes("foundsCluster") ||
    starts.filter((does) => does === "asksFirst").length >= situation.checked.seen.quorum.needed;
  const trap = {
    outcome: "dangerous",
    trap: "emptyCluster",
    evidence: "clients get a new, empty cluster",
    unblock: guardFix(situation),
  } as const;
  return [...formsAgain ? [trap] : [], ...restoreLimit(situation), ...restore(situation)];
}

/**
 * The finding that the service cannot be restored by design. Backups do not help against that, so it is reported with
 * or without them.
 */
const restoreLimit = ({ readiness }: AuditInput): readonly AuditFinding[] =>
  problemsIn(readiness).filter(({ byDesign, neededFor }) => byDesign && neededFor.includes("restore")).slice(
    0,
    1,
  )
    .map(({ evidence, unblock }) => ({
      outcome: "unprotected",
      evidence: `a restore would be refused: ${evidence}`,
      unblock,
    }));

/** The findings for restoring from a backup. A restore always needs an operator (S19), so the best outcome is an alert. */
function restore(situation: AuditInput): readonly AuditFinding[] {
  const { management, run: { backups, service, target: { policy } }, checked: { seen } } = situation;
  const unprotected = (
    evidence: string,
    unblock: string,
  ) => [{ outcome: "unprotected", evidence, unblock } as const];
  if (backups === undefined || service.cannotRestore === undefined) {
    return [{
      outcome: "unknown",
      evidence: "the plugin has no backups",
      unblock: "export the data with the service's own tools",
    }];
  }
  if (seen.backups === undefined) return unprotected("no backups are scheduled", BACKUP);
  const { newestMs, verifiedMs, copies, problems, skipped } = seen.backups;
  const skips = skipped === undefined || problems.length > 0 ? [] : unprotected(
    `the daily backup was skipped: ${skipped}`,
    `correct that; then quorate backup ${service.name}`,
  );
  if (newestMs === undefined && skips.length > 0) return skips;
  if (newestMs === undefined) return unprotected("there is no backup yet", `quorate backup ${service.name}`);
  const newest = `the backup of ${minute(newestMs)}`;
  const tests = management?.drill?.checks.filter(({ part }) => part === "restore") ?? [];
  const failed = tests.find(({ result }) => result === "failed");
  const drill = `quorate drill ${service.name}`;
  if (failed !== undefined) {
    return unprotected(
      `the last drill could not restore: ${failed.evidence}`,
      `${failed.unblock}; then ${drill}`,
    );
  }
  const gap = policy.readOnly === undefined ? notReady(situation, "restore") : undefined;
  if (gap !== undefined) {
    return [{
      outcome: gap.certainty === "unknown" ? "unknown" : "unprotected",
      evidence: `a restore ${gap.certainty === "unknown" ? "may" : "would"} fail: ${gap.evidence}`,
      ...adviceOf(gap),
    }];
  }
  const [stale] = problems;
  const isProven = tests.length > 0 && tests.every(({ result }) => result === "passed");
  const identityFlag = backups.policy.encryptTo === undefined ? "" : " --identity KEY";
  // The last drill may have restored a local backup, before the config had these targets.
  const areCopiesProven = isProven && copies.every(({ url }) => tests.some(({ subject }) => subject === url));
  const drillAdvice = areCopiesProven ? undefined : `${drill}${identityFlag} proves that a backup copy opens`;
  const day = management?.drill?.endedAt.slice(0, 10);
  return [
    ...skips,
    ...stale === undefined ? [] : unprotected(stale.evidence, stale.unblock),
    ...isProven || verifiedMs !== undefined
      ? []
      : [{ outcome: "unknown", evidence: "no backup was restored as a test", unblock: drill } as const],
    ...needsOperator(
      situation,
      `you restore ${newest}${policy.readOnly === undefined ? "" : " by hand"}`,
      copies.length === 0 ? `${BACKUP} keeps a backup copy off this machine` : drillAdvice,
      "quorumLost",
    ),
    ...isProven ? [{ evidence: `the drill of ${day} restored a backup and read it back` }] : [],
    ...copies.map(({ url, takenMs }) => ({
      evidence: `${url} has ${takenMs === undefined ? "no copy yet" : `the backup of ${minute(takenMs)}`}`,
    })),
  ];
}

/**
 * The findings for the loss of the management node. A dead node sends no alert, and Quorate cannot see other managers
 * or the operator's monitoring.
 */
export function managerLoss(
  { management, run: { service }, checked: { seen } }: AuditInput,
): readonly AuditFinding[] {
  if (management === undefined) return [{ outcome: "notApplicable", evidence: "there is none" }];
  const ca = service.certificates?.issue?.ca;
  return [
    reactionToManagerLoss(management),
    { evidence: "the cluster keeps serving without it" },
    ...seen.backups?.copies.length === 0 ? [{ evidence: "the only backups are on it", unblock: BACKUP }] : [],
    ...ca === undefined
      ? []
      : [{ evidence: `the key of the CA is on it, in ${ca}`, unblock: "keep a copy elsewhere" }],
  ];
}

function reactionToManagerLoss({ hasLeases, hasHeartbeat, hasMetrics, broken }: Management): AuditFinding {
  if (hasLeases) {
    return {
      outcome: "unknown",
      evidence: "another one takes over, if one runs",
      unblock: "run `quorate audit` there too",
    };
  }
  if (hasHeartbeat) {
    return {
      outcome: "unknown",
      evidence: "the heartbeat stops, which only its monitor can report",
      unblock: "check that the monitor notifies someone",
    };
  }
  if (!hasMetrics) {
    return {
      outcome: "unprotected",
      evidence: "repairs and alerts stop unnoticed",
      unblock: "alerts: { heartbeat: URL }, or metrics: { textfile: FILE } and the shipped Prometheus rules",
    };
  }
  if (broken.metrics !== undefined) {
    return { outcome: "unprotected", evidence: broken.metrics.evidence, ...adviceOf(broken.metrics) };
  }
  return {
    outcome: "unknown",
    evidence: "only your monitoring can notice",
    unblock: "check that Prometheus has the rule QuorateNotRunning",
  };
}
