/**
 * S15: never set aside the data of a current member, the last copy, or another cluster's data. The owner is read from the
 * disk; data whose owner cannot be read stays. A cluster that this one has replaced (S19) counts as this one, because its
 * members would start again automatically.
 *
 * There are three exceptions for current members:
 *
 * - The data is only a copy, on a clone of the member's machine (`s15_clone.ts`).
 * - The member has lost its log or one of its two disks (`blank`). Nothing can start from the rest, so it may be set
 *   aside while the others hold the quorum.
 * - The member is rebuilt. It is stopped first, and then a majority of the voters, without it, must each serve a
 *   linearizable read, in a quorum that no longer counts it. Each of them has applied every acknowledged write, so its copy
 *   is not needed.
 *
 * @module
 */
import type { AdviceText } from "../../model/advice/advice_text.ts";
import { advise } from "../../model/advice/advise.ts";
import { whoseData } from "../../model/advice/decision.ts";
import type { NodeFacts } from "../../model/facts/node.ts";
import {
  formerClusters,
  memberOn,
  memberText,
  type Observation,
  voters,
} from "../../model/facts/observation.ts";
import { isStillCounted } from "../../model/quorum/quorum_without.ts";
import type { Reason } from "../../model/problems/reason.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { LEAVE_SERVICE, toReadFiles } from "../../model/advice/usual_advice.ts";
import { originalOf } from "./s15_clone.ts";

/** Refuses to set aside the data on a node, unless that data is proven to be of no use to the cluster. */
export function forbidsSetAside(seen: Observation, node: string): Refusal | undefined {
  const facts = seen.nodes[node];
  const data = facts?.data;
  const refuse = <const R extends Reason>(
    reason: R,
    evidence: string,
    unblock: AdviceText,
  ) => ({ rule: "S15", evidence, unblock, reason } as const);
  if (facts === undefined || data === undefined || data.state === "unknown") {
    return refuse(
      { kind: "unreadable", node, what: "data" },
      `the data directory of ${node} could not be read${data?.why ? `: ${data.why}` : ""}`,
      toMakeReadable(node, facts),
    );
  }
  if (data.state === "empty" || data.state === "pristine") return undefined;
  if (facts.process === "unknown") {
    return refuse(
      { kind: "runs", node },
      `the processes on ${node} cannot be listed, so the service may still run there`,
      advise({ findOut: `why the processes on ${node} cannot be listed` }, ":", { see: "quorate status" }),
    );
  }
  if (facts.process !== "no") {
    return refuse(
      { kind: "runs", node },
      `the service still runs on ${node}`,
      advise({ nothing: "the next run stops the service first" }),
    );
  }
  // The earlier voters hold the quorum without this node, so its cluster is not theirs.
  if (facts.impostor === "joiner" && seen.state === "held") return undefined;
  if (typeof data.identity === "string") {
    return refuse(
      { kind: "unreadable", node, what: "owner" },
      `${node} holds ${data.state === "damaged" ? "damaged " : ""}data, and its member id cannot be read`,
      whoseData(facts, advise({ make: ["its ids", "readable"] })).unblock,
    );
  }
  const { clusterId, memberId } = data.identity;
  const wasReplaced = formerClusters(seen.nodes).has(clusterId);
  if (data.state === "blank" && seen.state === "held" && (wasReplaced || clusterId === seen.clusterId)) {
    return undefined;
  }
  if (originalOf(seen, node) !== undefined) return undefined;
  // Data of a replaced cluster may be set aside even if its member id is in use: an id that is a name can be reused in
  // the new cluster.
  if (wasReplaced && seen.state === "held" && clusterId !== seen.clusterId) return undefined;
  if (seen.members.some((member) => member.id === memberId)) {
    const stays = refuse(
      { kind: "currentData", node, member: memberId },
      `the data on ${node} belongs to member ${memberId}, which is a current member`,
      advise({ nothing: "the data of a current member stays" }),
    );
    return { ...stays, actionable: false };
  }
  if (seen.clusterId !== undefined && clusterId !== seen.clusterId && !wasReplaced) {
    return {
      rule: "S15",
      evidence: `the data on ${node} belongs to another cluster, ${clusterId}`,
      ...whoseData(facts, LEAVE_SERVICE),
      reason: { kind: "foreignData", node, cluster: clusterId, own: seen.clusterId },
    };
  }
  if (seen.state !== "held") {
    return refuse(
      { kind: "lastCopy", node, member: memberId },
      `there is no quorum, so the data on ${node} (member ${memberId}) may be the last copy`,
      advise("first", { bringBack: "the quorum" }),
    );
  }
  return undefined;
}

