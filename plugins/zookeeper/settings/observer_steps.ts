/**
 * The steps for an observer that was started without the settings of observer.ts, for example by an operator.
 *
 * @module
 */
import { configures, type HostNode, memberOn, node, run, step } from "quorate";
import type { Context } from "../context.ts";
import { detailsOf } from "../details.ts";
import { isStatic } from "../options.ts";
import { restart } from "../shared_steps.ts";
import { mayLackLog, OBSERVER_LOG } from "./observer.ts";
import { setKeys } from "./steps.ts";

/**
 * Restarts a running observer that may not log its transactions, before it is promoted. Its data on disk
 * is only outdated, so the leader sends it the rest.
 */
export function restartWithLog(host: HostNode, context: Context) {
  const facts = context.seen.nodes[host.name];
  const isObserver = !isStatic(context.options) && memberOn(context.seen, host.name)?.role === "learner";
  if (!isObserver || facts?.process !== "yes") return [];
  if (!mayLackLog(facts) && !detailsOf(facts).restartDue) return [];
  const write = step(`observer-log:${host.name}`, run(setKeys(host, context, OBSERVER_LOG)), {
    title: `make the observer on ${host.name} log its transactions`,
    on: node(host),
    effect: configures(host, "unchanged"),
    idempotent: true,
  });
  return [write, restart(host, context)];
}
