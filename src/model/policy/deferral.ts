/**
 * Planned work that waits for its time. That is no problem: the service counts as steady, and no alert is sent.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import type { Verdict } from "../runs/change.ts";
import type { Reason } from "../problems/reason.ts";
import { eachOf, type Refusal } from "../problems/refusal.ts";

type Cause = Omit<Extract<Reason, { readonly kind: "deferred" }>, "kind">;

/** The refusal that makes `cause.work` wait. `how` follows the word "waits", as in "until 02:00". */
export const deferral = (cause: Cause, how: string, unblock: AdviceText): Refusal => ({
  rule: "S23",
  evidence: `${cause.work} waits ${how}`,
  unblock,
  reason: { kind: "deferred", ...cause },
  actionable: false,
});

export const isDeferral = ({ reason }: Refusal): boolean => reason?.kind === "deferred";

/** Whether the refusal only holds back planned work. Other work, such as a task, does not wait for that work. */
export const holdsPlannedWork = (refusal: Refusal): boolean =>
  eachOf(refusal).some(isDeferral) ||
  ["planDiffers", "configCutOff", "tooFewMembers", "upgradePaused"].includes(refusal.reason?.kind ?? "");

/** The verdict for a service that has no permitted change. */
export function verdictOf(refusals: readonly Refusal[]): Verdict {
  if (refusals.length === 0) return { kind: "steady" };
  return refusals.every(isDeferral) ? { kind: "steady", deferred: refusals } : { kind: "refused", refusals };
}

/** What waits, and until when, as a clause. Undefined unless the service is steady, and planned work waits. */
export function waitingText(verdict: Verdict | undefined): string | undefined {
  const [first, ...others] = verdict?.kind === "steady" ? verdict.deferred ?? [] : [];
  if (first === undefined || others.length === 0) return first?.evidence;
  return `${first.evidence}; ${others.length} more ${others.length === 1 ? "change waits" : "changes wait"}`;
}
