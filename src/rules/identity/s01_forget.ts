/**
 * S1: decides whether `quorate forget` may delete the latches of a cluster.
 *
 * A latch forbids a new bootstrap. Without it, a wiped disk looks like a new one. So no host may run the cluster or have its data.
 * A host that cannot be checked may have all of the data, and so may a voter that is not in the config.
 *
 * @module
 */
import { advise } from "../../model/advice/advise.ts";
import { whoseData } from "../../model/advice/decision.ts";
import { markAside } from "../../model/advice/procedures.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import type { Observation, Target } from "../../model/facts/observation.ts";
import { eachOf, type Refusal } from "../../model/problems/refusal.ts";
import { toReach } from "../../model/advice/usual_advice.ts";
import { readOnly } from "../policy/s23_paused.ts";

interface Forgetting {
  /** The nodes that have a latch of this cluster, in config order. */
  readonly nodes: readonly string[];
  /** If there is any refusal, no latch is deleted. */
  readonly refusals: readonly Refusal[];
}

/** The latches to delete, and every sign that the cluster may still exist. */
export function judgeForget(target: Target, seen: Observation, clusterId: string): Forgetting {
  const configured = target.nodes.map(({ name }) => name);
  const checked = configured.flatMap((name) => seen.nodes[name] ?? []);
  const latched = checked.filter((facts) => hasLatchOf(facts, clusterId));
  const voters = new Set(latched.flatMap(({ latch }) => typeof latch === "string" ? [] : latch.voters));
  return {
    nodes: latched.map(({ node }) => node),
    refusals: [
      ...eachOf(readOnly(target)),
      ...configured.filter((name) => seen.nodes[name] === undefined).map(notChecked),
      ...checked.flatMap((facts) => remainsOn(facts, clusterId, seen.service) ?? []),
      ...[...voters].filter((name) => !configured.includes(name)).map((name) => notInConfig(name, clusterId)),
    ],
  };
}

/** The first sign that the cluster may still exist. The step runner asks this before each deletion. */
export const stillExists = (seen: Observation, clusterId: string): Refusal | undefined =>
  Object.values(seen.nodes).flatMap((facts) => remainsOn(facts, clusterId, seen.service) ?? [])[0];

const hasLatchOf = ({ latch }: NodeFacts, clusterId: string): boolean =>
  typeof latch !== "string" && latch.clusterId === clusterId;

const INSPECT_HOST = advise({ check: "the host" }, "and", { again: true });

const notChecked = (node: string): Refusal => ({
  rule: "S24",
  evidence: `${node} was not checked`,
  unblock: INSPECT_HOST,
  reason: { kind: "unreachable", node },
});

const notInConfig = (node: string, cluster: string): Refusal => ({
  rule: "S1",
  evidence:
    `${node} was a voter of cluster ${cluster} and is not under \`nodes:\`, so Quorate cannot check it`,
  unblock: advise({ to: "prove that nothing of the cluster is left there", listHost: node }),
  reason: { kind: "notInConfig", node, cluster },
});

function remainsOn(facts: NodeFacts, clusterId: string, service: string): Refusal | undefined {
  const { node, trouble } = facts;
  if (!facts.reached) {
    return {
      rule: "S24",
      evidence: `${node} cannot be checked: ${trouble?.detail ?? "no answer"}`,
      unblock: advise(toReach(node, trouble), { note: "it may hold data of the cluster" }),
      reason: { kind: "unreachable", node, trouble: trouble?.code },
    };
  }
  if (facts.latch === "unknown") {
    return {
      rule: "S24",
      evidence: `the identity record on ${node} (the file \`latch\` in /var/lib/quorate) cannot be read`,
      unblock: INSPECT_HOST,
      reason: { kind: "unreadable", node, what: "latch" },
    };
  }
  return remainingProcess(facts, clusterId) ?? remainingData(facts, clusterId, service);
}

function remainingProcess(facts: NodeFacts, clusterId: string): Refusal | undefined {
  const { node, process, view } = facts;
  if (process === "no" && view === undefined) return undefined;
  // A process of another cluster does not matter, unless its node has a latch of this cluster.
  const running = view?.identity?.clusterId;
  if (running !== undefined && running !== clusterId && !hasLatchOf(facts, clusterId)) return undefined;
  return {
    rule: "S1",
    evidence: running === clusterId
      ? `cluster ${clusterId} runs on ${node}`
      : `the service, or a similar process, is running on ${node}`,
    unblock: advise({
      if: `cluster ${clusterId} is no longer needed`,
      do: advise("first", { stop: "the service", on: "that host" }),
    }),
    reason: { kind: "runs", node, cluster: running },
  };
}

function remainingData(
  facts: NodeFacts,
  clusterId: string,
  service: string,
): Refusal | undefined {
  const { node, data: { state, identity, why } } = facts;
  if (state === "empty" || state === "pristine") return undefined;
  if (state === "unknown") {
    return {
      rule: "S3",
      evidence: `the data on ${node} cannot be checked: ${why ?? "it could not be read"}`,
      unblock: advise(
        { mount: "the disk" },
        ";",
        { if: "it is gone for good", do: markAside(service, [node], "latch") },
      ),
      reason: { kind: "unreadable", node, what: "data" },
    };
  }
  // Data whose cluster id cannot be read may belong to this cluster.
  const cluster = typeof identity === "string" ? undefined : identity.clusterId;
  if (cluster !== undefined && cluster !== clusterId) return undefined;
  return {
    rule: "S15",
    evidence: `${node} holds data of cluster ${cluster ?? "that cannot be read"}`,
    ...whoseData(facts, advise({ doNot: ["forget", "the cluster"] })),
    reason: { kind: "holdsData", node, cluster },
  };
}
