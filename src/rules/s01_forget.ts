/**
 * S1: decides whether `quorate forget` may delete the latches of a cluster.
 *
 * A latch forbids a new bootstrap. Without it, a wiped disk looks like a new one. So no host may run the cluster or have its data.
 * A host that cannot be checked may have all of the data, and so may a voter that is not in the config.
 *
 * @module
 */
import type { NodeFacts } from "../model/node.ts";
import type { Observation, Target } from "../model/observation.ts";
import type { PhysicalReason } from "../model/precondition.ts";
import { eachOf, type Refusal } from "../model/refusal.ts";
import { readOnly } from "./s23_paused.ts";

interface Forgetting {
  /** Nodes whose latch is of this cluster, in config order. */
  readonly nodes: readonly string[];
  /** If there is any refusal, no latch is deleted. */
  readonly refusals: readonly Refusal[];
}

/** The latches to delete, and every sign that the cluster may still exist. */
export function forgetting(target: Target, seen: Observation, clusterId: string): Forgetting {
  const facts = target.nodes.flatMap((node) => seen.nodes[node.name] ?? []);
  const unchecked = target.nodes.filter((node) => seen.nodes[node.name] === undefined).map((node) =>
    refusal("S24", { kind: "unreachable", node: node.name }, `${node.name} was not checked`)
  );
  const latched = facts.filter((facts) => hasLatchOf(facts, clusterId));
  const configured = new Set(target.nodes.map((node) => node.name));
  const unlistedVoters = new Set(
    latched.flatMap((facts) => typeof facts.latch === "string" ? [] : facts.latch.voters).filter((voter) =>
      !configured.has(voter)
    ),
  );
  return {
    nodes: latched.map((facts) => facts.node),
    refusals: [
      ...eachOf(readOnly(target)),
      ...unchecked,
      ...facts.flatMap((facts) => remainsOn(facts, clusterId)),
      ...[...unlistedVoters].map((name) =>
        refusal(
          "S1",
          { kind: "notInConfig", node: name, cluster: clusterId },
          `${name} was a voter of cluster ${clusterId} and is not under \`nodes:\`, so Quorate cannot check it`,
          `add ${name} under nodes: again, to prove that nothing of the cluster is left there`,
        )
      ),
    ],
  };
}

/** The first sign that the cluster may still exist. The step runner asks this before each deletion. */
export const stillExists = (seen: Observation, clusterId: string): Refusal | undefined =>
  Object.values(seen.nodes).flatMap((facts) => remainsOn(facts, clusterId))[0];

const hasLatchOf = ({ latch }: NodeFacts, clusterId: string): boolean =>
  typeof latch !== "string" && latch.clusterId === clusterId;

const refusal = (
  rule: Refusal["rule"],
  reason: PhysicalReason,
  evidence: string,
  unblock = "inspect the host, and try again",
): Refusal => ({
  rule,
  evidence,
  unblock,
  reason,
});

function remainsOn(facts: NodeFacts, clusterId: string): readonly Refusal[] {
  if (!facts.reached) {
    return [refusal(
      "S24",
      { kind: "unreachable", node: facts.node, trouble: facts.trouble?.code },
      `${facts.node} cannot be checked: ${facts.trouble?.detail ?? "no answer"}`,
      facts.trouble?.unblock ?? "bring the host back: it may hold data of the cluster",
    )];
  }
  if (facts.latch === "unknown") {
    const reason = { kind: "unreadable", node: facts.node, what: "latch" } as const;
    return [refusal("S24", reason, `the latch on ${facts.node} cannot be read`)];
  }
  // A process of another cluster does not matter, unless its node has a latch of this cluster.
  const runningCluster = facts.view?.identity?.clusterId;
  const runs = facts.process !== "no" || facts.view !== undefined;
  if (
    runs && (runningCluster === undefined || runningCluster === clusterId || hasLatchOf(facts, clusterId))
  ) {
    return [refusal(
      "S1",
      { kind: "runs", node: facts.node, cluster: runningCluster },
      runningCluster === clusterId
        ? `cluster ${clusterId} runs on ${facts.node}`
        : `the service, or a similar process, is running on ${facts.node}`,
      `if cluster ${clusterId} is no longer needed, first stop the service on that host`,
    )];
  }
  const { state, identity, why } = facts.data;
  if (state === "unknown") {
    return [refusal(
      "S3",
      { kind: "unreadable", node: facts.node, what: "data" },
      `the data on ${facts.node} cannot be checked: ${why ?? "it could not be read"}`,
      `mount the disk; if it is gone for good, delete /var/lib/quorate/…/latch on ${facts.node} by hand`,
    )];
  }
  if (
    (state === "present" || state === "blank" || state === "damaged") &&
    (typeof identity === "string" || identity.clusterId === clusterId)
  ) {
    return [refusal(
      "S15",
      { kind: "holdsData", node: facts.node, cluster: typeof identity === "string" ? undefined : clusterId },
      `${facts.node} holds data of cluster ` +
        (typeof identity === "string" ? "that cannot be read" : clusterId),
      "inspect that data; if nobody needs it, move it out of the data directory",
    )];
  }
  return [];
}
