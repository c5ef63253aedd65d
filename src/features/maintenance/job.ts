/**
 * Carries out `policy.reboot`.
 *
 * @module
 */
import type { Job } from "../job.ts";

export const rebootJob: Job = {
  onHosts: {
    isWanted: ({ reboot }) => reboot !== undefined,
    run: async (pass) => (await import("./reboot_policy.ts")).rebootByPolicy(pass),
  },
};
