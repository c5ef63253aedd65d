/**
 * Runs the jobs that work on whole hosts.
 *
 * @module
 */
import type { Chosen } from "../config/config.ts";
import type { HostPass } from "../features/job.ts";
import type { Event } from "../model/runs/event.ts";
import { worstExit } from "../model/problems/exit_codes.ts";
import { clock } from "./compose.ts";
import { jobs } from "./jobs.ts";
import { Manager } from "./manager.ts";
import { requesterOf } from "./requests.ts";

/** Runs the jobs on whole hosts, and returns the worst exit code. */
export type HostJobs = (manager: Manager, stop: AbortSignal) => Promise<number>;

/**
 * The jobs on whole hosts, or undefined if no service wants one. `services` must be all services of the configs,
 * because they may share hosts.
 */
export function hostJobsOf(services: readonly Chosen[]): HostJobs | undefined {
  const wanted = jobs.flatMap(({ onHosts }) =>
    onHosts !== undefined && services.some(({ service }) => onHosts.isWanted(service.policy)) ? onHosts : []
  );
  return wanted.length === 0 ? undefined : async (manager, stop) => {
    const codes: number[] = [];
    for (const job of wanted) codes.push(await job.run(hostPass(manager, stop)));
    return worstExit(codes);
  };
}

const hostPass = ({ composed, settings }: Manager, stop: AbortSignal): HostPass => ({
  ...settings,
  clock,
  stop,
  requester(observe, warn) {
    const onEvent = (event: Event): void => {
      observe(event);
      settings.onEvent(event);
    };
    return requesterOf(new Manager(composed, { ...settings, onEvent, configs: [] }), stop, {
      note() {},
      warn,
    });
  },
});
