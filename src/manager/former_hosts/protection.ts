/**
 * Reports what waits for an operator's decision because the cluster may be a copy, or a host may belong to another cluster (S33).
 *
 * @module
 */
import type { Sources } from "../../features/protection_sources.ts";
import { formerClusters, originalClusters } from "../../model/observation.ts";
import {
  broken,
  notConfigured,
  type ProtectionProblem,
  type ProtectionState,
  unknown,
} from "../../model/protection.ts";
import { unconfirmedCopyName } from "../../model/unconfirmed_copy.ts";
import type { Composition } from "../compose.ts";
import { unlistedHosts } from "./mod.ts";

type Run = Pick<Composition, "origin" | "service" | "target">;

export function ownershipState(run: Run, { seen }: Pick<Sources, "seen">): ProtectionState {
  if (seen.state !== "held") return unknown("the cluster does not serve");
  const ofCopy = heldEffects(run, seen);
  const ofFences = pendingFences(run, seen);
  if (ofFences.length > 0) {
    return broken("hosts of a replaced cluster are not fenced", [...ofFences, ...ofCopy]);
  }
  if (ofCopy.length > 0) return broken("this copy of a cluster is not confirmed", ofCopy);
  return notConfigured("no decision is pending");
}

function heldEffects({ origin, target }: Run, seen: Sources["seen"]): readonly ProtectionProblem[] {
  const name = unconfirmedCopyName(target, seen);
  if (name === undefined || origin === undefined) return [];
  const { config, service } = origin.chosen;
  const { backup } = service.policy;
  const effects = [
    service.publish && "`publish:`",
    (service.playbook ?? service.own) && "the hooks of its playbook",
    backup !== false && backup.dir !== undefined && "`backup.dir`",
    backup !== false && backup.copyTo && "`backup.copyTo`",
    config.metrics && "`metrics:`",
    config.alerts?.heartbeat && "`alerts.heartbeat`",
    config.lock && "`lock:`",
  ].filter((effect) => typeof effect === "string");
  if (effects.length === 0) return [];
  return [{
    rule: "S33",
    subject: "copy",
    evidence: `this cluster is a copy, and its config may still have the original's targets. ` +
      `So Quorate does not use ${effects.join(", ")}`,
    unblock: `check that they are meant for this cluster. ` +
      `Then add \`confirmedCopy: ${name}\` to the service ${target.service} in the config`,
    preconditions: [{ kind: "configured", key: "confirmedCopy" }],
  }];
}

/**
 * Reports the hosts of a replaced cluster that no operator has decided about, because release 0.6.0 or another manager
 * made that recovery.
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
      `a recovery has replaced cluster ${clusterId}, but this manager has no permission to fence its hosts ` +
      hosts.map(({ name, host }) => `${name} (${host})`).join(", "),
    unblock: "to stop the service there and set its data aside, list those hosts under `nodes:`. " +
      `If they are in use, or gone for good, run \`quorate forget ${run.service.name} --cluster-id ${clusterId}\``,
    remedies: [{ do: "quorate", args: ["forget", run.service.name, "--cluster-id", clusterId] }],
  }));
}
