/**
 * Summaries of the simulated state. If they are the same before and after a run, the state has stopped changing.
 *
 * @module
 */
import type { World } from "./world.ts";

/** The leaders, after all due events. */
export function leadersIn(world: World): string {
  world.record();
  return world.leaders().map(({ id }) => id).join();
}

/** The owner of the data on each host, after all due events. */
export function dataIn(world: World): string {
  world.record();
  return [...world.hosts.values()].map((host) => host.own.disk?.memberId).join();
}
