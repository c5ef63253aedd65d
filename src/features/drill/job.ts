/**
 * Runs the drills that are due after a pass.
 *
 * @module
 */
import type { Job } from "../job.ts";
import { worstExit } from "../../model/problems/exit_codes.ts";

export const drillJob: Job = {
  async afterPass(pass) {
    const scheduled = pass.runs.filter(({ target }) => target.policy.drill?.everyMs !== undefined);
    let code = 0;
    for (const [dir, runs] of Map.groupBy(scheduled, ({ stateDir }) => stateDir ?? pass.dir)) {
      const { dueDrills } = await import("./schedule.ts");
      code = worstExit([code, await dueDrills({ ...pass, dir, runs })]);
    }
    return code;
  },
};
