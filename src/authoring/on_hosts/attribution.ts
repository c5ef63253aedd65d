/**
 * Decides which differences from a prediction are the fault of a command. An unknown service may finish its starts, joins and exits at
 * any time, and a correct plugin must not fail for that. The scenario still judges the state at its end.
 *
 * @module
 */
import { memberById, memberOn } from "../../model/facts/observation.ts";
import type { Difference } from "../conformance/differences.ts";
import type { ObservedCommand } from "../conformance/effects.ts";

export function isDueToCommand(difference: Difference, comparison: ObservedCommand): boolean {
  const { effect, before, now } = comparison;
  const { about, name, fact } = difference;
  // `pauses` is also the stop for a maintenance, after which the member stays down.
  const isPausedNode = effect.does === "pauses" && name === effect.node;
  if (isPausedNode && ["process", "unit.active", "health"].includes(fact)) return false;
  // The starts of a bootstrap are compared one by one, but the data and the member list may need all of them.
  if (effect.does === "starts" && effect.as === "new" && (about !== "node" || fact.startsWith("data."))) {
    return false;
  }
  if (about !== "node") return fact !== "health" || !memberOn(now, name)?.maintenance;

  if (effect.does === "removes" && memberById(before, effect.member)?.node === name) return false;
  const isTarget = "node" in effect ? effect.node === name : comparison.on === name;
  if (!isTarget) return before.state === "held" && memberOn(before, name)?.health === "healthy";
  // A service may need a prepared store to join. In a bootstrap, data before the first start blocks every later run (S1).
  if (effect.does === "configures" && fact.startsWith("data.")) {
    return effect.join !== "existing" && now.nodes[name]?.data.state !== "blank";
  }
  // A playbook may enable the unit when it removes the fence, with a start, or only after the join.
  const mayEnable = effect.does === "unfences" || (effect.does === "starts" && effect.as === "itself") ||
    now.nodes[name]?.joining === true;
  if (fact === "unit.enabled") return !mayEnable;
  // Only the effects below determine whether a process runs. During any other effect, a process that is not serving may
  // exit, or systemd may restart it.
  if (fact !== "process" && fact !== "unit.active") return true;
  return ["starts", "restarts", "fences", "setsAside"].includes(effect.does) ||
    memberOn(before, name)?.health === "healthy" || before.nodes[name]?.unit.active === "inactive";
}
