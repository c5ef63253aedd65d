/**
 * Events in the life of a machine. Each leaves the host switched off.
 *
 * @module
 */
import type { Host } from "../../src/sim/host.ts";
import type { Disk } from "../../src/sim/peer.ts";
import type { World } from "../../src/sim/world.ts";
import { switchOff } from "../../src/sim/faults/random_faults.ts";

/** Copies a disk with its prototype, because a monitor's store is an instance of a class. */
const copyOf = (disk: Disk | undefined): Disk | undefined =>
  disk && Object.assign(Object.create(Object.getPrototypeOf(disk)), disk);

/**
 * Takes an image of the host's disk. Returns the function that puts it on a host: a rollback, or a clone, which
 * may be in another world.
 */
export function takeImage(sourceWorld: World, source: Host): (target: Host, world?: World) => void {
  sourceWorld.cluster.catchUp();
  const disk = copyOf(source.own.disk);
  const dataFiles = new Map(source.own.files);
  const marks = structuredClone(source.marks);
  const settings = new Map(source.env);
  const unit = { ...source.unit };
  const { fsUuid, mount } = source.own;

  return (target, world = sourceWorld) => {
    switchOff(world, target);
    target.install(fsUuid, mount);
    target.own.disk = copyOf(disk);
    dataFiles.forEach((content, name) => target.own.files.set(name, content));
    marks.forEach((lines, name) => target.marks.set(name, lines));
    settings.forEach((value, key) => target.env.set(key, value));
    target.unit = { ...unit, active: "inactive" };
    if (target === source) return world.fault(target.name, "is rolled back", "a host is rolled back");
    target.moved = { disk: target.own.disk, from: source.node.address, isClone: true };
    world.fault(target.name, `is a clone of ${source.name}`, "a host is cloned");
  };
}

/** The host gets a new operating system, and empty disks in the same places. */
export function reinstall(world: World, host: Host): void {
  switchOff(world, host);
  host.install(`${host.name}-${world.time.now}`, host.own.mount);
  world.fault(host.name, "is reinstalled", "a host is reinstalled");
}

/** The host gets another address. The config shares the node object, so its address changes too. */
export function renumber(world: World, host: Host, address: string): void {
  switchOff(world, host);
  host.moved = { disk: host.own.disk, from: host.node.address };
  Object.assign(host.node, { address, host: address });
  world.fault(host.name, `gets the address ${address}`, "a host is renumbered");
}
