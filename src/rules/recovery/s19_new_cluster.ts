/**
 * S19: what `recover` and `restore` have in common: the hosts to fence, and the clusters that are replaced.
 *
 * @module
 */
import type { HostNode } from "../../model/facts/node.ts";
import { formerClusters, type Observation, type Target } from "../../model/facts/observation.ts";
import { distinct, type Refusal } from "../../model/problems/refusal.ts";
import type { RememberedCluster } from "../../playbook/survey/survivors.ts";
import { full, heldByPerson, noRoomForMarks, unfit } from "../hosts/node_fit.ts";
import { clusterIdsOn } from "../../model/quorum/cluster_ids.ts";
import { namesake } from "../identity/s03_namesake.ts";
import { holdsSomething } from "./s19_split_brain.ts";

/** The operator's flags. */
export interface RecoveryOptions {
  /** The node that starts the new cluster. Default: the one with the most advanced log. */
  readonly from?: string;
  /** Hosts and voters that will never return with their data. */
  readonly gone: readonly string[];
  readonly known?: RememberedCluster;
}

/** Every cluster that the data or latches on these hosts name, apart from `excluded`. Clusters that were replaced earlier come last. */
export function clustersSeen(seen: Observation, excluded?: string): readonly string[] {
  const replaced = formerClusters(seen.nodes);
  const found = Object.values(seen.nodes).filter(({ data }) => data.state !== "pristine").flatMap(
    clusterIdsOn,
  );
  return [...new Set([...replaced, ...found])].filter((id) => id !== excluded).sort()
    .sort((a, b) => Number(replaced.has(a)) - Number(replaced.has(b)));
}

/** Refuses if the config seems to name the wrong data directory. No data is found then, although the disks are intact. */
export function wrongDataDirectory(target: Target, seen: Observation): readonly Refusal[] | undefined {
  const found = namesake(target, seen);
  return found.length > 0 ? found : undefined;
}

/** The other reachable hosts that may have data or a process of the service. They are fenced first. */
export const othersOf = (target: Target, seen: Observation, node: HostNode): readonly HostNode[] =>
  target.nodes.filter((other) => {
    const facts = seen.nodes[other.name];
    return other.name !== node.name && facts !== undefined && facts.reached && holdsSomething(facts);
  });

/** Why this node cannot start a new cluster, whatever data it has. That includes another host that cannot be fenced. */
export function cannotBeginOn(node: HostNode, seen: Observation): readonly Refusal[] {
  const facts = seen.nodes[node.name];
  if (facts?.reached !== true) return distinct([unfit(node, facts)]);
  // Ignore any maintenance of the node, which ends with the old cluster. Without a majority of the hosts, there is no
  // other way to end it.
  const { hold: _, ...withoutMaintenance } = facts;
  const toFence = Object.values(seen.nodes).filter((other) =>
    other === facts || (other.reached && holdsSomething(other))
  );
  return distinct([
    unfit(node, facts),
    heldByPerson(node, withoutMaintenance, "masked"),
    full(node, facts),
    ...toFence.map(noRoomForMarks),
  ]);
}
