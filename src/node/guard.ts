/**
 * Reads the state of the start guard (shell/guard.sh) from a node check.
 *
 * @module
 */
import type { Notice } from "../model/facts/node.ts";
import type { Asks } from "../playbook/contract/plugin.ts";

/** Whether the start guard is missing or outdated. Writing the latch again installs it. */
export const lacksGuard = ({ guard }: Asks): boolean => guard?.out === "missing" || guard?.out === "outdated";

function flawText(answer: string): string {
  const fix = "`quorate apply` prevents that, without a restart";
  if (answer === "missing") {
    return `after the loss of its disk, the member could start empty and vote. ${fix}`;
  }
  if (answer === "outdated") {
    return `with another data directory in its settings, the member could start empty and vote. ${fix}`;
  }
  return `Quorate cannot keep the member from starting on an empty disk, because ${answer}`;
}

export function guardNotices(asks: Asks): readonly Notice[] {
  if (asks.guard !== undefined) {
    return [{ code: "unit", certainty: "proven", text: flawText(asks.guard.out) }];
  }
  const reading = asks["guard-reading"]?.out;
  if (reading === undefined) return [];
  if (reading === "unknown") {
    return [{
      code: "unit",
      certainty: "unknown",
      minor: true,
      text: "the start guard found no data directory in the unit, so it may miss a change of that directory",
    }];
  }
  return [{
    code: "unit",
    certainty: "unknown",
    text:
      `when the start guard was installed, the unit seemed to use ${reading}. That may be a misreading, so the guard permits it. ` +
      "If the unit was wrong, correct it, delete its file in /var/lib/quorate/.guard, and run `quorate apply`",
  }];
}
