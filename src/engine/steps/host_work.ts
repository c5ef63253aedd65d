/**
 * Runs a reboot or an operator's command as a change. It holds no lock, because it may take hours, and repairs of the other
 * members must go on meanwhile. The maintenance mark keeps every manager away from this node instead (S6).
 *
 * @module
 */
import { objectionsToRunning } from "../../classify/objections.ts";
import { subjectOf } from "../../model/runs/change.ts";
import type { Happening } from "../../model/runs/event.ts";
import type { Fleet, Reply, Session } from "../../model/io/fleet.ts";
import type { HostNode } from "../../model/facts/node.ts";
import { stepContext } from "../../model/facts/observation.ts";
import type { HostWork } from "../../model/runs/request.ts";
import { hostChange, stepsFor } from "../../plan/requests.ts";
import { badOrder } from "../../rules/steps/order.ts";
import { needsLocks } from "../../rules/quorum/s06_maintenance.ts";
import { viewOf } from "../view/view.ts";
import { nodeLocksOnly } from "../locks/lease.ts";
import { type Locks, nodeLocks } from "../locks/node_locks.ts";
import type { ServiceRun } from "../outside.ts";
import type { End } from "../locks/run_lock.ts";
import { runChange } from "./change.ts";
import { failureText } from "./runner.ts";
import { situationOf } from "../decision/situation.ts";

/**
 * The result of work on a host. `reply` is the host's answer to the reboot or command, and is undefined if that was not
 * sent.
 */
export type HostWorkEnd = End & { readonly reply?: Reply | undefined };

/**
 * Runs a reboot or an operator's command for one service. `isLast`: this is the last service on the host, so it sends
 * the command. The other services run only the steps that their playbooks put before that command.
 */
export async function runHostWork(
  run: ServiceRun,
  { node, work, isLast }: { readonly node: HostNode; readonly work: HostWork; readonly isLast: boolean },
  emit: (event: Happening) => void,
  stop: AbortSignal,
): Promise<HostWorkEnd> {
  const { service, target } = run;
  const view = viewOf(run);
  const seen = await view.observe(true);
  const change = hostChange(seen, node, work);
  const context = { ...stepContext(target, seen), backup: false };
  const all = stepsFor(service, target, change, context);
  const workIndex = all.findIndex(({ effect }) => effect.does === "maintains");
  const steps = isLast || workIndex < 0 ? all : all.slice(0, workIndex);
  // Check the rules for every service on the host, because the work also affects the services that do not send the
  // command.
  const input = situationOf(run, seen);
  const [objection] = objectionsToRunning({ ...input, path: "hostWork" }, change);
  const refusal = objection ?? needsLocks(steps, node.name) ?? badOrder(steps, false);
  if (steps.length === 0 && refusal === undefined) return { outcome: "steady", changed: 0 };

  let reply: Reply | undefined;
  const locks: Locks = {
    ...nodeLocks(run, []),
    on: (name) =>
      Promise.resolve({
        kind: "held",
        session: sessionWithoutLock(run.outside.fleet, name, (found) => reply = found),
      }),
  };
  const execution = { run, view, locks, lease: nodeLocksOnly(), emit, stop, deadlineAt: Infinity };
  const subject = `${subjectOf(change)}${work.do === "rebootHost" && work.forUpdate ? " (update)" : ""}`;
  const end = refusal === undefined
    ? await runChange(execution, { case: change.case, subject }, steps)
    : { kind: "refused", refusal } as const;
  switch (end.kind) {
    case "done":
      return { outcome: "converged", changed: 1, reply };
    case "refused":
      emit({ event: "refused", refusals: [end.refusal] });
      return { outcome: "refused", changed: 0, why: end.refusal.evidence, reply };
    case "failed":
      return { outcome: "failed", changed: 0, why: failureText(end.failure), reply };
    default:
      return { outcome: "unfinished", changed: 0, ..."why" in end && { why: end.why }, reply };
  }
}

const sessionWithoutLock = (fleet: Fleet, node: string, onWork: (reply: Reply) => void): Session => ({
  node,
  found: "",
  held: false,
  async run(script, options) {
    const reply = await fleet.run(node, script, options);
    if (options.about?.effect.does === "maintains") onWork(reply);
    return reply;
  },
  alive: () => Promise.resolve(false),
  close: () => Promise.resolve(),
});
