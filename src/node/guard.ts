/**
 * Reads the state of the start guard (shell/guard.sh) from a node check.
 *
 * @module
 */
import type { Notice } from "../model/node.ts";
import type { Asks } from "../playbook/contract/plugin.ts";

/** Writing the latch again installs the guard. */
export const lacksGuard = ({ guard }: Asks): boolean => guard?.out === "missing";

export const guardNotices = (asks: Asks): readonly Notice[] =>
  asks.guard === undefined ? [] : [{
    code: "unit",
    text: lacksGuard(asks)
      ? "after the loss of its disk, the member could start empty and vote. `quorate apply` prevents that, without a restart"
      : `Quorate cannot keep the member from starting on an empty disk, because ${asks.guard.out}`,
  }];
