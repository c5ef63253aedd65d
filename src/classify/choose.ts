/**
 * Chooses the one next change from a list of findings.
 *
 * @module
 */
import type { Change, Verdict } from "../model/change.ts";
import { tryKey } from "../model/change_key.ts";
import { distinct, eachOf, plain, type Refusal } from "../model/refusal.ts";
import { isDead } from "../rules/s05_health.ts";
import { due, type Finding, type Input, isChangeOf, refused, wait } from "./input.ts";
import { objectionsTo, policyObjections } from "./objections.ts";
import { findSettingsNeededBy } from "./settings_drift.ts";

/**
 * Returns the first change that the rules permit, or else all refusals. A finding of the kind `wait` blocks the
 * findings after it.
 */
export function choose(input: Input, findings: readonly Finding[]): Verdict {
  const refusals: Refusal[] = [];
  let joinAwaitsApproval = false;
  for (const finding of failingLast(input, findings)) {
    const results = finding.kind === "change" ? askRules(input, finding.change) : [finding];
    // A healthy member stays until all new members have joined.
    if (joinAwaitsApproval && results.some(removesHealthyVoter)) continue;
    if (isChangeOf(finding, "add", "replace") && results.some(awaitsApproval)) joinAwaitsApproval = true;

    for (const result of results) {
      if (result.kind === "change") return result;
      if (result.kind === "wait" && input.mayWait) {
        return { kind: "wait", why: result.why, refusals: eachOf(result.refusal) };
      }
      refusals.push(...eachOf(result.refusal).map(plain));
    }
  }
  return refusals.length === 0 ? { kind: "steady" } : { kind: "refused", refusals: distinct(refusals) };
}

/**
 * Returns the change, or every objection to it. The policy is asked last, so that no operator approves an unsafe change.
 * If a permitted change needs other settings first, their corrections take its place.
 */
function askRules(input: Input, change: Change): readonly Finding[] {
  const objections = objectionsTo(input, change);
  if (objections[0]?.passes) return objections.map((objection) => wait(objection.evidence, plain(objection)));
  if (objections.length > 0) return objections.map(plain).map(refused);
  const ofPolicy = policyObjections(input, change);
  if (ofPolicy.length > 0) return ofPolicy.map(refused);
  const corrections = change.case === "repairConfig" ? [] : findSettingsNeededBy(input, change);
  if (corrections.length === 0) return [due(change)];
  return corrections.flatMap((finding) =>
    finding.kind === "change" ? askRules(input, finding.change) : [finding]
  );
}

const awaitsApproval = (finding: Finding): boolean =>
  finding.kind === "refusal" && finding.refusal.reason?.kind === "notAllowed";

const removesHealthyVoter = (finding: Finding): boolean =>
  isChangeOf(finding, "remove") && finding.change.member.role === "voter" && !isDead(finding.change.member);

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
