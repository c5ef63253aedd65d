/**
 * S3: identities must be proven. The cluster id and member id of the running service, of the data on disk, of the latch
 * and of the peer URL must agree. If one member is mistaken for another, it may be removed or wiped, and it may have
 * the last copy of acknowledged data.
 *  Source: kubespray#11482 (a node's name taken for its identity).
 *
 * @module
 */
import { clusterIdsOn, latchedClusters, likeliestCluster } from "../model/cluster_ids.ts";
import { findCause } from "../model/diagnosis.ts";
import { movingDataAside } from "../model/manual_work.ts";
import type { Identity, NodeFacts, RecordedMember, ServiceView } from "../model/node.ts";
import type { Reason } from "../model/reason.ts";
import type { Refusal } from "../model/refusal.ts";
import type { Service } from "../playbook/contract/plugin.ts";

/** Refuses if two different clusters serve, because choosing either one would be a guess. */
export function twoClusters(
  trustedViews: readonly (readonly [string, ServiceView])[],
  nodes: readonly NodeFacts[] = [],
): readonly Refusal[] {
  const ids = new Map(trustedViews.map(([node, view]) => [view.identity?.clusterId ?? "", node]));
  if (ids.size < 2) return [];
  const latched = latchedClusters(nodes);
  const described = [...ids].map(([id, witness]) => {
    const running = nodes.filter((facts) => facts.view?.identity?.clusterId === id).map((facts) =>
      facts.node
    );
    const isKnown = latched.length > 0 && latched.every((other) => other === id);
    return `${id} on ${running.join(", ") || witness}` +
      (isKnown ? " (the cluster that Quorate has managed so far)" : "");
  });
  return [{
    rule: "S3",
    evidence: `two clusters serve at once: ${described.join("; ")}`,
    unblock: "if the config lists a host of another cluster, correct its line under `nodes:`. " +
      "Otherwise decide which cluster holds your data, and " +
      `${movingDataAside("each node of the other cluster")}`,
    reason: { kind: "twoClusters", clusters: [...ids.keys()], nodes: [...ids.values()] },
  }];
}

/**
 * Refuses if a member serves with the cluster's id, but has never listed the other members whose data or latches are on
 * other nodes. etcd derives ids from addresses, so a first node that starts on an empty disk gets its former ids. The
 * other members would then look as if they had been removed.
 */
export function sameIdsOtherData(
  trustedViews: readonly (readonly [string, ServiceView])[],
  nodes: readonly NodeFacts[],
): readonly Refusal[] {
  return trustedViews.flatMap(([name, { alwaysAlone, identity }]): readonly Refusal[] => {
    const isOtherMember = (stored: NodeFacts["data"]["identity"]): boolean =>
      typeof stored === "object" && stored.clusterId === identity?.clusterId &&
      stored.memberId !== identity.memberId;
    const holders = nodes.filter((facts) =>
      facts.node !== name && [facts.data.identity, facts.latch].some(isOtherMember)
    );
    // Also use the voters in this node's own latch, because the other nodes may be unreachable.
    const latch = nodes.find((facts) => facts.node === name)?.latch;
    const latched =
      typeof latch === "object" && latch.clusterId === identity?.clusterId && latch.voters.length > 1
        ? latch.voters
        : [];
    const others = [...new Set([...holders.map((facts) => facts.node), ...latched])].filter((node) =>
      node !== name
    );
    if (!alwaysAlone || identity === undefined || others.length === 0) return [];
    if (alwaysAlone === "unknown") return [unprovenRemoval(name, others)];
    return [{
      rule: "S3",
      evidence:
        `${name} serves alone with the id of cluster ${identity.clusterId}, and has never known the members on ` +
        `${others.join(", ")}. Either ${name} started on an empty disk, or it was restored by hand`,
      unblock: `if the data disk of ${name} was mounted too late, restart the service there. ` +
        `Otherwise ${movingDataAside(name)}. If you restored ${name} on purpose, delete the ` +
        "file `latch` in /var/lib/quorate on all nodes instead, and " +
        movingDataAside(others.join(", ")),
      reason: { kind: "twoClusters", clusters: [identity.clusterId], nodes: [name, ...others] },
    }];
  });
}

const unprovenRemoval = (node: string, others: readonly string[]): Refusal => ({
  rule: "S3",
  evidence: `${node} serves alone, and its database could not be read. ` +
    `So Quorate cannot tell whether ${others.join(", ")} left the cluster, or whether ` +
    `${node} started on an empty disk`,
  unblock:
    `run the command again, because a busy database may change during the read. If that does not help, check that ${node} has your data. ` +
    `Then delete the file \`latch\` in /var/lib/quorate on all nodes, and ${
      movingDataAside(others.join(", "))
    }`,
  reason: { kind: "unreadable", node, what: "data" },
});

/**
 * The refusal if two nodes have the same member id. The cause is a copied data directory, an address that has moved, or
 * one machine that is listed twice.
 */
