/**
 * S3: identities must be proven. The cluster id and member id of the running service, of the data on disk, of the latch
 * and of the peer URL must agree. If one member is mistaken for another, it may be removed or wiped, and it may have
 * the last copy of acknowledged data.
 *  Source: kubespray#11482 (a node's name taken for its identity).
 *
 * @module
 */
import { advise, adviseOn } from "../../model/advice/advise.ts";
import { clusterIdsOn, latchedClusters, likeliestCluster } from "../../model/quorum/cluster_ids.ts";
import { decide, GIVEN_UP_DATA, WHICH_CLUSTER, whichCluster } from "../../model/advice/decision.ts";
import { findCause } from "../../model/problems/diagnosis.ts";
import type { Identity, NodeFacts, RecordedMember, ServiceView } from "../../model/facts/node.ts";
import { dataAside, markAside, memberAside } from "../../model/advice/procedures.ts";
import type { Reason } from "../../model/problems/reason.ts";
import type { Decision, Refusal } from "../../model/problems/refusal.ts";
import { LEAVE_SERVICE } from "../../model/advice/usual_advice.ts";
import type { Service } from "../../playbook/contract/plugin.ts";

/** Refuses if two different clusters serve, because choosing either one would be a guess. */
export function twoClusters(
  trustedViews: readonly (readonly [string, ServiceView])[],
  nodes: readonly NodeFacts[] = [],
): readonly Refusal[] {
  const ids = new Map(trustedViews.map(([node, view]) => [view.identity?.clusterId ?? "", node]));
  if (ids.size < 2) return [];
  const latched = latchedClusters(nodes);
  const runningAs = (id: string | undefined): readonly NodeFacts[] =>
    nodes.filter((facts) => facts.view?.identity?.clusterId === id);
  const described = [...ids].map(([id, witness]) => {
    const isKnown = latched.length > 0 && latched.every((other) => other === id);
    return `${id} on ${namesOf(runningAs(id)).join(", ") || witness}` +
      (isKnown ? " (the cluster that Quorate has managed so far)" : "");
  });
  const [first, ...others] = ids.keys();
  return [{
    rule: "S3",
    evidence: `two clusters serve at once: ${described.join("; ")}`,
    ...whichCluster(runningAs(first), others.flatMap(runningAs), ANOTHER_SERVICE),
    reason: { kind: "twoClusters", clusters: [...ids.keys()], nodes: [...ids.values()] },
  }];
}

const ANOTHER_SERVICE = [
  "the other one is needed too",
  advise({ unset: ["its hosts", "this service instead"] }),
] as const;

const namesOf = (nodes: readonly NodeFacts[]): readonly string[] => nodes.map(({ node }) => node);

/**
 * Refuses if a member serves with the cluster's id, but has never listed the other members whose data or latches are on
 * other nodes. etcd derives ids from addresses, so a first node that starts on an empty disk gets its former ids. The
 * other members would then look as if they had been removed.
 */
export function sameIdsOtherData(
  trustedViews: readonly (readonly [string, ServiceView])[],
  nodes: readonly NodeFacts[],
  service: string,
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
    const own = nodes.filter((facts) => facts.node === name);
    const withData = holders.filter(({ data }) => isOtherMember(data.identity));
    const keepAlone = withData.length > 0
      ? dataAside(withData)
      : markAside(service, [name, ...others], "latch");
    if (alwaysAlone === "unknown") {
      return [{
        rule: "S3",
        evidence: `${name} serves alone, and its database could not be read. ` +
          `So Quorate cannot tell whether ${others.join(", ")} left the cluster, or whether ` +
          `${name} started on an empty disk`,
        ...decide(
          advise(
            { again: true },
            ":",
            { note: "a busy database may change during the read" },
            { if: "that does not help", check: `${name} with the service's own client` },
          ),
          GIVEN_UP_DATA,
          ["it has your data", keepAlone],
          ["it does not", dataAside(own)],
        ),
        reason: { kind: "unreadable", node: name, what: "data" },
      }];
    }
    return [{
      rule: "S3",
      evidence:
        `${name} serves alone with the id of cluster ${identity.clusterId}, and has never known the members on ` +
        `${others.join(", ")}. Either ${name} started on an empty disk, or it was restored by hand`,
      ...decide(
        advise({ findOut: "what happened", on: name }),
        GIVEN_UP_DATA,
        ["its data disk was mounted too late", advise({ restart: "the service there" })],
        ["its data is lost", dataAside(own)],
        ["you restored it on purpose", keepAlone],
      ),
      reason: { kind: "twoClusters", clusters: [identity.clusterId], nodes: [name, ...others] },
    }];
  });
}

