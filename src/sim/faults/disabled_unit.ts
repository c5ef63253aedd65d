/**
 * An operator disables a member whose host has no latch yet, while other hosts have one. Such a host has no marks, like a
 * reinstalled one, but its unit must stay disabled.
 *
 * @module
 */
import type { Host } from "../host.ts";
import { NOTICE_MS } from "../time.ts";
import type { AimedFault, FaultScene } from "./aimed_fault.ts";
import { cutBoth, disableUnit, later } from "./random_faults.ts";

const SHORTEST_HOLD_MS = 60_000;

/** Either the adoption cannot reach the host, or it is killed after another host's latch. */
export function planDisabledUnit(scene: FaultScene): AimedFault {
  const { world, random } = scene;
  const host = random.pick([...world.hosts.values()].filter(({ peer }) => peer !== undefined));
  if (host === undefined) return () => true;
  const isUnreached = random.percent(50);
  if (isUnreached) cutOff(scene, host, true);
  // The managers return only when a start of the unit can no longer be a race with the operator.
  const endCut = (): void => cutOff(scene, host, false);
  world.reversals.add(endCut);

  return (happening, kill) => {
    if (happening.event !== "stepDone" || !happening.step.id.startsWith("latch:")) return false;
    if (host.marks.size === 0 && disableUnit(world, host, SHORTEST_HOLD_MS)) {
      world.fault(
        host.name,
        "is disabled before its first latch",
        "a unit is disabled before its first latch",
      );
      if (!isUnreached) kill();
      cutOff(scene, host, true);
    }
    world.reversals.delete(endCut);
    later(world, NOTICE_MS, NOTICE_MS, endCut);
    return true;
  };
}

function cutOff({ world, managers }: FaultScene, host: Host, isCut: boolean): void {
  for (const manager of managers) cutBoth(world, manager, host.name, isCut);
  world.lastCut = world.time.now;
}
