/**
 * Carries out operations through a manager, so that they are reported and recorded like any other run.
 *
 * @module
 */
import { applyService } from "../engine/apply.ts";
import { inTurn, otherRunText, type Patience } from "../engine/lock_wait.ts";
import type { ServiceRun } from "../engine/outside.ts";
import { exitCodeOf } from "../model/exit_codes.ts";
import { memberOn } from "../model/observation.ts";
import type { Operation } from "../model/operation.ts";
import type { Desk } from "../maintenance/host.ts";
import type { Manager } from "./manager.ts";

export function deskOf(manager: Manager, stop: AbortSignal, note: Desk["note"], warn: Desk["warn"]): Desk {
  const perform = (service: string, operation: Operation): Promise<number> =>
    manager.pass(async (one, emit) => {
      const run = withOperation(one, operation);
      let isSilent = false;
      const patience: Patience = {
        waits(other, waitedMs) {
          if (!isSilent) note(`${service}: waiting for another run (${otherRunText(other)})`);
          isSilent = true;
          return waitedMs < run.target.policy.deadlineMs;
        },
        why: () => "another run is working on the service; run the command again",
      };
      const { outcome } = await inTurn(run, patience, emit, stop, (emit) => applyService(run, emit, stop));
      if (outcome === "yielded") {
        warn(`${service}: another Quorate run is working on this service; try the command again`);
      }
      return exitCodeOf[outcome === "yielded" ? "unfinished" : outcome];
    }, { stop, only: new Set([service]) });
  return { runs: () => manager.composed.runs(), perform, note, warn, stop };
}

/** A playbook transfers leadership to the derived value `heir`, which is the operator's choice here. */
function withOperation(run: ServiceRun, operation: Operation): ServiceRun {
  const { service } = run;
  const to = operation.do === "moveLeader" ? operation.to : undefined;
  return {
    ...run,
    operation,
    service: to === undefined ? service : {
      ...service,
      derived: (key, seen, desired) =>
        key === "heir" ? memberOn(seen, to)?.id : service.derived(key, seen, desired),
    },
  };
}
