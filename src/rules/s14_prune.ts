/**
 * S14 data is set aside, never deleted: renamed beside itself with a timestamp; pruned only when steady, never the newest
 * of a cluster id.
 *
 * The newest of a cluster id on a node may be the last copy of a cluster that everything else has lost, so it stays
 * however old it is; older ones were superseded on the same node, and are kept as far as `policy.backup.keep` says. Where
 * nothing is asked to be kept (`backup: false`), nothing may be called too much either: nothing is pruned.
 *
 * @module
 */
import type { Aside } from "../model/node.ts";
import type { Observation } from "../model/observation.ts";
import { newerThan } from "../model/old_data.ts";
import type { Refusal } from "../model/refusal.ts";

/**
 * It is data of a current member, and stays. Where ids are names, a node that has left and come back has the id of what it left: that
 * is a former member's. Another node that took the name over is current, and what is left of the one before it stays.
 */
export const isCurrent = (seen: Observation, { memberId, named }: Aside, node: string): boolean =>
  seen.members.some((m) =>
    named ? m.node !== node && m.id.replaceAll(/[^0-9A-Za-z]/g, "") === memberId : m.id === memberId
  );

/** Judges a deletion by what was just seen to lie aside on the node. */
export function onlyOlder(seen: Observation, node: string, paths: readonly string[]): Refusal | undefined {
  const refuse = (evidence: string, path?: string): Refusal => ({
    rule: "S14",
    evidence,
    unblock: `nothing to do: the data is kept; if nobody needs it, delete it on ${node} by hand`,
    reason: { kind: "asideNeeded", node, path },
    actionable: false,
  });
  if (seen.state !== "held" || seen.members.some((m) => m.health !== "healthy")) {
    return refuse(`not all members are healthy, so old data on ${node} may still be needed`);
  }
  const aside = seen.nodes[node]?.aside ?? [];
  for (const path of paths) {
    const one = aside.find((a) => a.path === path);
    if (one === undefined) continue; // gone already
    if (newerThan(one, aside.filter((a) => !paths.includes(a.path))).length === 0) {
      return refuse(`${path} on ${node} is that node's newest data of cluster ${one.clusterId}`, path);
    }
    if (isCurrent(seen, one, node)) {
      return refuse(
        `${path} on ${node} is the data of member ${one.memberId}, which is a current member`,
        path,
      );
    }
  }
  return undefined;
}

export { newerThan, surplus } from "../model/old_data.ts";
