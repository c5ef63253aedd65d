/**
 * Finds members that have never had a latch. Without a latch, Quorate cannot know which member's data a node held.
 *
 * @module
 */
import type { World } from "./world.ts";

/** Whether some voter, or the owner of some host's data, has never had a latch. */
export function hasUnlatchedMember(world: World): boolean {
  const voters = (world.record() ?? []).filter(({ role }) => role === "voter").map(({ id }) => id);
  const disks = [...world.hosts.values()].flatMap(({ own }) => own.disk ?? []);
  const owners = disks.filter(({ pristine }) => !pristine).map(({ memberId }) => memberId);
  return [...voters, ...owners].some((id) => !world.latched.has(id));
}
