/**
 * S33: a copy of a cluster usually has a copy of the original's config. So it publishes nothing, runs no hook, and writes to no
 * backup target until its config confirms it. The confirmation has a name that only this copy and its successors have, so it does
 * not confirm the next copy that is made with that config.
 *
 * @module
 */
import type { Observation, Target } from "./observation.ts";

const NAME_MARK = "copy-name:";

/** The name for a new copy. `token` is hexadecimal. The letter keeps YAML from reading the name as a number. */
export const newCopyName = (token: string): string => `c${token.slice(0, 7)}`;

/** A latch's list of former clusters, for a cluster that is the copy `name`, or no copy. */
export const withCopyName = (former: readonly string[], name: string | undefined): readonly string[] => [
  ...former.filter((entry) => !entry.startsWith(NAME_MARK)),
  ...name === undefined ? [] : [NAME_MARK + name],
];

/** The name of the copy in a latch's list of former clusters. */
export const copyNameIn = (former: readonly string[]): string | undefined =>
  former.find((entry) => entry.startsWith(NAME_MARK))?.slice(NAME_MARK.length);

/** The name in the latches, if the newest cluster on these nodes is a copy. */
export function latchedCopyName(nodes: Observation["nodes"]): string | undefined {
  const latches = Object.values(nodes).flatMap(({ latch }) => typeof latch === "string" ? [] : [latch]);
  const newest = latches.filter(({ clusterId }) =>
    !latches.some(({ former }) => former?.includes(clusterId))
  );
  return copyNameIn(newest.flatMap(({ former = [] }) => former));
}

/** The name of this copy, unless the config confirms it. Without `seen`, only the manager's record counts. */
export function unconfirmedCopyName(
  { recordedCopyName, policy }: Pick<Target, "recordedCopyName" | "policy">,
  seen?: Pick<Observation, "nodes">,
): string | undefined {
  const name = (seen && latchedCopyName(seen.nodes)) ?? recordedCopyName;
  return name === policy.confirmedCopy ? undefined : name;
}

export const isUnconfirmedCopy = (...evidence: Parameters<typeof unconfirmedCopyName>): boolean =>
  unconfirmedCopyName(...evidence) !== undefined;
