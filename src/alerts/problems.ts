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
import { hasUntrustedHostKey, isUrgent, nodesOf, type Problem } from "../model/problems/problem.ts";
import { isAboutCutOff } from "../model/policy/cut_off_config.ts";
import { isRefusal, keyOf, needsOperator, type Refusal } from "../model/problems/refusal.ts";
import { failedByHook, type RunSummary } from "./run_summary.ts";
import { isUpgradePause } from "../report/headline.ts";

/** A problem, with what an incident needs to report it once. */
export type TrackedProblem = Problem & {
  /** The kind of alert that the problem sends. */
  readonly kind: "quorumLost" | "failure" | "refusal";
  /** Identifies the problem within its incident, for as long as it lasts. */
  readonly key: string;
  /** The problem often clears without an operator, so its alert waits for `policy.alertAfter`. */
  readonly mayPass: boolean;
};

const QUORUM = "quorum";

/** The fingerprint of a lost quorum of this service. */
export const quorumFingerprint = (service: string): string => hashOf([service, QUORUM]);

/** The problems that need an operator, the worst first. */
export function problemsOf(summary: RunSummary): readonly TrackedProblem[] {
  if (summary.end === undefined) return [];
  const decisive = decisiveProblems(summary);
  const standing = (summary.seen?.troubles ?? []).map((refusal) => {
    return tracked(summary.service, refusal, !isUrgent(refusal));
  });
  return [...decisive, ...standing.filter(({ key }) => decisive.every((other) => other.key !== key))];
}

/** The problems that have ended the run. A problem that Quorate is going to repair opens no incident. */
function decisiveProblems(summary: RunSummary): readonly TrackedProblem[] {
  const { service, end, refusals } = summary;
  const evidence = end?.why ?? "";
  switch (end?.outcome) {
    case "failed":
      if (failedByHook(summary)) return [];
      return [{
        evidence,
        kind: "failure",
        key: hashOf([service, changeOf(summary) ?? "run"]),
        mayPass: false,
      }];
    case "quorumLost":
      return [{
        evidence,
        ...refusals[0],
        kind: "quorumLost",
        key: quorumFingerprint(service),
        mayPass: false,
      }];
    case "refused":
    case "unfinished":
      return refusals.filter((refusal) => needsOperator(refusal) && !isUpgradePause(refusal))
        // A config that looks cut off has its own incident.
        .filter((refusal) => !isAboutCutOff(refusal))
        .map((refusal) => tracked(service, refusal, isTransient(refusal, summary)));
    default:
      return [];
  }
}

const tracked = (service: string, refusal: Refusal, mayPass: boolean): TrackedProblem => ({
  ...refusal,
  kind: "refusal",
  key: hashOf([service, aboutOf(refusal)]),
  mayPass: mayPass && !hasUntrustedHostKey(refusal),
});

/** The keys that an alert about this problem reports. A host that is missing from a lost quorum gets no alert of its own. */
export function coveredKeys(service: string, { key, reason }: TrackedProblem): readonly string[] {
  const missing = reason?.kind === "quorumLost" ? reason.missing : [];
  return [key, ...missing.map((node) => hashOf([service, ["host", node]]))];
}

/**
 * Whether the problem often clears without an operator, as a reboot or a short network fault does. A lost host counts
 * only while the service is seen to have its quorum, because otherwise its loss may have cost the quorum.
 */
function isTransient({ reason }: Refusal, { seen }: RunSummary): boolean {
  switch (reason?.kind) {
    case "reachesNobody":
    case "leaseUnknown":
      return true;
    case "memberSilent":
    case "unreachable":
    case "notLocked":
      return seen?.state === "held";
    default:
      return false;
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
    case "reachesNobody":
    case "leaseUnknown":
    case "quorumLost":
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
  return problems.map(({ kind: _kind, key: _key, mayPass: _mayPass, ...problem }): Problem => problem)
    .filter(isRefusal).filter((refusal) => !decisive.has(keyOf(refusal)));
}