export const twoNodesOneMember = (member: RecordedMember, nodes: readonly string[]): Refusal => ({
  rule: "S3",
  evidence: `member ${member.id}` +
    (member.name === "" ? "" : ` (${member.name})`) +
    ` matches more than one node: ${nodes.join(", ")}`,
  unblock:
    "if both nodes are the same machine, remove one of them from `nodes:`. Otherwise, find out which node is a " +
    `copy. Then ${movingDataAside("that node")}, and also its file \`latch\` in /var/lib/quorate`,
  reason: { kind: "memberTwice", member: member.id, nodes },
});

/**
 * The running service, the disk and the latch of one node must have the same identity. There are two exceptions:
 * - The latch names a former member of the same cluster. It is only stale, and `retire` deletes it.
 * - The latch says that the cluster on the disk was replaced. A recovery was interrupted there, and can continue (S19).
 */
export function selfContradiction(facts: NodeFacts): readonly Refusal[] {
  const disk = typeof facts.data.identity === "string" ? undefined : facts.data.identity;
  const latch = typeof facts.latch === "string" ? undefined : facts.latch;
  const running = facts.view?.pristine === "yes" ? undefined : facts.view?.identity;
  const conflicts: Refusal[] = [];
  if (running !== undefined && disk !== undefined && !isSameIdentity(running, disk)) {
    conflicts.push(twoIdentities(facts.node, "the running service", running, "the data on its disk", disk));
  }
  const own = running ?? disk;
  const wasReplaced = running === undefined && latch?.former?.includes(own?.clusterId ?? "") === true;
  if (own !== undefined && latch !== undefined && own.clusterId !== latch.clusterId && !wasReplaced) {
    conflicts.push(
      twoIdentities(
        facts.node,
        running ? "the running service" : "the data on its disk",
        own,
        "the identity record",
        latch,
      ),
    );
  }
  return conflicts;
}

const isSameIdentity = (first: Identity, second: Identity): boolean =>
  first.clusterId === second.clusterId && first.memberId === second.memberId;

/**
 * The refusal if two sources on one node name different identities. Each source is given as a description, such as "the
 * latch", followed by its identity.
 */
function twoIdentities(
  node: string,
  firstSource: string,
  first: Identity,
  secondSource: string,
  second: Identity,
): Refusal {
  const restoreId = first.clusterId === second.clusterId
    ? `if an installer has changed only the id on the disk, write ${first.memberId} there again, before the service restarts. Otherwise `
    : "";
  return {
    rule: "S3",
    evidence:
      `${node} has two identities: ${firstSource} is member ${first.memberId} of cluster ${first.clusterId}, ` +
      `${secondSource} is member ${second.memberId} of cluster ${second.clusterId}`,
    unblock:
      `${restoreId}find out which identity is right. If the identity record is wrong, move the file \`latch\` out of /var/lib/quorate on ${node}. ` +
      `If the data is wrong, ${movingDataAside(node)}`,
    reason: {
      kind: "contradicts",
      node,
      members: [first.memberId, second.memberId],
      clusters: [first.clusterId, second.clusterId],
    },
  };
}

const FIND_OWN_DATA = "find out which cluster has your data: query each one that serves, " +
  "and compare the size and age of the data directories of the others";

/** The nodes of the voters that have been started before. */
interface VoterNodes {
  readonly service: string;
  readonly voters: readonly string[];
}

/**
 * Refuses if a node has the process, data or latch of another cluster. `clusterId`: the cluster that serves, if any. `former`: the
 * clusters that a recovery has replaced; `retire` removes their remains (S19).
 */
export function foreignData(
  clusterId: string | undefined,
  nodes: readonly NodeFacts[],
  former: ReadonlySet<string> = new Set(),
  voterNodes: VoterNodes = { service: "", voters: [] },
): readonly Refusal[] {
  const traces = nodes
    .filter(({ data, view }) => data.state !== "pristine" && view?.pristine !== "yes")
    .flatMap((facts) => clusterIdsOn(facts).map((cluster) => ({ node: facts.node, cluster })))
    .filter(({ cluster }) => !former.has(cluster));
  const own = clusterId ?? likeliestCluster(nodes, traces.map(({ cluster }) => cluster));
  const foreign = traces.filter(({ cluster }) => cluster !== own);
  if (foreign[0] === undefined) return [];
  const { node, cluster } = foreign[0];
  const reason = { kind: "foreignData", node, cluster, own } as const;

  const unjoined = nodes.filter(isUnjoined).map((facts) => facts.node).filter((name) =>
    foreign.some((trace) => trace.node === name)
  );
  if (clusterId !== undefined && unjoined.includes(node)) return [unjoinedData(reason, unjoined, voterNodes)];

  const latchAdvice = dataOrLatch(node, nodes, former);
  const nodesWith = (id: string): string =>
    [...new Set(traces.filter((trace) => trace.cluster === id).map((trace) => trace.node))].join(", ");
  // The serving cluster may not be the real one. A stray cluster of one member, or a member that was restored by hand,
  // can serve while the real cluster has no quorum.
  const isInDoubt = own !== undefined && traces.some((trace) => trace.cluster === own) &&
    likeliestCluster(nodes, [cluster, own]) !== own;
  if (latchAdvice === undefined && isInDoubt) {
    const discard = movingDataAside("each node of the other cluster");
    return [{
      rule: "S3",
      evidence: `the nodes hold the data of two clusters: ${own} on ${nodesWith(own)}; ` +
        `${cluster} on ${nodesWith(cluster)}`,
      unblock: `${FIND_OWN_DATA}. Yours may be one that has no quorum now. ` +
        `Then, unless another service needs that data, ${discard}, and also its file \`latch\` in /var/lib/quorate`,
      reason,
    }];
  }
  return [{
    rule: "S3",
    evidence:
      `${node} has data or an identity record of cluster ${cluster}, but this service is cluster ${own}`,
    unblock: latchAdvice ??
      `if ${node} belongs to another service, remove the node from this service. If the other cluster is gone for ` +
        `good, ${movingDataAside(node)}, and also its file \`latch\` in /var/lib/quorate`,
    reason,
  }];
}

