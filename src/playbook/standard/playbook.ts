/**
 * The standard table, for a plugin that has no table of its own.
 *
 * @module
 */
import type { Cases } from "../dsl/playbook.ts";
import type { Operations, StepIds } from "./operations.ts";
import { type OperationIds, type StandardPhases, standardPhases } from "./phases.ts";
import type { PlanContext } from "./steps.ts";
import { defineTable, type TablePlaybook } from "./table.ts";

type Context = PlanContext<unknown>;

export function standardTable<Ids extends StepIds, C extends Context = Context>(
  phases: StandardPhases<C, Ids>,
  operations: Operations<never, C>,
) {
  // deno-fmt-ignore
  const {
    checkEmpty, clearIntent, configureNew, decommission, enable, fence, fenceRemains, initialize, join, latch,
    latchIfMissing, leave, preflight, promote, prune, reconfigure, refuse, rejoin, restart, setAside,
    setRemainsAside, settle, snapshot, stage, start, startNew, stop, transfer, waitHealthy, waitJoined,
    waitQuorum, writeIntent,
  } = phases;
  const together = <A, B>(first: A, second: B): readonly (A | B | readonly (A | B)[])[] =>
    operations.parallel ? [[first, second]] : [first, second];
  const prepare = [preflight, ...together(snapshot, stage)];

  // deno-fmt-ignore
  return {
    bootstrap: [stage, writeIntent, configureNew, startNew, waitHealthy, initialize, enable, latch, clearIntent],
    restart: [start, waitQuorum],
    add: [...prepare, join, promote, settle],
    remove: [snapshot, leave, ...together(decommission, settle)],
    replace: {
      // A dead member adds no fault tolerance, so it leaves before the new one gets a vote.
      dead: operations.removesDeadAfterSync
        ? [...prepare, join, leave, decommission, promote, settle]
        : [...prepare, leave, ...together(decommission, join), promote, settle],
      // A healthy member keeps its vote until the new one has joined.
      healthy: [...prepare, join, promote, waitJoined, leave, ...together(decommission, settle)],
    },
    retire: [fence, setAside],
    repairCrashed: [start, waitHealthy],
    repairWiped: operations.rejoin
      ? [fenceRemains, checkEmpty, setRemainsAside, rejoin, settle]
      // The removal comes first, because a later run could not tell two entries of one node apart.
      : [preflight, ...together(snapshot, fence), checkEmpty, leave, setAside, stage, join, promote, settle],
    rebuild: [transfer, latchIfMissing, fence, setAside],
    repairConfig: {
      withRestart: operations.reconfigure ? [transfer, reconfigure, waitHealthy, latch] : [latch],
      withoutRestart: [latch],
    },
    prune: [prune],
    task: [transfer],
    restartMember: [restart],
    stopMember: [stop],
    recover: [refuse],
    restore: [refuse],
    quorumLost: [refuse],
  };
}

/** The standard cases, each with the ids of its steps. `F`: the type of the plugin's facts. `Own`: its operations. */
export type StandardPlaybook<F, Own> = Omit<
  TablePlaybook<F, ReturnType<typeof standardTable<OperationIds<Own>>>>,
  "transfer" extends keyof Own ? never : "task"
>;

/**
 * Makes a playbook that runs the operations of a plugin in the standard order. To override a case, or to add `upgrade`, spread
 * the result into `playbook`, or write a table with `defineTable`. examples/metad/playbook.ts is a complete example. Throws
 * TypeError for a missing or unknown operation.
 */
export function standardPlaybook<F, C extends PlanContext<unknown>, const Own>(
  operations: Own & Operations<F, C>,
): StandardPlaybook<F, Own>;
export function standardPlaybook(operations: Operations<unknown, Context>): Partial<Cases<unknown>> {
  const { task, ...table } = standardTable(standardPhases(operations), operations);
  // A playbook without the case `task` tells the rules that the service elects its leaders.
  return defineTable({ operations })({ ...table, ...operations.transfer && { task } });
}
