/**
 * S23: planned work begins only inside `policy.window`, or with an operator's approval.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { type Change, changeTitle, namedChange, provisionedBy } from "../../model/runs/change.ts";
import { deferral } from "../../model/policy/deferral.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { inTimeWindow, nextOpeningMs, windowText } from "../../model/policy/time_window.ts";
import { isApproved } from "./approved_work.ts";
import { isPlannedWork } from "./planned_work.ts";
import type { RuleInput } from "../rule.ts";
import { kindsOf } from "./work_kinds.ts";

export function outsideWindow(input: RuleInput, change: Change): Refusal | undefined {
  const { target: { service, policy: { window, paused } }, wallMs } = input;
  // A paused service makes no change when the window opens, so the pause is reported instead.
  if (window === undefined || paused || inTimeWindow(window, wallMs)) return undefined;
  if (!isPlannedWork(input, change) || isApproved(input, change)) return undefined;
  const until = new Date(nextOpeningMs(window, wallMs)).toISOString();
  const [kinds = []] = provisionedBy(change) ? [["add", "provision"]] : kindsOf(input, change);
  return deferral(
    { work: changeTitle(namedChange(change)), by: "window", until },
    `until ${until.slice(0, 10)} ${until.slice(11, 16)} UTC (policy.window: ${windowText(window)})`,
    advise({ to: "start it now", run: ["apply", service, "--allow", kinds.join()] }),
  );
}
