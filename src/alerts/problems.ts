/**
 * Lists the problems of a run. Each has a fingerprint, so it is reported once, regardless of its wording and of other
 * problems.
 *
 * @module
 */
import { lasting } from "../report/format.ts";
import { createHash } from "node:crypto";
import { needsPerson, type Refusal } from "../model/refusal.ts";
import type { Account } from "./run_summary.ts";
import { isUpgradePause } from "../report/headline.ts";

/** Kinds of messages that say that something is wrong, the worst first. */
const WRONG = ["quorumLost", "failure", "refusal"] as const;
type Wrong = typeof WRONG[number];

export interface Trouble {
  readonly kind: Wrong;
  /** The same for what is the same trouble. */
  readonly fingerprint: string;
  /** Left out: a step that failed. */
  readonly refusal?: Refusal;
  /** It may pass by itself, as a blip of the network does: it is told once it has lasted for `policy.alertAfter`. */
  readonly patient: boolean;
  /** Fingerprints of what this one says as well: a host that is missing from a lost quorum is no news afterwards. */
  readonly covers: readonly string[];
}

const QUORUM = "quorum";

/** The fingerprint of a lost quorum of this service. */
export const quorumFingerprint = (service: string): string => hashOf([service, QUORUM]);

/** What needs a person, the worst first. */
export function troublesOf(account: Account): readonly Trouble[] {
  const { service, end, refusals, seen } = account;
  const of = (kind: Wrong, about: unknown, refusal?: Refusal, patient = false): Trouble => ({
    kind,
    fingerprint: hashOf([service, about]),
    ...(refusal === undefined ? {} : { refusal }),
    patient,
    covers: refusal?.reason?.kind === "quorumLost"
      ? refusal.reason.missing.map((node) => hashOf([service, ["host", node]]))
      : [],
  });
  const asking = refusals.filter((r) => needsPerson(r) && !isUpgradePause(r)).map((r) =>
    of("refusal", aboutOf(r), r, mayPass(r, account))
  );
  const found = end?.outcome === "failed"
    ? [of("failure", changeOf(account) ?? "run")]
    : end?.outcome === "quorumLost"
    ? [of("quorumLost", QUORUM, refusals[0])]
    : end?.outcome === "refused" || end?.outcome === "unfinished"
    ? asking
    : [];
  const standing = (seen?.troubles ?? []).map((r) =>
    of("refusal", aboutOf(r), r, r.reason?.kind !== "refusesWrites" && r.reason?.kind !== "diverged")
  );
  const known = new Set(found.map((t) => t.fingerprint));
  return end === undefined ? [] : [...found, ...standing.filter((t) => !known.has(t.fingerprint))];
}

/**
 * Whether it often ends by itself, as a reboot or a short fault of a network does. A lost host counts only while the service
 * is seen to have its quorum: otherwise the host may have taken the quorum with it.
 */
function mayPass({ reason }: Refusal, { seen }: Account): boolean {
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

/** Whether this trouble of a service is one of the management node itself, and so of all its services at once. */
export const isOfManager = (service: string, fingerprint: string): boolean =>
  ["reachesNobody", "leaseUnknown"].some((about) => hashOf([service, about]) === fingerprint);

/** As the tries of a change are counted: "add:n4". */
function changeOf({ changes }: Account): string | undefined {
  const last = changes.at(-1);
  if (last === undefined) return undefined;
  return last.case === "replace" ? `add:${last.subject.split("→").at(-1)}` : `${last.case}:${last.subject}`;
}

/** What a refusal is about. Errors come and go in other words, and a host is off all the same. */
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
export const standingOf = (troubles: readonly Trouble[], account: Account): readonly Refusal[] =>
  troubles.flatMap(({ refusal }) =>
    refusal === undefined || account.refusals.includes(refusal) ? [] : [refusal]
  );
