/**
 * Chooses the one next change from a list of findings.
 *
 * @module
 */
import type { Change, Verdict } from "../model/runs/change.ts";
import { tryKey } from "../model/runs/change_key.ts";
import { holdsPlannedWork, verdictOf } from "../model/policy/deferral.ts";
import { distinct, eachOf, plain, type Refusal } from "../model/problems/refusal.ts";
import { isPlannedWork } from "../rules/policy/planned_work.ts";
import { isAboutShrinking } from "../rules/policy/s10_shrink.ts";
import { due, type Finding, type Input, isChangeOf, refused, wait } from "./input.ts";
import { withKeptVersions } from "./repairs/kept_versions.ts";
import { objectionsTo, policyObjections } from "./objections.ts";
import { findSettingsNeededBy } from "./upkeep/settings_drift.ts";

/**
 * Returns the first change that the rules permit, or else all refusals. A finding of the kind `wait` blocks the
 * findings after it.
 */
export function choose(input: Input, findings: readonly Finding[]): Verdict {
  const refusals: Refusal[] = [];
  let isJoinHeld = false;
  for (const finding of failingLast(input, withKeptVersions(input, findings))) {
    const results = finding.kind === "change" ? askRules(input, finding.change) : [finding];
    // A member stays until all new members have joined.
    if (isJoinHeld && results.some((one) => isChangeOf(one, "remove") && isPlannedWork(input, one.change))) {
      continue;
    }
    if (isChangeOf(finding, "add", "replace") && results.some((one) => isHold(one) || awaitsApproval(one))) {
      isJoinHeld = true;
    }

    for (const result of results) {
      if (result.kind === "change") return result;
      if (result.kind === "wait" && input.mayWait) {
        return { kind: "wait", why: result.why, refusals: eachOf(result.refusal) };
      }
      refusals.push(...eachOf(result.refusal).map(plain));
    }
  }
  // Ask for the permission to shrink last, so that no operator gives it for a removal that is unsafe.
  const isLast = (refusal: Refusal): number => Number(isAboutShrinking(refusal));
  return verdictOf(distinct(refusals).toSorted((one, other) => isLast(one) - isLast(other)));
}

/** Whether the finding is planned work that may not begin now. */
export const isHeldBack = (input: Input, finding: Finding): boolean =>
  finding.kind === "change"
    ? askRules(input, finding.change).some((result) => holdsBack(input, finding.change, result))
    : isHold(finding);

/** `policy.allow` may also hold back a repair, so it counts only if planned work awaits approval. */
const holdsBack = (input: Input, change: Change, result: Finding): boolean =>
  isHold(result) || (awaitsApproval(result) && isPlannedWork(input, change));

const isHold = (finding: Finding): boolean => finding.kind === "refusal" && holdsPlannedWork(finding.refusal);

/**
 * Returns the change, or every objection to it. The policy is asked last, so that no operator approves an unsafe change.
 * If a permitted change needs other settings first, their corrections take its place.
 */
function askRules(input: Input, change: Change): readonly Finding[] {
  const objections = objectionsTo(input, change);
  // A restart that waits anyway must not advise an operator to accept its risk while a member is down.
  const isDegraded = input.seen.members.some(({ health }) => health !== "healthy");
  if (objections.length > 0 && isDegraded && change.case === "repairConfig" && isPlannedWork(input, change)) {
    const holds = policyObjections(input, change).map(refused).filter((one) => holdsBack(input, change, one));
    if (holds.length > 0) return holds;
  }
  if (objections[0]?.passes) return objections.map((objection) => wait(objection.evidence, plain(objection)));
  if (objections.length > 0) return objections.map(plain).map(refused);
  const ofPolicy = policyObjections(input, change);
  if (change.case === "replace" && mayHaveToWait(input, change, ofPolicy)) {
    // The new node may be a voter that the cluster lacks, as after an interrupted repair. Then only the removal waits.
    const join = { case: "add", node: change.node } as const;
    if (!isPlannedWork(input, join)) return askRules(input, join);
  }
  if (ofPolicy.length > 0) return ofPolicy.map(refused);
  const corrections = change.case === "repairConfig" ? [] : findSettingsNeededBy(input, change);
  if (corrections.length === 0) return [due(change)];
  return corrections.flatMap((finding) =>
    isChangeOf(finding, "repairConfig") ? askRules(input, { ...finding.change, neededBy: change }) : [finding]
  );
}

/** The playbook is asked only about the chosen change, so its answer is still unknown. */
const mayHaveToWait = (input: Input, change: Change, ofPolicy: readonly Refusal[]): boolean =>
  ofPolicy.length > 0
    ? ofPolicy.some((one) => holdsBack(input, change, refused(one)))
    : input.judge.hooks?.includes("beforeChange") === true && isPlannedWork(input, change);

const awaitsApproval = (finding: Finding): boolean =>
  finding.kind === "refusal" && finding.refusal.reason?.kind === "notAllowed";

/**
 * Moves the changes that keep failing to the end, where they take turns. A failure ends the run, so if runs are further
 * apart than the back-off, such a change would otherwise block all later changes forever.
 */
function failingLast({ memory, target }: Input, findings: readonly Finding[]): readonly Finding[] {
  const lastFailureMs = (finding: Finding): number => {
    const attempts = finding.kind === "change" ? memory.attempts[tryKey(finding.change)] : undefined;
    return attempts !== undefined && attempts.count >= target.policy.repairTries ? attempts.lastMs : -1;
  };
  return findings.toSorted((one, other) => lastFailureMs(one) - lastFailureMs(other));
}
