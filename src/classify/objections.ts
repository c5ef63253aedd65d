/**
 * Asks all rules about one change.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import { distinct, type Objection } from "../model/refusal.ts";
import { forbidsChange } from "../rules/changes.ts";
import { noRoomFor } from "../rules/node_fit.ts";
import { revertedTwice } from "../rules/reverted_settings.ts";
import { restartPreflightRefusal } from "../rules/s12_restart_preflight.ts";
import { afterUndeclaredEffect } from "../rules/s13_undeclared_effect.ts";
import { readOnly } from "../rules/s23_paused.ts";
import type { Input } from "./input.ts";
import { asRestart } from "./tasks.ts";

/** Every objection to the safety of a change, the most important one first. */
export function objectionsTo(i: Input, c: Change): readonly Objection[] {
  const never = readOnly(i.target);
  // The change is made by hand, so what else Quorate would need for it does not matter.
  if (never !== undefined) return [never];
  const undeclared = afterUndeclaredEffect(i, c);
  if (undeclared !== undefined) return [undeclared];
  const asked = c.case === "task" ? asRestart(c) : c;
  return distinct([
    i.judge.refused?.(c),
    asked && i.judge.forbids(asked, i.seen),
    forbidsChange(i.seen, c, i.judge.joinsAs),
    "node" in c ? noRoomFor(c, i.seen.nodes[c.node?.name ?? ""]) : undefined,
    i.request?.do === "retry" ? undefined : revertedTwice(i.judge, c, i.seen, i.memory),
    restartPreflightRefusal(i.seen, c, i.judge, i.target.nodes, i.wallMs),
  ]);
}
