/**
 * Reports hosts that were meant to be one cluster, but that each run a separate cluster.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import type { Observation } from "../../model/facts/observation.ts";
import type { SetupObstacle } from "../../playbook/contract/adopt.ts";

/**
 * The problem of several separate clusters. No service can merge their data, and only the operator knows which cluster
 * the clients need.
 */
export const separateClusters = (nodes: readonly string[]): SetupObstacle => ({
  kind: "stop",
  comesFirst: true,
  nodes,
  evidence: `${
    nodes.join(", ")
  } are not one cluster. Each is set up to serve clients alone, with separate data that cannot be merged`,
  unblock: advise(
    { choose: "the host whose data you keep" },
    "and",
    { give: ["all clients", "its address"] },
    ".",
    { note: "`quorate audit --from HOST` with only that host then shows its state" },
  ),
  loses: "all data of the other hosts, unless you first copy it with the service's own client",
});

/** Whether there are several nodes, and each one serves as the only member of a cluster of its own. */
export function eachServesAlone({ nodes }: Observation): boolean {
  const views = Object.values(nodes).map(({ view }) => view);
  return views.length > 1 &&
    views.every((view) =>
      view?.linearizable === "yes" && view.members?.length === 1 &&
      view.members[0]?.id === view.identity?.memberId
    );
}
