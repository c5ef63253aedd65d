/**
 * S3: members that follow different leaders are different clusters until proven otherwise. An equal cluster id proves nothing: it
 * is copied with the data, and a ZooKeeper ensemble that others built has none.
 *
 * One check may also span an election. But a member that has served a linearizable read after an election knows the new leader. So
 * two leaders that stay the same through three checks in a row do not belong to one cluster.
 *
 * @module
 */
import { movingDataAside } from "../model/manual_work.ts";
import type { ServiceView } from "../model/node.ts";
import type { Refusal } from "../model/refusal.ts";

/** A member may report its leader before it serves the read. So only the third check is certain to show an election. */
export const LEADER_CHECKS = 3;

type Truths = readonly (readonly [node: string, view: ServiceView])[];

/** The nodes whose members follow one leader in one term. */
interface Following {
  readonly key: string;
  readonly leader: string;
  readonly nodes: readonly string[];
}

/** The largest group first. Empty unless the members name different leaders. With `keys`, only those groups count. */
export function followings(truths: Truths, keys?: readonly string[]): readonly Following[] {
  const led = truths.filter(([, v]) => v.leaderId !== undefined);
  if (led.every(([, v]) => v.leaderId === led[0]?.[1].leaderId)) return [];
  const groups = [...Map.groupBy(led, ([, v]) => `${v.leaderId} ${v.term}`)]
    .filter(([key]) => keys?.includes(key) ?? true)
    .map(([key, same]) => ({ key, leader: same[0]?.[1].leaderId ?? "", nodes: same.map(([node]) => node) }));
  return groups.some(({ leader }) => leader !== groups[0]?.leader)
    ? groups.sort((a, b) => b.nodes.length - a.nodes.length)
    : [];
}

/** The conflict of groups that have lasted. */
export function twoLeaders(groups: readonly Following[]): readonly Refusal[] {
  const [largest, ...others] = groups;
  if (largest === undefined) return [];
  const described = groups.map(({ leader, nodes }) => `member ${leader} leads ${nodes.join(", ")}`);
  const strangers = others.flatMap(({ nodes }) => nodes);
  return [{
    rule: "S3",
    evidence: `two clusters serve at once, each with its own leader and data: ${described.join("; ")}`,
    unblock:
      "never give these members the same list while they have different data. Check with the service's own client which cluster has " +
      `your data. If it is that of ${largest.nodes.join(", ")}, and no client needs the other one on ${
        strangers.join(", ")
      }, ${movingDataAside(strangers.join(", "))}`,
    reason: { kind: "twoLeaders", nodes: strangers },
  }];
}
