/**
 * Lists the problems of a run. Each has a fingerprint, so it is reported once, regardless of its wording and of other
 * problems.
 *
 * @module
 */
import { lasting } from "../report/format.ts";
import { createHash } from "node:crypto";
import { needsPerson, type Refusal } from "../model/refusal.ts";
import type { RunSummary } from "./run_summary.ts";
import { isUpgradePause } from "../report/headline.ts";

/** The kinds of alert that report a problem. */
type ProblemKind = "quorumLost" | "failure" | "refusal";

export interface Problem {
  readonly kind: ProblemKind;
  /** The fingerprint, which stays the same while the problem lasts. */
  readonly key: string;
  /** Left out: a step that failed. */
  readonly refusal?: Refusal;
  /** It often ends without an operator, so its alert waits for `policy.alertAfter`. */
  readonly mayPass: boolean;
  /** The keys of problems that this one includes: a host that is missing from a lost quorum gets no alert of its own. */
  readonly covers: readonly string[];
}

const QUORUM = "quorum";

/** The fingerprint of a lost quorum of this service. */
export const quorumFingerprint = (service: string): string => hashOf([service, QUORUM]);

/** The problems that need an operator, the worst first. */
export function problemsOf(summary: RunSummary): readonly Problem[] {
  const { service, end, refusals, seen } = summary;
  const of = (kind: ProblemKind, about: unknown, refusal?: Refusal, mayPass = false): Problem => ({
    kind,
    key: hashOf([service, about]),
    ...(refusal === undefined ? {} : { refusal }),
    mayPass,
    covers: refusal?.reason?.kind === "quorumLost"
      ? refusal.reason.missing.map((node) => hashOf([service, ["host", node]]))
      : [],
  });
  const refused = refusals.filter((r) => needsPerson(r) && !isUpgradePause(r)).map((r) =>
    of("refusal", aboutOf(r), r, isTransient(r, summary))
  );
  const found = end?.outcome === "failed"
    ? [of("failure", changeOf(summary) ?? "run")]
    : end?.outcome === "quorumLost"
    ? [of("quorumLost", QUORUM, refusals[0])]
    : end?.outcome === "refused" || end?.outcome === "unfinished"
    ? refused
    : [];
  const standing = (seen?.troubles ?? []).map((r) =>
    of("refusal", aboutOf(r), r, r.reason?.kind !== "refusesWrites" && r.reason?.kind !== "diverged")
  );
  const known = new Set(found.map((t) => t.key));
  return end === undefined ? [] : [...found, ...standing.filter((t) => !known.has(t.key))];
}

/**
 * Whether it often ends without an operator, as a reboot or a short network fault does. A lost host counts only while the service
 * is seen to have its quorum: otherwise the host may have taken the quorum with it.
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

/** What a refusal is about. A host that is down stays one problem, although its error text varies. */
function aboutOf({ rule, reason, evidence }: Refusal): unknown {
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

/** Numbers are left out: they say how often, how long and how many. */
export const hashOf = (what: unknown): string =>
  createHash("sha256")
    .update(JSON.stringify(what, (_, value) => typeof value === "number" ? undefined : value))
    .digest("hex").slice(0, 16);

/** The refusals of these problems that did not decide how the run ended. */
export const standingOf = (problems: readonly Problem[], summary: RunSummary): readonly Refusal[] =>
  problems.flatMap(({ refusal }) =>
    refusal === undefined || summary.refusals.includes(refusal) ? [] : [refusal]
  );
