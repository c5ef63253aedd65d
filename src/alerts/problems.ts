/**
 * Lists the problems of a run. Each has a fingerprint, so it is reported once, regardless of its wording and of other
 * problems.
 *
 * The fingerprint ignores numbers, so a growing count is no new problem.
 *
 * @module
 */
import { lasting } from "../report/format.ts";
import { createHash } from "node:crypto";
import { hasUntrustedHostKey, nodesOf, type Problem } from "../model/problems/problem.ts";
import { isContradiction, restsOnDoubt } from "../model/problems/contradiction.ts";
import { isAboutCutOff } from "../model/policy/cut_off_config.ts";
import { isRefusal, keyOf, type Refusal } from "../model/problems/refusal.ts";
import type { ReasonKind } from "../model/problems/reason.ts";
import {
  mayBeDown,
  mostUrgent,
  presentProblems,
  type Urgency,
  urgencyOf,
  urgencyOfProblem,
} from "../model/problems/urgency.ts";
import { refusalsOf } from "../model/runs/change.ts";
import { failedByHook, type RunSummary } from "./run_summary.ts";
import { isUpgradePause } from "../report/headline.ts";

/** A problem, with what an incident needs to report it once. */
export type TrackedProblem = Problem & {
  /** The kind of alert that the problem sends. */
  readonly kind: "quorumLost" | "failure" | "refusal";
  /** The kind for a receiver that does not take `kind`. */
  readonly otherKind?: "refusal";
  /** Identifies the problem within its incident, for as long as it lasts. */
  readonly key: string;
  /** Clients are affected. */
  readonly isCritical?: boolean;
  /** The problem often clears without an operator, so its alert waits. */
  readonly mayPass: boolean;
};

const QUORUM = "quorum";

/** The fingerprint of a lost quorum of this service. */
export const quorumFingerprint = (service: string): string => hashOf([service, QUORUM]);

/** All fingerprints that a critical problem can have. So a later run knows which of the sent alerts were critical. */
export const criticalFingerprints = (service: string): readonly string[] =>
  [QUORUM, "reachesNobody", "refusesWrites", "noService"].map((about) => hashOf([service, about]));

/** Recorded like a problem for each channel with an open warning. A critical alert lists other problems, but opens none. */
export const WARNED = "warned";

/** A second check rules out a short fault of the management node's network. */
const CONFIRM_MS = 20_000;

/** How long a problem must last before its alert is due. */
export function delayOf({ mayPass, isCritical }: TrackedProblem, alertAfterMs: number): number {
  if (!mayPass) return 0;
  return isCritical ? Math.min(CONFIRM_MS, alertAfterMs) : alertAfterMs;
}

/** The problems that need an operator or affect clients, the worst first. */
export function problemsOf(summary: RunSummary): readonly TrackedProblem[] {
  const { service, end, refusals, seen, assessed } = summary;
  if (end === undefined) return [];
  const isRefused = end.outcome === "refused" || end.outcome === "unfinished";
  // The config that looks cut off has its own incident, and the pause of an upgrade is reported as a change.
  const isOwn = (refusal: Refusal): boolean => !isAboutCutOff(refusal) && !isUpgradePause(refusal);
  const isDown = assessed !== undefined && mayBeDown(assessed.assessment);
  const found = assessed?.assessment.problems ?? [];
  // Without an answer from any member, the silent hosts are one problem.
  const isBlind = seesNoMember(summary);
  const decisive = (isRefused ? refusals : []).filter(isOwn).slice(0, isBlind ? 1 : undefined).flatMap(
    (refusal, at) => {
      const urgency = isDown && at === 0 ? "clientsAffected" : urgencyOfProblem(refusal);
      if (urgency === "clientsAffected") return [critical(service, refusal, isBlind)];
      const shown = restsOnDoubt(refusal, found) ? found.filter(isContradiction) : [refusal];
      return shown.flatMap((one) => tracked(service, one, isTransient(one, seen?.state === "held")));
    },
  );
  const further = [...seen?.troubles ?? [], ...besideVerdict(summary)].filter(isOwn).flatMap((refusal) =>
    tracked(service, refusal, !AT_ONCE.includes(refusal.reason?.kind))
  );
  const all = [...problemOfEnd(summary), ...decisive, ...further];
  return all.filter(({ key }, at) => all.findIndex((first) => first.key === key) === at)
    .toSorted((one, other) => Number(other.kind === "quorumLost") - Number(one.kind === "quorumLost"));
}

/** The urgency of the state in which a run leaves its service. */
export function urgencyOfRun(summary: RunSummary): Urgency {
  const { assessed, protections, end } = summary;
  return mostUrgent([
    ...problemsOf(summary).map(({ isCritical }) => isCritical ? "clientsAffected" : "needsOperator"),
    assessed === undefined ? "none" : urgencyOf({ ...assessed, protections }),
    end?.outcome === "unfinished" ? "automatic" : "none",
  ]);
}

/** The problems of the final assessment that the run's outcome does not report. */
function besideVerdict({ assessed, end }: RunSummary): readonly Refusal[] {
  if (assessed === undefined || end?.outcome === "quorumLost") return [];
  const ofVerdict = refusalsOf(assessed.assessment.verdict).map(keyOf);
  return presentProblems(assessed.assessment).filter((refusal) => {
    const kind = refusal.reason?.kind;
    // A failed step has its own alert.
    if (kind === "triedJustNow" || kind === "triedInVain") return false;
    // The hosts may have fallen silent during a change, whose failure has then ended the run.
    return kind === "reachesNobody" || !ofVerdict.includes(keyOf(refusal));
  });
}

