/**
 * S33: a copy of a cluster usually runs with a copy of the original's config. So Quorate publishes nothing, runs no
 * hook, and writes to no backup target for a copy until the config confirms it. The confirmation contains the copy's
 * unique name, so it is not valid for a further copy that is made with the same config.
 *
 * @module
 */
import type { Observation, Target } from "../facts/observation.ts";

const NAME_MARK = "copy-name:";

/** The name for a new copy. `token` is hexadecimal. The letter keeps YAML from reading the name as a number. */
export const newCopyName = (token: string): string => `c${token.slice(0, 7)}`;

/** Sets the copy's name in a latch's list of former clusters, or removes it if `name` is undefined. */
export const withCopyName = (former: readonly string[], name: string | undefined): readonly string[] => [
  ...former.filter((entry) => !entry.startsWith(NAME_MARK)),
  ...name === undefined ? [] : [NAME_MARK + name],
];

/** The name of the copy in a latch's list of former clusters. */
export const copyNameIn = (former: readonly string[]): string | undefined =>
  former.find((entry) => entry.startsWith(NAME_MARK))?.slice(NAME_MARK.length);

/** The copy's name in the latches, if the newest cluster on these nodes is a copy. */
export function latchedCopyName(nodes: Observation["nodes"]): string | undefined {
  const latches = Object.values(nodes).flatMap(({ latch }) => typeof latch === "string" ? [] : [latch]);
  const newest = latches.filter(({ clusterId }) =>
    !latches.some(({ former }) => former?.includes(clusterId))
  );
  return copyNameIn(newest.flatMap(({ former = [] }) => former));
}

/** The name of the copy, if this cluster is one. Without `seen`, only the manager's record is consulted. */
export const nameOfCopy = (
  { recordedCopyName }: Pick<Target, "recordedCopyName">,
  seen?: Pick<Observation, "nodes">,
): string | undefined => (seen && latchedCopyName(seen.nodes)) ?? recordedCopyName;

/** Whether this cluster is a copy that the config has not confirmed. */
export function isUnconfirmedCopy(
  target: Pick<Target, "recordedCopyName" | "policy">,
  seen?: Pick<Observation, "nodes">,
): boolean {
  const name = nameOfCopy(target, seen);
  return name !== undefined && name !== target.policy.confirmedCopy;
}
