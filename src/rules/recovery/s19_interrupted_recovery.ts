/**
 * S19: finds a recovery that was interrupted after its new cluster was decided on, so that it is finished and not repeated.
 *
 * @module
 */
import { formerClusters, type Observation, type Target } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import { s19 } from "./s19_split_brain.ts";
import type { Begun } from "./s19_new_cluster.ts";

/** Goes on with what was decided before: what is ready on the node only has to be put in place. */
export interface Decided extends Begun {
  readonly kind: "decided";
  readonly memberId: string;
}
/**
 * A recovery that was broken off after it was decided on: a latch says that other clusters are given up for the node's own,
 * and the data of that one still lies ready beside the place that it is to take. It leaves there only when it is in place; so
 * where none lies ready, the recovery was finished, and its data was lost since.
 */
export function decided(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
): Omit<Decided, "others" | "gone"> | undefined {
  for (const { node, latch, identity } of successors(target, seen)) {
    const ready = surveyed[node.name]?.ready;
    // Where a plugin does not tell: if somebody had joined that cluster, a latch of a later time would name more voters.
    if (ready === undefined ? latch.voters.some((v) => v !== node.name) : ready !== latch.clusterId) continue;
    const memberId = typeof identity === "string" ? "none" : identity.memberId;
    return { kind: "decided", node, memberId, former: latch.former };
  }
  return undefined;
}

/** Nodes that were to begin a cluster of which no disk holds data in its place: what lies ready must never replace that. */
function successors(target: Target, seen: Observation) {
  const former = formerClusters(seen.nodes);
  const present = new Set(
    Object.values(seen.nodes).flatMap(({ data: { identity } }) =>
      typeof identity === "string" ? [] : [identity.clusterId]
    ),
  );
  return target.nodes.flatMap((node) => {
    const f = seen.nodes[node.name];
    if (f === undefined || typeof f.latch === "string" || f.latch.former === undefined) return [];
    const { clusterId } = f.latch;
    return former.has(clusterId) || present.has(clusterId) || f.data.state === "unknown"
      ? []
      : [{ node, latch: { ...f.latch, former: f.latch.former }, identity: f.data.identity }];
  });
}

/** A restore would delete what lies ready: that there is nothing has to be proven. */
export function readyUnknown(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
  gone: readonly string[],
): Refusal | undefined {
  const found = successors(target, seen).find(({ node: { name } }) =>
    surveyed[name]?.ready === "unknown" && !gone.includes(name)
  );
  if (found === undefined) return undefined;
  const { node: { name }, latch } = found;
  return {
    ...s19(
      { kind: "unreadable", node: name, what: "data" },
      `${name} was chosen to start cluster ${latch.clusterId}, but it is unknown whether the data for that cluster is ready`,
      `run the command again; or, if that data is lost for good, add --gone ${name}`,
      "S24",
    ),
    remedies: [{ do: "again", args: [] }, { do: "again", args: ["--gone", name] }],
  };
}
