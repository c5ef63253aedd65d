/**
 * The invariants about copies of a member's disk. Two disks with one id can cast that member's vote twice.
 *
 * @module
 */
import type { Host } from "../host.ts";
import { type Disk, isVoter } from "../peer.ts";
import type { World } from "../world.ts";

/** A process starts on this disk. No other process may vote with its id. */
export function judgeBoot(world: World, host: Host, disk: Disk): void {
  const { cluster } = world;
  if (disk.pristine || cluster.blank(disk) || !isVoter(disk.commit.config, disk.memberId)) return;
  const twin = [...cluster.peers].find((peer) =>
    peer.id === disk.memberId && peer.disk.realm === disk.realm && !cluster.blank(peer.disk) &&
    isVoter(peer.electorate, peer.id)
  );
  if (twin === undefined) return;
  world.violate(
    "no two disks vote with one id",
    `${host.name} and ${twin.host} both run as member ${twin.id}`,
  );
}

/** A run starts a unit. The original of a cloned disk may return at any time, so it does not matter whether that runs now. */
export function judgeStartOfCopy(world: World, { name, moved, volume: { disk } }: Host): void {
  if (disk === undefined || moved?.disk !== disk || !moved.isClone) return;
  world.violate(
    "no copy of a member's disk is started",
    `${name} is started as member ${disk.memberId}, whose own disk is at ${moved.from}`,
  );
}
