/**
 * Counts replacements by spares for `policy.replaceLimit`. The member list shows them, so a replacement also counts if its run was
 * killed, or if another manager made it.
 *
 * @module
 */
import type { Input } from "../classify/input.ts";
import type { HostNode } from "../model/node.ts";
import { memberOn, type Memory } from "../model/observation.ts";

const DAY_MS = 86_400_000;

export const recentReplacements = ({ replaced = [] }: Memory, wallMs: number): readonly number[] =>
  replaced.filter((at) => Math.abs(wallMs - at) < DAY_MS);

/**
 * Counts each node that was down and is no longer among `members`. If its place is still vacant, the replacement was interrupted: the
 * node that is desired there inherits the downtime, so that the wait does not start again.
 */
export function withReplacements(
  { memory, target, seen, wallMs }: Input,
  members: readonly HostNode[],
): Memory {
  const down = { ...memory.down };
  const gone = [...target.desired, ...target.spares ?? []].filter((n) => !members.includes(n))
    .flatMap(({ name }) => memberOn(seen, name) === undefined ? down[name] ?? [] : []);
  if (seen.state !== "held" || gone.length === 0) return memory;
  const vacant = members.filter(({ name }) => memberOn(seen, name) === undefined && down[name] === undefined);
  const replaced = [...recentReplacements(memory, wallMs)];
  for (const [at, downtime] of gone.entries()) {
    const heir = vacant[at];
    if (heir === undefined) replaced.push(wallMs);
    else down[heir.name] = downtime;
  }
  return { ...memory, down, replaced };
}
