/**
 * Carries out requests through a manager, so that they are reported and recorded like any other run.
 *
 * @module
 */
import { applyService } from "../engine/apply.ts";
import { inTurn, otherRunText, type Patience } from "../engine/locks/lock_wait.ts";
import { type HostWorkEnd, runHostWork } from "../engine/steps/host_work.ts";
import type { Requester } from "../features/requester.ts";
import { exitCodeOf } from "../model/problems/exit_codes.ts";
import type { Request } from "../model/runs/request.ts";
import { type AcceptingOperator, passAccepting } from "./accepted_risks.ts";
import type { Composition } from "./compose.ts";
import type { Manager } from "./manager.ts";

/**
 * Creates a requester for a manager. If `isOutdated` reports that the config has changed, a request that still waits
 * for another run gives up.
 */
export function requesterOf(
  manager: Manager,
  stop: AbortSignal,
  { note, warn }: Pick<Requester, "note" | "warn">,
  isOutdated: () => boolean = () => false,
  operator?: AcceptingOperator,
): Requester<Composition> {
  const perform = (service: string, request: Request): Promise<number> =>
    passAccepting(
      manager,
      async (run, emit) => {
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
      },
      { stop, request, only: new Set([service]) },
      operator,
    );
  const onHost: Requester["onHost"] = async (service, name, work, isLast) => {
    let end: HostWorkEnd = { outcome: "unfinished", changed: 0 };
    await manager.pass(async (run, emit) => {
      const began = run.outside.clock.now();
      for (const node of run.target.nodes.filter((n) => n.name === name)) {
        end = await runHostWork(run, { node, work, isLast }, emit, stop);
      }
      const { reply: _, ...result } = end;
      emit({ event: "runEnded", ...result, ms: run.outside.clock.now() - began });
      return exitCodeOf[end.outcome];
    }, { stop, only: new Set([service]) });
    return end;
  };
  return { runs: () => manager.composed.runs(), perform, onHost, note, warn, stop };
}