function problemOfEnd(summary: RunSummary): readonly TrackedProblem[] {
  const { service, end, refusals } = summary;
  const problem = { evidence: end?.why ?? "", mayPass: false };
  if (end?.outcome === "quorumLost") {
    const key = quorumFingerprint(service);
    return [{ ...problem, ...refusals[0], kind: "quorumLost", key, isCritical: true }];
  }
  if (end?.outcome !== "failed" || failedByHook(summary)) return [];
  return [{ ...problem, kind: "failure", key: hashOf([service, changeOf(summary) ?? "run"]) }];
}

/** A problem that Quorate will handle opens no incident. */
function tracked(
  service: string,
  refusal: Refusal,
  mayPass: boolean,
): readonly TrackedProblem[] {
  const urgency = urgencyOfProblem(refusal);
  if (urgency === "needsOperator") {
    const key = hashOf([service, aboutOf(refusal)]);
    return [{ ...refusal, kind: "refusal", key, mayPass: mayPass && !hasUntrustedHostKey(refusal) }];
  }
  return urgency === "clientsAffected"
    ? [critical(service, refusal, refusal.reason?.kind === "reachesNobody")]
    : [];
}

/** Whether the run knows nothing of the cluster, because its hosts are silent. A spare may answer. */
export const seesNoMember = ({ assessed, refusals }: RunSummary): boolean =>
  refusals.some(({ reason }) => reason?.kind === "reachesNobody") ||
  (assessed?.assessment.isMostlySilent === true &&
    Object.values(assessed.seen.nodes).every(({ process }) => process !== "yes"));

function critical(service: string, refusal: Refusal, mayPass: boolean): TrackedProblem {
  const kind = refusal.reason?.kind;
  return {
    ...refusal,
    kind: kind === "refusesWrites" ? "refusal" : "quorumLost",
    otherKind: "refusal",
    key: hashOf([service, kind === "refusesWrites" || kind === "reachesNobody" ? kind : "noService"]),
    isCritical: true,
    mayPass,
  };
}

/** The keys of the hosts that are missing from a lost quorum. Once it has returned, their alerts need not wait. */
export const missingHostKeys = (service: string, { reason }: TrackedProblem): readonly string[] =>
  reason?.kind === "quorumLost" ? reason.missing.map((node) => hashOf([service, ["host", node]])) : [];

/** The alert of a problem that blocks no change waits, unless the problem is one of these. */
const AT_ONCE: readonly (ReasonKind | undefined)[] = ["diverged", "rolledBack", "unstable"];

/**
 * Whether a refusal often clears without an operator, as after a reboot or the restart of a hung member. That counts
 * only while the service is seen to have its quorum, because otherwise the fault may have cost the quorum.
 */
function isTransient({ reason, mayPass }: Refusal, hasQuorum: boolean): boolean {
  switch (reason?.kind) {
    case "leaseUnknown":
      return true;
    case "memberSilent":
    case "unreachable":
    case "notLocked":
      return hasQuorum;
    default:
      return hasQuorum && mayPass === true;
  }
}

/** Whether this is a problem of the management node, and so of all its services at once. */
export const isOfManager = (service: string, fingerprint: string): boolean =>
  ["reachesNobody", "leaseUnknown"].some((about) => hashOf([service, about]) === fingerprint);

/** The key under which the attempts of a change are counted: "add:n4". */
function changeOf({ changes }: RunSummary): string | undefined {
  const last = changes.at(-1);
  if (last === undefined) return undefined;
  return last.case === "replace" ? `add:${last.subject.split("→").at(-1)}` : `${last.case}:${last.subject}`;
}

/** What identifies a refusal across runs. A host that is down stays one problem, although its error text varies. */
function aboutOf(refusal: Refusal): unknown {
  const { rule, reason, evidence } = refusal;
  // A host that was down and returns with a new key needs another action, and so another alert.
  if (hasUntrustedHostKey(refusal)) return ["hostKey", ...nodesOf(refusal)];
  switch (reason?.kind) {
    case undefined:
      return [rule, lasting(evidence)];
    case "unreachable":
    case "memberSilent":
      return ["host", reason.node ?? (reason.kind === "memberSilent" ? reason.member : "")];
    case "triedInVain":
    case "triedJustNow":
      return reason.change;
    case "leaseUnknown":
      return reason.kind;
    default:
      return [rule, reason];
  }
}

/**
 * The fingerprint of a value. Numbers are ignored, because counts and durations change while the problem stays the
 * same.
 */
export const hashOf = (what: unknown): string =>
  createHash("sha256")
    .update(JSON.stringify(what, (_, value) => typeof value === "number" ? undefined : value))
    .digest("hex").slice(0, 16);

/** The refusals of these problems that did not decide how the run ended. */
export function standingOf(problems: readonly TrackedProblem[], summary: RunSummary): readonly Refusal[] {
  const decisive = new Set(summary.refusals.map(keyOf));
  return problems.map((
    { kind: _kind, otherKind: _other, key: _key, isCritical: _is, mayPass: _may, ...problem },
  ): Problem => problem)
    .filter(isRefusal).filter((refusal) => !decisive.has(keyOf(refusal)));
}