/** Judges whether the data of a current member, which is stopped, may be set aside so that the member gets a new copy. */
export function forbidsRebuild(seen: Observation, node: string, member: string): Refusal | undefined {
  const facts = seen.nodes[node];
  const { state, identity, unreadable } = facts?.data ?? {};
  if (facts?.process !== "no" || (state === "unknown" && !unreadable)) return forbidsSetAside(seen, node);
  // Compare the cluster ids only while the quorum is held, because the cluster's id is unknown during an election.
  const isForeign = typeof identity === "object" && seen.state === "held" &&
    identity.clusterId !== seen.clusterId;
  if (typeof identity === "object" && (identity.memberId !== member || isForeign)) {
    return {
      rule: "S15",
      evidence:
        `${node} holds the data of member ${identity.memberId} of cluster ${identity.clusterId}, not of member ${member}`,
      ...whoseData(facts, advise({ mount: "the right disk", on: node })),
      reason: { kind: "wrongData", node, member, holds: identity.memberId },
    };
  }
  return neededForQuorum(seen, node, member);
}

/**
 * Judges whether a member that runs may be stopped for a rebuild. The quorum rules protect only the votes of healthy
 * members. Without a quorum no member counts as healthy, so those rules would permit any stop.
 */
export function forbidsStopForRebuild(seen: Observation, node: string): Refusal | undefined {
  const member = memberOn(seen, node);
  const hasNoVote = seen.nodes[node]?.process === "no" || (seen.state === "held" && member?.role !== "voter");
  return hasNoVote ? undefined : neededForQuorum(seen, node, member?.id ?? "");
}

/**
 * Refuses to set aside the data of a stopped member while the others may answer under a lease of the quorum that had it. Only
 * real facts show that, so `forbidsRebuild`, which also judges predictions, does not ask.
 */
export function awaitsNewQuorum(seen: Observation, node: string): Refusal | undefined {
  const member = memberOn(seen, node);
  if (member === undefined || !isStillCounted(seen, member)) return undefined;
  return {
    rule: "S15",
    evidence: `the other members have not formed a quorum without ${node} yet`,
    unblock: advise("first", { bringBack: "the quorum" }),
    reason: { kind: "lastCopy", node, member: member.id },
  };
}

/** Refuses unless a majority of all voters is healthy without this member. That majority has every acknowledged write. */
function neededForQuorum(seen: Observation, node: string, member: string): Refusal | undefined {
  const others = voters(seen).filter((other) => other.id !== member);
  const healthy = seen.state === "held" ? others.filter((member) => member.health === "healthy") : [];
  if (healthy.length >= seen.quorum.needed) return undefined;
  const missing = others.filter((member) => !healthy.includes(member)).map(memberText);
  return {
    rule: "S15",
    evidence:
      `the other members do not hold the quorum without ${node}, so that node may have writes that the other members lack`,
    unblock: toGainQuorum(seen, missing),
    reason: { kind: "lastCopy", node, member },
  };
}

function toGainQuorum(seen: Observation, unhealthy: readonly string[]): AdviceText {
  if (unhealthy.length > 0) return advise("first", { repair: unhealthy.join(", ") });
  return seen.state === "held"
    ? advise("first", { addMember: "further nodes" }, { note: "this needs at least three voters" })
    : advise("first", { bringBack: "the quorum" });
}

function toMakeReadable(node: string, facts: NodeFacts | undefined): AdviceText {
  if (facts?.data.unreadable) return toReadFiles(facts);
  if (!facts?.reached) return advise({ reach: node });
  return advise(
    { mount: `the data disk of ${node}` },
    "or",
    { correct: "the data directory in the service's options" },
  );
}
