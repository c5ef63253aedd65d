/**
 * Runs the drills that are due after a pass.
 *
 * @module
 */
import type { Job } from "../job.ts";

export const drillJob: Job = {
  afterPass: async (pass) =>
    pass.runs.some(({ target }) => target.policy.drill?.everyMs !== undefined)
      ? await (await import("./schedule.ts")).dueDrills(pass)
      : 0,
};
