/**
 * The step with which a playbook makes a planned change wait.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { not, type Probe } from "./probe.ts";
import { must, type Step, step } from "./step.ts";

/**
 * A step for the hook `beforeChange`: the change waits while `condition` holds, and each run asks again. `why` is shown
 * as the reason.
 *
 * Quorate asks before the first step, and in a rolling change before each member. A wait sends no alert, and `apply`
 * exits with 5. `status` and `plan` ask too, so the probe must change nothing. No approval overrides it.
 *
 * @example
 * ```ts
 * import { answers, management, notNow, sh } from "quorate";
 *
 * notNow("the nightly import is running", answers(sh`test -e /run/import.lock`, management));
 * ```
 */
export function notNow(why: string, condition: Probe): Step {
  const unblock = advise({ nothing: "the next run asks again" });
  // The id contains the reason, so that one hook can have several of these steps.
  const id = ["not-now", ...why.toLowerCase().match(/[a-z0-9]+/g) ?? []].join("-");
  return step(id, must(not(condition), why, unblock, { actionable: false }), { title: `wait while ${why}` });
}
