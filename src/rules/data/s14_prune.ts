/**
 * S14: old data is renamed with a timestamp, and is deleted only while all members are healthy.
 *
 * A node's newest directory of each cluster is never deleted, because it may be the last copy of that cluster.
 * `policy.backup.keep` says how many are kept. With `backup: false` there is no such limit, so nothing is deleted.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Aside } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";
import { newerThan } from "../../model/history/old_data.ts";
import type { Refusal } from "../../model/problems/refusal.ts";

/**
 * Whether old data on `node` belongs to a current member. If ids are names (`named`), a node that has rejoined has its former id
 * again, but its old data is still that of a former member. So such an id counts only if a member on another node has it.
 */
export const isCurrent = (seen: Observation, { memberId, named }: Aside, node: string): boolean =>
  seen.members.some((member) =>
    named
      ? member.node !== node && member.id.replaceAll(/[^0-9A-Za-z]/g, "") === memberId
      : member.id === memberId
  );

/** Refuses to delete `paths` if one of them may still be needed. */
export function forbidsPrune(seen: Observation, node: string, paths: readonly string[]): Refusal | undefined {
  const refuse = (evidence: string, path?: string): Refusal => ({
    rule: "S14",
    evidence,
    unblock: advise({ nothing: "the data is kept" }),
    reason: { kind: "asideNeeded", node, path },
    actionable: false,
  });
  if (seen.state !== "held" || seen.members.some((member) => member.health !== "healthy")) {
    return refuse(`not all members are healthy, so old data on ${node} may still be needed`);
  }
  const aside = seen.nodes[node]?.aside ?? [];
  for (const path of paths) {
    const directory = aside.find((other) => other.path === path);
    if (directory === undefined) continue; // The directory has already been deleted.
    if (newerThan(directory, aside.filter((other) => !paths.includes(other.path))).length === 0) {
      return refuse(`${path} on ${node} is that node's newest data of cluster ${directory.clusterId}`, path);
    }
    if (isCurrent(seen, directory, node)) {
      return refuse(
        `${path} on ${node} is the data of member ${directory.memberId}, which is a current member`,
        path,
      );
    }
  }
  return undefined;
}