/**
 * The refusal if two nodes have the same member id. The cause is a copied data directory, an address that has moved, or
 * one machine that is listed twice.
 */
export const twoNodesOneMember = (
  member: RecordedMember,
  nodes: readonly NodeFacts[],
  service: string,
): Refusal => ({
  rule: "S3",
  evidence: `member ${member.id}` +
    (member.name === "" ? "" : ` (${member.name})`) +
    ` matches more than one node: ${namesOf(nodes).join(", ")}`,
  ...decide(
    advise({ findOut: "which node is the original" }),
    GIVEN_UP_DATA,
    ["they are the same machine", advise({ unset: ["all but one of them", "`nodes:`"] })],
    [
      "one is a copy",
      adviseOn(
        "that one only",
        advise(...nodes.flatMap((facts) => [memberAside(service, facts), "or"] as const)),
      ),
    ],
  ),
  reason: { kind: "memberTwice", member: member.id, nodes: namesOf(nodes) },
});

/**
 * The running service, the disk and the latch of one node must have the same identity. There are two exceptions:
 * - The latch names a former member of the same cluster. It is only stale, and `retire` deletes it.
 * - The latch says that the cluster on the disk was replaced. A recovery was interrupted there, and can continue (S19).
 */
export function selfContradiction(facts: NodeFacts, service: string): readonly Refusal[] {
  const disk = typeof facts.data.identity === "string" ? undefined : facts.data.identity;
  const latch = typeof facts.latch === "string" ? undefined : facts.latch;
  const running = facts.view?.pristine === "yes" ? undefined : facts.view?.identity;
  const conflicts: Refusal[] = [];
  if (running !== undefined && disk !== undefined && !isSameIdentity(running, disk)) {
    const decision = decide(
      advise({ findOut: "which identity is right" }),
      GIVEN_UP_DATA,
      [
        "an installer has changed only the id on the disk",
        advise({ restore: `the id ${running.memberId} there, before the service restarts` }),
      ],
      ["the disk is right", advise({ restart: "the service there" })],
      ["the disk has the wrong data", dataAside([facts])],
    );
    conflicts.push(
      twoIdentities(facts.node, "the running service", running, "the data on its disk", disk, decision),
    );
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
        dataOrLatch(service, [facts], own.clusterId, latch.clusterId),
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
  decision: Decision,
): Refusal {
  return {
    rule: "S3",
    evidence:
      `${node} has two identities: ${firstSource} is member ${first.memberId} of cluster ${first.clusterId}, ` +
      `${secondSource} is member ${second.memberId} of cluster ${second.clusterId}`,
    ...decision,
    reason: {
      kind: "contradicts",
      node,
      members: [first.memberId, second.memberId],
      clusters: [first.clusterId, second.clusterId],
    },
  };
}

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

  const holdersOf = (id: string | undefined): readonly NodeFacts[] =>
    nodes.filter((facts) => traces.some((trace) => trace.node === facts.node && trace.cluster === id));
  const [holder] = holdersOf(cluster);
  if (holder === undefined) return [];
  if (clusterId !== undefined && isUnjoined(holder)) {
    const unjoined = nodes.filter((facts) =>
      isUnjoined(facts) && foreign.some((trace) => trace.node === facts.node)
    );
    return [unjoinedData(reason, unjoined, voterNodes)];
  }

  const { service } = voterNodes;
  const split = dataAndLatchIds(holder, former);
  // The serving cluster may not be the real one. A stray cluster of one member, or a member that was restored by hand,
  // can serve while the real cluster has no quorum.
  const isInDoubt = holdersOf(own).length > 0 && likeliestCluster(nodes, [cluster, own ?? ""]) !== own;
  if (split === undefined && isInDoubt) {
    const decision = whichCluster(holdersOf(own), holdersOf(cluster), ANOTHER_SERVICE);
    const nodesWith = (id: string | undefined): string => namesOf(holdersOf(id)).join(", ");
    return [{
      rule: "S3",
      evidence: `the nodes hold the data of two clusters: ${own} on ${nodesWith(own)}; ` +
        `${cluster} on ${nodesWith(cluster)}`,
      ...decision,
      unblock: advise(decision.unblock, ".", { note: "the right one may have no quorum now" }),
      reason,
    }];
  }
  const evidence =
    `${node} has data or an identity record of cluster ${cluster}, but this service is cluster ${own}`;
  if (split !== undefined) {
    const alike = nodes.filter((facts) => dataAndLatchIds(facts, former)?.join() === split.join());
    return [{ rule: "S3", evidence, ...dataOrLatch(service, alike, ...split), reason }];
  }
  const decision = decide(
    advise({ findOut: `whether cluster ${cluster} is still needed` }),
    GIVEN_UP_DATA,
    [`${node} belongs to another service`, LEAVE_SERVICE],
    ["that cluster is gone for good", memberAside(service, holder)],
  );
  return [{ rule: "S3", evidence, ...decision, reason }];
}

