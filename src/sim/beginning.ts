/**
 * The initial state of a scenario: a cluster that an operator has built by hand, a foreign cluster, default installations of
 * the package, or empty hosts.
 *
 * @module
 */
import type { HostNode } from "../model/facts/node.ts";
import { breakStarts } from "./faults/random_faults.ts";
import type { Random } from "./random.ts";
import type { World } from "./world.ts";

/** This is longer than any scenario runs before all its faults are ended. */
const ALL_THE_TIME_MS = 86_400_000;

/** Puts the hosts into their initial state, before any manager runs. */
export function begin(world: World, random: Random, desired: readonly HostNode[]): void {
  const spare = random.pick(world.nodes.filter((node) => !desired.includes(node)));
  if (spare !== undefined && random.percent(15)) {
    world.tell(spare.name, "cannot start its service");
    world.count("a host could never start its service");
    breakStarts(world, world.host(spare.name), ALL_THE_TIME_MS);
  }
  if (random.percent(75)) return world.cluster.form(desired);
  if (random.percent(30)) {
    // A foreign cluster runs on one or two hosts.
    const [first, second] = world.nodes.filter(() => random.percent(40));
    if (first === undefined) return;
    world.count("another service runs on the hosts");
    world.cluster.form(second === undefined ? [first] : [first, second]);
  } else if (random.percent(40)) {
    for (const host of world.hosts.values()) {
      if (random.percent(40)) world.start(host);
      host.unit.enabled = true;
    }
  }
}
