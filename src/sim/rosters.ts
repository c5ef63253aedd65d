/**
 * What the latches of a simulated cluster record. Without such a record, Quorate has no evidence of whose data was where.
 *
 * @module
 */
import { readRoster } from "../node/roster_line.ts";
import type { World } from "./world.ts";

/** Whether no latch records some voter, or the owner of some host's data. */
export function hasUnrecordedMember(world: World): boolean {
  const hosts = [...world.hosts.values()];
  const recorded = hosts.flatMap(({ marks }) => {
    const latch = marks.get("latch");
    const roster = readRoster(latch?.get("roster")) ?? [];
    return [latch?.get("memberId"), ...roster.map(({ member }) => member)];
  });
  const voters = (world.record() ?? []).filter(({ role }) => role === "voter").map(({ id }) => id);
  const owners = hosts.flatMap(({ own: { disk } }) =>
    disk === undefined || disk.pristine ? [] : [disk.memberId]
  );
  return [...voters, ...owners].some((id) => !recorded.includes(id));
}
