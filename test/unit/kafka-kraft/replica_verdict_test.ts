/** Whether broker 1 may stop, or may join after it has lost partitions. */
import assert from "node:assert/strict";
import {
  NO_SUCH_TOPIC,
  type ReplicaFacts,
  replicaVerdict,
} from "../../../plugins/kafka-kraft/broker/replica_verdict.ts";
import type { Minimum, Partition } from "../../../plugins/kafka-kraft/wire/partitions.ts";

const ALL = [1, 2, 3];
const PERMITTED: Minimum = { topic: NO_SUCH_TOPIC, error: 3, value: undefined };
const minimum = (value: number): Minimum => ({ topic: "t", error: 0, value });
const partition = (differences: Partial<Partition>): Partition => ({
  topic: "t",
  index: 0,
  leader: 2,
  replicas: ALL,
  inSync: ALL,
  offline: [],
  ...differences,
});

/** Three brokers answer, each has a replica of t-0 that is in sync, and min.insync.replicas is 2. */
const HEALTHY: ReplicaFacts = {
  self: 1,
  partitions: [partition({})],
  listed: ALL,
  answering: ALL,
  running: ALL,
  minimums: [PERMITTED, minimum(2)],
  folders: ["t-0", "__cluster_metadata-0"],
};
/** Broker 1 is down, and has lost its disk. */
const WIPED: ReplicaFacts = { ...HEALTHY, listed: [2, 3], answering: [2, 3], running: [2, 3], folders: [] };

const withMinimums = (...values: readonly number[]) => ({ minimums: [PERMITTED, ...values.map(minimum)] });
const THREE_IS_DOWN = { answering: [1, 2], running: [1, 2] };

/**
 * A table row: the situation, the changes to the partition, the changes to the facts, and the expected
 * finding.
 */
type Row = readonly [string, Partial<Partition>, Partial<ReplicaFacts>, string | undefined];

const STOP: readonly Row[] = [
  ["all replicas are in sync", {}, {}, undefined],
  ["it leads, and all replicas are in sync", { leader: 1 }, {}, undefined],
  ["it has no replica", { replicas: [2], inSync: [2] }, {}, undefined],
  ["its own replica is behind", { inSync: [2] }, {}, undefined],
  ["it has the only replica", { replicas: [1], inSync: [1] }, withMinimums(1), "onlyReplica t-0"],
  ["the minimum is the number of replicas", {}, withMinimums(3), "everyReplicaRequired t-0"],
  ["one broker has a higher minimum", {}, withMinimums(1, 3, 2), "everyReplicaRequired t-0"],
  ["another replica is down", { inSync: [1, 2], offline: [3] }, THREE_IS_DOWN, "othersDown t-0"],
  ["a dead broker is still listed as in sync", {}, THREE_IS_DOWN, "othersDown t-0"],
  ["a dead broker is not needed", {}, { ...THREE_IS_DOWN, ...withMinimums(1) }, undefined],
  ["another replica is on a failed disk", { offline: [3] }, {}, "othersDown t-0"],
  ["another replica is behind", { inSync: [1, 2] }, {}, "othersBehind t-0"],
  ["a replica that is not needed is behind", { inSync: [1, 2] }, withMinimums(1), "othersBehind t-0"],
  ["another broker is starting", { inSync: [1, 2], offline: [3] }, { answering: [1, 2] }, "othersBehind t-0"],
  ["a running broker does not answer", {}, { answering: [1, 2] }, "othersBehind t-0"],
  ["a broker outside the config is in sync", {}, { running: [1] }, undefined],
  ["no broker names the minimum", {}, withMinimums(), "unknown t-0"],
  [
    "the minimum comes with an error",
    {},
    { minimums: [PERMITTED, { ...minimum(2), error: 29 }] },
    "unknown t-0",
  ],
  [
    "an ACL may hide topics",
    {},
    { minimums: [{ ...PERMITTED, error: 29 }, minimum(2)] },
    "unknown all topics",
  ],
  ["no broker answers", {}, { answering: [], minimums: [] }, "unknown all topics"],
  ["it has a partition that Kafka does not show", {}, { folders: ["t-0", "hidden-3"] }, "unknown hidden-3"],
  [
    "it has folders that are no partitions",
    {},
    { folders: ["old-1.a1b2-delete", "t-1.c3-stray"] },
    undefined,
  ],
];

const JOIN: readonly Row[] = [
  ["another in-sync replica leads", { inSync: [2, 3] }, {}, undefined],
  ["it has kept the last in-sync replica", { leader: -1, inSync: [1] }, { folders: ["t-0"] }, undefined],
  ["it had the only replica", { leader: -1, replicas: [1], inSync: [1] }, {}, "lost t-0"],
  ["Kafka has not fenced it yet", {}, { listed: ALL }, "stillInSync t-0"],
  ["it was the last in-sync replica", { leader: -1, inSync: [1] }, {}, "noOtherLeader t-0"],
  ["there is no leader", { leader: -1, inSync: [2, 3] }, {}, "noOtherLeader t-0"],
  ["it is still named as the leader", { leader: 1 }, { answering: ALL }, "noOtherLeader t-0"],
  ["the leader does not answer", { inSync: [2, 3] }, { answering: [3] }, "noOtherLeader t-0"],
  ["the leader's disk has failed", { inSync: [2], offline: [2] }, {}, "noOtherLeader t-0"],
  ["it has a folder that Kafka does not show", { inSync: [2, 3] }, { folders: ["old-0"] }, undefined],
  [
    "an ACL may hide topics",
    { inSync: [2, 3] },
    { minimums: [{ ...PERMITTED, error: 29 }] },
    "unknown all topics",
  ],
];

for (const [purpose, usual, rows] of [["stop", HEALTHY, STOP], ["join", WIPED, JOIN]] as const) {
  for (const [situation, ofPartition, ofFacts, expected] of rows) {
    Deno.test(`before a broker's ${purpose}, if ${situation}: ${expected ?? "it passes"}`, () => {
      const found = replicaVerdict(purpose, { ...usual, ...ofFacts, partitions: [partition(ofPartition)] });
      assert.equal(found && `${found.kind} ${found.partitions}`, expected);
    });
  }
}

Deno.test("the worst finding is reported, with all its partitions", () => {
  const only = { replicas: [1], inSync: [1] };
  const partitions = [{ inSync: [1, 2] }, only, {}, only].map((one, index) => partition({ ...one, index }));
  assert.deepEqual(replicaVerdict("stop", { ...HEALTHY, partitions }), {
    kind: "onlyReplica",
    partitions: ["t-1", "t-3"],
  });
  const lost = [only, { leader: -1, inSync: [1] }].map((one, index) => partition({ ...one, index }));
  assert.equal(replicaVerdict("join", { ...WIPED, partitions: lost })?.kind, "noOtherLeader");
});
