/**
 * S9: at most max(1, ⌊(n−1)/2⌋) removals in one run and in one `policy.removalWindow`, where n is the number of voters before
 * them. A removal whose replacement has joined does not count. A mistake in a config or in an observation then costs at most a
 * minority before an operator can notice, however quickly runs follow each other.
 *
 * Source: consul#5922, rancher#11093.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type Memory, type Policy, type Removals, voters } from "../../model/facts/observation.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { RuleInput } from "../rule.ts";

export const removalCap = (votersAtStart: number): number => Math.max(1, Math.floor((votersAtStart - 1) / 2));

/**
 * The removals of an earlier run, while they still count under `policy.removalWindow`. They stop counting if the clock
 * was set back.
 */
export function inWindow({ removals }: Memory, policy: Policy, wallMs: number): Memory["removals"] {
  const ageMs = wallMs - (removals?.sinceMs ?? -Infinity);
  return ageMs >= 0 && ageMs < (policy.removalWindowMs ?? 0) ? removals : undefined;
}

/** The removals that count for a run that begins now. */
export const removalsIn = (
  { seen, memory, target, wallMs }: Pick<RuleInput, "seen" | "memory" | "target" | "wallMs">,
): Removals => inWindow(memory, target.policy, wallMs) ?? { done: 0, votersAtStart: voters(seen).length };

/** Refuses one more removal when this run, or an earlier one in the window, has made as many as it may. */
export function removalLimitReached(
  removals: Removals,
  subject: string,
): Refusal | undefined {
  const limit = removalCap(removals.votersAtStart);
  if (removals.done < limit) return undefined;
  return {
    rule: "S9",
    evidence: `${subject} has to wait: ${removals.done} of ${removals.votersAtStart} voters ` +
      `${removals.done === 1 ? "is" : "are"} already removed, which is the limit for one run ` +
      "and for one policy.removalWindow",
    unblock: advise({ nothing: "the next run continues" }),
    reason: {
      kind: "enoughRemoved",
      of: subject,
      removed: removals.done,
      voters: removals.votersAtStart,
    },
    actionable: false,
  };
}
