/**
 * How the simulated operator meets the preconditions of a refusal.
 *
 * @module
 */
import type { Precondition } from "../model/advice/precondition.ts";
import { setFirewall } from "./faults/lasting_faults.ts";
import { mount, switchOn } from "./faults/random_faults.ts";
import { erase, type Host } from "./host.ts";
import type { ManualTask } from "./model.ts";
import type { World } from "./world.ts";

/** The work that makes a precondition true. Undefined if it holds already, or if nobody could make it true. */
export function taskToMeet(world: World, precondition: Precondition): ManualTask | undefined {
  const host = hostOf(world, precondition);
  if (host === undefined) return undefined;
  const taskIf = (isDue: boolean, name: string, work: () => unknown) => isDue ? { name, work } : undefined;
  if (precondition.kind === "hostUp") {
    return taskIf(!host.up, "switches a host on", () => switchOn(world, host));
  }
  // Nothing else can be done on a host that is off.
  if (!host.up) return undefined;
  const mounting = taskIf(host.volume !== host.own, "mounts a disk", () => mount(world, host));
  switch (precondition.kind) {
    case "portOpen":
      return taskIf(host.closedSince !== undefined, "opens a port", () => setFirewall(world, host, false));
    case "freeSpace":
      return taskIf(host.full, "frees space", () => host.full = false);
    case "dataMounted":
      return mounting;
    case "serviceWorks":
      return taskIf(host.broken !== undefined, "repairs a host", () => host.broken = undefined);
    case "readable":
      return mounting ??
        taskIf(
          hasFormerData(world, host),
          "moves unreadable data of a former member away",
          () => moveDataAside(world, host),
        );
    default:
      return undefined;
  }
}

/** The manual's procedure stops the service first. */
function moveDataAside(world: World, host: Host): void {
  if (host.process) world.end(host, "success");
  erase(host.volume);
}

function hostOf(world: World, precondition: Precondition): Host | undefined {
  if ("node" in precondition && precondition.node !== undefined) return world.hosts.get(precondition.node);
  const member = "member" in precondition
    ? world.record()?.find(({ id }) => id === precondition.member)
    : undefined;
  return member && world.hosts.get(world.nodeOf(member)?.name ?? "");
}

const hasFormerData = (world: World, { volume: { disk } }: Host): boolean =>
  disk !== undefined &&
  (world.record()?.every((m) => m.id !== disk.memberId) === true || world.givenUp.has(disk.realm));
