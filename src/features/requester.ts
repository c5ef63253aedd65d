/**
 * How a feature asks the manager for a change, so that it is checked, reported and recorded like any other run.
 *
 * @module
 */
import type { ServiceRun } from "../engine/outside.ts";
import type { HostWorkEnd } from "../engine/steps/host_work.ts";
import type { HostWork, Request } from "../model/runs/request.ts";

/** What planned work needs of the process that does it. */
export interface Requester<R extends ServiceRun = ServiceRun> {
  /** All services, with no facts from earlier checks. */
  runs(): readonly R[];
  /** Carries a request out on one service, reports it, and returns the exit code. */
  perform(service: string, request: Request): Promise<number>;
  /** Like `perform`, for a reboot or a command on a host in maintenance; see `runHostWork`. */
  onHost(service: string, node: string, work: HostWork, isLast: boolean): Promise<HostWorkEnd>;
  note(text: string): void;
  warn(text: string): void;
  readonly stop: AbortSignal;
}
