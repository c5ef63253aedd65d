/**
 * Asks the plugin about a change, because each service has limits of its own.
 *
 * @module
 */
import type { Change } from "../model/change.ts";
import type { Objection } from "../model/refusal.ts";
import { asRestart } from "../model/task_as_restart.ts";
import type { RuleInput } from "./rule.ts";

export function pluginObjection({ judge, seen }: RuleInput, change: Change): Objection | undefined {
  const asked = change.case === "task" ? asRestart(change) : change;
  return asked && judge.forbids(asked, seen);
}
