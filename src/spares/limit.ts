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
 * Counts each node that was down and is no longer among `members`, unless no spare is left there, as after a failback. If a spare has
 * left a vacant place, its replacement was interrupted: the node that is desired there inherits the downtime, and does not wait again.
 */
export function withReplacements(
  { memory, target, seen, wallMs }: Input,
  members: readonly HostNode[],
): Memory {
  const down = { ...memory.down }, { desired, spares = [] } = target;
  const isOut = ({ name }: HostNode): boolean => memberOn(seen, name) === undefined;
  const gone = [...desired, ...spares].filter((n) => down[n.name] && isOut(n) && !members.includes(n));
  if (seen.state !== "held" || gone.length === 0) return memory;
  const vacant = members.filter((n) => isOut(n) && !down[n.name]);
  const replaced = [...recentReplacements(memory, wallMs)];
  for (const node of gone) {
    const heir = spares.includes(node) ? vacant.shift() : undefined, downtime = down[node.name];
    if (heir !== undefined && downtime !== undefined) down[heir.name] = downtime;
    else if (members.some((n) => spares.includes(n))) replaced.push(wallMs);
  }
  return { ...memory, down, replaced };
}
