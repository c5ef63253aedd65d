/**
 * S19: finds a recovery that was interrupted after it had committed to its new cluster, so that it is finished, not repeated.
 *
 * @module
 */
import { formerClusters, type Observation, type Target } from "../../model/observation.ts";
import type { Refusal } from "../../model/refusal.ts";
import type { Surveyed } from "../../playbook/contract/plugin.ts";
import type { Begun } from "../../playbook/survey/source.ts";
import { s19 } from "./s19_split_brain.ts";

/** Resumes a committed recovery. The data that is prepared on the node only has to be moved into place. */
export interface Decided extends Begun {
  readonly kind: "decided";
  readonly memberId: string;
}
/**
 * Finds a recovery that was interrupted after it had committed: a latch says that the node's cluster replaces others, and the
 * prepared data is still beside the data directory. Prepared data disappears only by being moved into place. So if there is none,
 * the recovery was finished, and its data was lost later.
 */
export function decided(
  target: Target,
  seen: Observation,
  surveyed: Readonly<Record<string, Surveyed>>,
): Omit<Decided, "others" | "gone"> | undefined {
  for (const { node, latch, identity } of successors(target, seen)) {
    const ready = surveyed[node.name]?.ready;
    // If the plugin does not report prepared data: had a member joined that cluster, the latch would name more voters.
    if (ready === undefined ? latch.voters.some((v) => v !== node.name) : ready !== latch.clusterId) continue;
    const memberId = typeof identity === "string" ? "none" : identity.memberId;
    return { kind: "decided", node, memberId, former: latch.former };
  }
  return undefined;
}

/** The nodes that were chosen to start a cluster whose data is on no disk. Prepared data must never replace data in place. */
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

/** A restore would delete prepared data, so it must be proven that there is none. */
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
