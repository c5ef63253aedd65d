/**
 * Decides from the partitions whether a broker may stop, or may join with the partitions that it still has.
 *
 * Every broker is asked for `min.insync.replicas`, because their defaults may differ, and the highest counts. Kafka
 * omits the topics that a client may not see, without an error. So a partition that has a folder on the node, but is
 * not in the answer, is hidden by an ACL.
 *
 * @module
 */
import type { Minimum, Partition } from "../wire/partitions.ts";

export type Purpose = "stop" | "join";

/** Brokers are named by their node ids. */
export interface ReplicaFacts {
  readonly self: number;
  readonly partitions: readonly Partition[];
  /** The brokers that Kafka lists. A dead broker stays listed for some seconds. */
  readonly listed: readonly number[];
  /** The brokers that have just answered. */
  readonly answering: readonly number[];
  /** The brokers whose process runs. Their replicas are waited for. */
  readonly running: readonly number[];
  /** The answers of all brokers, because their defaults may differ. */
  readonly minimums: readonly Minimum[];
  /** The names of the folders in the node's `log.dirs`. */
  readonly folders: readonly string[];
}

/**
 * A topic name that tests the client's permission to describe topics. A Metadata response silently omits the
 * topics that a client may not see.
 */
export const NO_SUCH_TOPIC = "quorate-no-such-topic";
const TOPIC_AUTHORIZATION_FAILED = 29;

/** The kinds of finding, from the worst to the least severe. */
const KINDS = [
  "unknown",
  // Before a stop:
  "onlyReplica",
  "everyReplicaRequired",
  "othersDown",
  "othersBehind",
  // Before a join, for a partition that the node has lost:
  "noOtherLeader",
  "stillInSync",
  "lost",
] as const;
type Kind = typeof KINDS[number];

export interface PartitionFinding {
  readonly kind: Kind;
  /** Names such as `orders-0`. */
  readonly partitions: readonly string[];
}

export const NOTHING_KNOWN: PartitionFinding = { kind: "unknown", partitions: ["all topics"] };

const partitionName = ({ topic, index }: Partition): string => `${topic}-${index}`;

/** The worst finding, with all partitions that it applies to. Undefined if there is no obstacle. */
export function replicaVerdict(purpose: Purpose, facts: ReplicaFacts): PartitionFinding | undefined {
  const isPermitted = facts.minimums.some(({ topic, error }) =>
    topic === NO_SUCH_TOPIC && error !== TOPIC_AUTHORIZATION_FAILED
  );
  if (!isPermitted) return NOTHING_KNOWN;

  const onDisk = new Set(
    facts.folders.filter((name) => /-\d+$/.test(name) && name !== "__cluster_metadata-0"),
  );
  const minimums = highestMinimums(facts.minimums);
  const kindOf = (partition: Partition): Kind | undefined => {
    if (purpose === "stop") return beforeStop(partition, minimums.get(partition.topic) ?? 0, facts);
    return onDisk.has(partitionName(partition)) ? undefined : beforeEmptyJoin(partition, facts);
  };
  const results = facts.partitions.filter(({ replicas }) => replicas.includes(facts.self))
    .map((partition) => ({ name: partitionName(partition), kind: kindOf(partition) }));
  if (purpose === "stop") {
    // An ACL can hide single topics, and a stop could take them offline.
    const hidden = onDisk.difference(new Set(facts.partitions.map(partitionName)));
    for (const name of hidden) results.push({ name, kind: "unknown" });
  }

  const worst = KINDS.find((kind) => results.some((result) => result.kind === kind));
  if (worst === undefined) return undefined;
  return { kind: worst, partitions: results.filter(({ kind }) => kind === worst).map(({ name }) => name) };
}

function highestMinimums(minimums: readonly Minimum[]): ReadonlyMap<string, number> {
  const highest = new Map<string, number>();
  for (const { topic, error, value = 0 } of minimums) {
    if (error === 0) highest.set(topic, Math.max(value, highest.get(topic) ?? 0));
  }
  return highest;
}

/**
 * Counts the other replicas. A replica that is offline although its broker answers is on a failed disk, and
 * will not return.
 */
function othersOf(partition: Partition, { self, answering, running }: ReplicaFacts) {
  const alive = partition.replicas.filter((id) =>
    id !== self && (answering.includes(id) ? !partition.offline.includes(id) : running.includes(id))
  );
  const inSync = alive.filter((id) => partition.inSync.includes(id) && answering.includes(id)).length;
  return { inSync, returning: alive.length - inSync };
}

/** Checks one partition before a stop. `minimum` is 0 if no broker has reported `min.insync.replicas`. */
function beforeStop(partition: Partition, minimum: number, facts: ReplicaFacts): Kind | undefined {
  if (!partition.inSync.includes(facts.self)) return undefined;
  if (minimum === 0) return "unknown";
  if (partition.replicas.length === 1) return "onlyReplica";
  if (partition.replicas.length <= minimum) return "everyReplicaRequired";
  const { inSync, returning } = othersOf(partition, facts);
  if (inSync + returning < minimum) return "othersDown";
  return returning > 0 ? "othersBehind" : undefined;
}

/** A broker that returns empty as the last in-sync replica becomes the leader, and the other replicas then delete their records. */
function beforeEmptyJoin(partition: Partition, facts: ReplicaFacts): Kind | undefined {
  const { self, listed, answering } = facts;
  if (partition.replicas.length === 1) return "lost";
  if (partition.inSync.includes(self) && listed.includes(self)) return "stillInSync";
  const otherLeads = othersOf(partition, facts).inSync > 0 && partition.leader !== self &&
    answering.includes(partition.leader);
  return otherLeads ? undefined : "noOtherLeader";
}
