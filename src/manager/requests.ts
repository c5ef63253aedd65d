/**
 * Carries out requests through a manager, so that they are reported and recorded like any other run.
 *
 * @module
 */
import { applyService } from "../engine/apply.ts";
import { inTurn, otherRunText, type Patience } from "../engine/lock_wait.ts";
import type { Requester } from "../maintenance/host.ts";
import { exitCodeOf } from "../model/exit_codes.ts";
import type { Request } from "../model/request.ts";
import type { Manager } from "./manager.ts";

/** `isOutdated`: the config has changed, so a request that still waits for another run gives up. */
export function requesterOf(
  manager: Manager,
  stop: AbortSignal,
  { note, warn }: Pick<Requester, "note" | "warn">,
  isOutdated: () => boolean = () => false,
): Requester {
  const perform = (service: string, request: Request): Promise<number> =>
    manager.pass(async (run, emit) => {
      let isSilent = false;
      const patience: Patience = {
        waits(other, waitedMs) {
          if (!isSilent) note(`${service}: waiting for another run (${otherRunText(other)})`);
          isSilent = true;
          return waitedMs < run.target.policy.deadlineMs && !isOutdated();
        },
        why: () => "another run is working on the service; run the command again",
      };
      const { outcome } = await inTurn(run, patience, emit, stop, (emit) => applyService(run, emit, stop));
      if (outcome === "yielded") {
        warn(`${service}: another Quorate run is working on this service; try the command again`);
      }
      return exitCodeOf[outcome === "yielded" ? "unfinished" : outcome];
    }, { stop, request, only: new Set([service]) });
  return { runs: (request) => manager.composed.runs(request), perform, note, warn, stop };
}
