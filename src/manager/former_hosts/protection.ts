/**
 * Reports what waits for an operator's decision because the cluster may be a copy, or a host may belong to another cluster (S33).
 *
 * @module
 */
import type { Sources } from "../../features/protection_sources.ts";
import { advise } from "../../model/advice/advise.ts";
import { formerClusters, originalClusters } from "../../model/facts/observation.ts";
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  unknown,
} from "../../model/problems/protection.ts";
import { nameOfCopy } from "../../model/policy/unconfirmed_copy.ts";
import type { Composition } from "../compose.ts";
import { unlistedHosts } from "./mod.ts";

type Run = Omit<Composition, "config">;

export async function ownershipState(run: Run, { seen }: Pick<Sources, "seen">): Promise<ProtectionState> {
  const name = nameOfCopy(run.target, seen);
  const ofCopy = name === undefined || run.origin === undefined
    ? undefined
    : await (await import("../own_state/protection.ts")).copyState(run, run.origin, seen, name);
  if (seen.state !== "held") return ofCopy ?? unknown("the cluster does not serve");
  const ofFences = pendingFences(run, seen);
  if (ofFences.length > 0) {
    return broken("hosts of a replaced cluster are not fenced", [...ofFences, ...ofCopy?.problems ?? []]);
  }
  return ofCopy ?? notConfigured("no decision is pending");
}

/**
 * Reports the hosts of a replaced cluster that no operator has decided about, because another manager made that
 * recovery, or the record does not say which hosts were given up.
 */
function pendingFences(run: Run, seen: Sources["seen"]): readonly ProtectionProblem[] {
  const replaced = formerClusters(seen.nodes);
  const originals = originalClusters(seen.nodes);
  const pending = unlistedHosts(run).filter(({ clusterId, givenUp }) =>
    givenUp === undefined && replaced.has(clusterId) && !originals.includes(clusterId)
  );
  return [...Map.groupBy(pending, ({ clusterId }) => clusterId)].map(([clusterId, hosts]) => ({
    rule: "S33",
    subject: clusterId,
    evidence:
      `a recovery has replaced cluster ${clusterId}, but this management node has no permission to fence its hosts ` +
      hosts.map(({ name, host }) => `${name} (${host})`).join(", "),
    unblock: advise(
      { to: "stop the service there and set its data aside", listHost: "those hosts" },
      {
        if: "they are in use, or gone for good",
        run: `quorate forget ${run.service.name} --cluster-id ${clusterId}`,
      },
    ),
    remedies: [{ do: "quorate", args: ["forget", run.service.name, "--cluster-id", clusterId] }],
  }));
}