/**
 * The refusal for data that has another cluster id, but has never been part of any cluster. `unjoined` has all nodes
 * with such data.
 */
function unjoinedData(
  reason: Reason<"foreignData">,
  unjoined: readonly NodeFacts[],
  { service, voters }: VoterNodes,
): Refusal {
  const { node, cluster, own } = reason;
  const isVoter = voters.includes(node);
  const evidence = `the data on ${node} has the cluster id ${cluster}, but this service is cluster ${own}. ` +
    `That data cannot serve any cluster as it is${
      isVoter ? "" : ". It may be left from a failed attempt to add a member"
    }`;
  // A voter needs `quorate rebuild`, because without a latch `apply` cannot know that its empty directory is on the
  // right disk.
  const discard = isVoter
    ? advise(
      dataAside(unjoined.filter((facts) => facts.node === node)),
      "and",
      { run: `quorate rebuild ${service} ${node}` },
    )
    : dataAside(unjoined.filter((facts) => !voters.includes(facts.node)));
  const decision = decide(
    findCause(node),
    GIVEN_UP_DATA,
    ["another service needs that data", LEAVE_SERVICE],
    ["none does", discard],
  );
  return { rule: "S3", evidence, ...decision, reason };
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
function dataAndLatchIds(
  { view, data, latch }: NodeFacts,
  former: ReadonlySet<string>,
): readonly [held: string, latched: string] | undefined {
  const identity = view?.identity ?? data.identity;
  if (typeof identity === "string" || typeof latch === "string") return undefined;
  const held = identity.clusterId;
  const latched = latch.clusterId;
  return held === latched || former.has(held) || former.has(latched) ? undefined : [held, latched];
}

/**
 * The decision for nodes with the data of one cluster and the latch of another. Only one of the two is wrong, and only an operator
 * knows which: a cluster that was rebuilt by hand looks like one that has started on empty disks.
 */
const dataOrLatch = (service: string, nodes: readonly NodeFacts[], held: string, latched: string): Decision =>
  decide(
    WHICH_CLUSTER,
    GIVEN_UP_DATA,
    [`it is ${held}, for example after a rebuild by hand`, markAside(service, namesOf(nodes), "latch")],
    [`it is ${latched}`, dataAside(nodes)],
  );
