/**
 * Reads the state of the start guard (shell/guard.sh) from a node check.
 *
 * @module
 */
import type { Notice } from "../model/node.ts";
import type { Asks } from "../playbook/contract/plugin.ts";

/** Writing the latch again installs the guard. */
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

export const guardNotices = ({ guard }: Asks): readonly Notice[] =>
  guard === undefined ? [] : [{ code: "unit", text: flawText(guard.out) }];
