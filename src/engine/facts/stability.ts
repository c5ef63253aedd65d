/**
 * Counts the elections and exits since the stored check. It reads the members' logs only if the counters have risen.
 *
 * @module
 */
import { memberOn, type Memory, type Observation } from "../../model/observation.ts";
import type { Logged } from "../../model/stability.ts";
import { disturbanceQuestion, readDisturbances } from "../../node/disturbance_log.ts";
import { countDisturbances, logsNeededSince } from "../../observe/stability/count.ts";
import type { ServiceRun } from "../outside.ts";
import type { View } from "./view.ts";

/** Returns the observation with its stability, and the memory to store. `isWorking`: this run has changed something. */
export async function withStability(
  view: View,
  seen: Observation,
  memory: Memory,
  isWorking = false,
): Promise<{ readonly seen: Observation; readonly memory: Memory }> {
  const { service, outside: { clock } } = view.run;
  const wallMs = clock.wall();
  const check = { seen, wallMs, stored: memory.counters, traits: service.elections, isWorking };
  const sinceMs = logsNeededSince(check);
  const logged = sinceMs === undefined ? undefined : await readLogs(view.run, seen, sinceMs, wallMs);
  const { stability, counters } = countDisturbances(check, logged);
  view.includeStability(stability);
  return {
    seen: { ...seen, stability },
    memory: counters === undefined || counters === memory.counters ? memory : { ...memory, counters },
  };
}

async function readLogs(
  { service, target, outside: { checks } }: ServiceRun,
  seen: Observation,
  sinceMs: number,
  wallMs: number,
): Promise<Logged> {
  const answers = await Promise.all(target.nodes.map(async (node) => {
    const facts = seen.nodes[node.name];
    if (!facts?.reached || memberOn(seen, node.name)?.role !== "voter") return [];
    const asks = await checks.logs?.(
      service,
      node,
      disturbanceQuestion(facts, service.elections, wallMs - sinceMs),
    );
    return [[node.name, asks?.disturbances?.out ?? ""] as const];
  }));
  return readDisturbances(Object.fromEntries(answers.flat()), wallMs);
}