/**
 * The refusal for data that has another cluster id, but has never been part of any cluster. `unjoined` lists all nodes
 * with such data.
 */
function unjoinedData(
  reason: Reason & { readonly kind: "foreignData" },
  unjoined: readonly string[],
  { service, voters }: VoterNodes,
): Refusal {
  const { node, cluster, own } = reason;
  const evidence = `the data on ${node} has the cluster id ${cluster}, but this service is cluster ${own}. ` +
    "That data cannot serve any cluster as it is";
  const discardOn = (names: readonly string[]): string =>
    `unless another service needs that data, ${movingDataAside(names.join(", "))}`;
  if (voters.includes(node)) {
    // The advice needs `quorate rebuild`, because without a latch `apply` cannot know that a member's empty directory
    // is on the right disk.
    const rebuild = `quorate rebuild ${service} ${node}`;
    const unblock = `${findCause(node)}, and remove it. Then, ${discardOn([node])}, and run \`${rebuild}\``;
    return { rule: "S3", evidence, unblock, reason };
  }
  return {
    rule: "S3",
    evidence: `${evidence}. It may be left from a failed attempt to add a member`,
    unblock: `${discardOn(unjoined.filter((name) => !voters.includes(name)))}. Then run \`quorate apply\``,
    reason,
  };
}

/** Whether the node has the ids of a member that has never joined a cluster, and no latch says otherwise. */
const isUnjoined = (facts: NodeFacts): boolean =>
  facts.latch === "none" && (facts.view?.neverJoined === true || facts.data.state === "blank");

/** Adds to a conflict between two cluster ids what the plugin knows about their difference. */
export function withIdsCompared(refusal: Refusal, compare: Service["compareClusterIds"]): Refusal {
  const [first, second] = conflictingIds(refusal);
  if (first === undefined || second === undefined) return refusal;
  const comparison = compare?.(first, second);
  return comparison === undefined ? refusal : { ...refusal, evidence: `${refusal.evidence}. ${comparison}` };
}

function conflictingIds({ reason }: Refusal): readonly (string | undefined)[] {
  if (reason?.kind === "foreignData") return [reason.cluster, reason.own];
  return reason?.kind === "twoClusters" ? reason.clusters : [];
}

/** The cluster ids of a node's data and of its latch, if they differ and a recovery has replaced neither. */
function dataAndLatchIds({ view, data, latch }: NodeFacts, former: ReadonlySet<string>) {
  const identity = view?.identity ?? data.identity;
  if (typeof identity === "string" || typeof latch === "string") return undefined;
  const held = identity.clusterId;
  const latched = latch.clusterId;
  return held === latched || former.has(held) || former.has(latched) ? undefined : { held, latched };
}

/**
 * The advice for a node with the data of one cluster and the latch of another. Only one of the two is wrong, and only an operator
 * knows which: a cluster that was rebuilt by hand looks like one that has started on empty disks.
 */
function dataOrLatch(
  node: string,
  nodes: readonly NodeFacts[],
  former: ReadonlySet<string>,
): string | undefined {
  const splits = nodes.flatMap((facts) => {
    const split = dataAndLatchIds(facts, former);
    return split === undefined ? [] : [{ node: facts.node, ...split }];
  });
  const own = splits.find((other) => other.node === node);
  if (own === undefined) return undefined;
  const alike = splits.filter((other) => other.held === own.held && other.latched === own.latched)
    .map((other) => other.node).join(", ");
  return `${FIND_OWN_DATA}. If it is ${own.held}, for example after a rebuild ` +
    `by hand, keep the data, and move only this service's file \`latch\` in /var/lib/quorate away on ${alike}. If it is ${own.latched}, ` +
    `keep that file: ${movingDataAside(alike)}`;
}
