/**
 * The settings of the quorum and of the metadata log: `QuorumConfig`, `KRaftConfigs` and `MetadataLogConfig` in Kafka.
 *
 * @module
 */
import type { KafkaRow } from "./row.ts";

const READ_TEST = "test/unit/kafka-kraft/read_test.ts";

export const quorumRows: readonly KafkaRow[] = [
  {
    names: ["node.id", "broker.id"],
    kind: "own",
    type: "integer",
    traits: ["checked", "placing", "uncompared"],
    why: "it identifies the node",
  },
  {
    names: ["log.dir", "log.dirs", "metadata.log.dir"],
    kind: "own",
    traits: ["checked", "placing", "uncompared"],
    why: "it is a path on the node",
  },
  {
    names: ["listeners"],
    kind: "own",
    traits: ["checked", "placing", "address"],
    why: "it has the node's addresses",
  },
  {
    names: ["advertised.listeners"],
    kind: "own",
    traits: ["checked", "placing", "address", "uncompared"],
    why: "the quorum records it as the voter's endpoint",
  },
  {
    names: ["controller.listener.names", "inter.broker.listener.name"],
    kind: "own",
    traits: ["checked", "placing"],
    why: "it selects one of the node's listeners",
  },
  {
    names: ["early.start.listeners", "control.plane.listener.name"],
    kind: "own",
    why: "it selects some of the node's listeners",
  },
  {
    names: ["process.roles"],
    kind: "forbids",
    changes: "`rebuild` of a broker, and a stop that would take a partition offline",
    test: READ_TEST,
    type: "set",
    traits: ["checked", "placing"],
    why: "the process and the directories of a broker also hold topics",
  },
  {
    names: ["controller.quorum.voters"],
    kind: "forbids",
    changes: "adding and removing voters of a static quorum",
    test: "test/lab/kafka_static_test.ts",
    type: "set",
    traits: ["checked", "placing", "address", "uncompared"],
    why: "each controller of a static quorum counts a majority by its own list",
  },
  {
    names: ["controller.quorum.bootstrap.servers"],
    kind: "handled",
    test: "test/lab/kafka_joins_test.ts",
    type: "set",
    traits: ["checked", "overridable", "placing", "address", "uncompared"],
    why: "an observer finds the leader there, so Quorate keeps the list current",
  },
  {
    names: ["controller.quorum.auto.join.enable"],
    kind: "forbids",
    changes: "taking the `node.id` of an unreachable host, and some removals",
    test: "test/lab/kafka_auto_join_test.ts",
    type: "boolean",
    traits: ["checked", "overridable"],
    why: "a removed controller evicts the voter with its node id, and adds itself",
  },
  {
    names: ["metadata.max.idle.interval.ms"],
    kind: "forbids",
    changes: "every change, if it is 0 or above 1000",
    test: READ_TEST,
    type: "integer",
    traits: ["checked", "overridable"],
    why: "a check proves the quorum by the records that an idle leader appends",
  },
  {
    names: ["controller.quorum.fetch.timeout.ms"],
    kind: "equal",
    default: "2000",
    type: "integer",
    why:
      "a voter with a shorter timeout gives up the leadership in pauses that the others are set to tolerate",
  },
  {
    names: ["controller.quorum.election.timeout.ms"],
    kind: "handled",
    test: "test/unit/kafka-kraft/settings_table_test.ts",
    type: "integer",
    why: "Quorate waits longer for an election accordingly",
  },
  {
    names: [
      "controller.quorum.append.linger.ms",
      "controller.quorum.election.backoff.max.ms",
      "controller.quorum.fetch.max.bytes",
      "controller.quorum.fetch.snapshot.max.bytes",
      "controller.quorum.request.timeout.ms",
      "controller.quorum.retry.backoff.ms",
      "internal.metadata.max.fetch.size.in.bytes",
    ],
    kind: "harmless",
    why: "it only changes the speed of the replication, which Quorate waits for",
  },
  {
    names: ["internal.metadata.max.batch.size.in.bytes"],
    kind: "equal",
    default: "8388608",
    type: "integer",
    traits: ["unlisted"],
    why: "a controller with a lower limit cannot read or write the batches that the others do",
  },
  {
    names: [
      "metadata.log.max.record.bytes.between.snapshots",
      "metadata.log.max.snapshot.interval.ms",
      "metadata.log.segment.*",
      "metadata.max.retention.*",
      "internal.metadata.delete.delay.millis",
      "internal.metadata.log.segment.bytes",
    ],
    kind: "harmless",
    why: "each node keeps its own snapshots, and deletes only the records that one of them covers",
  },
  {
    names: ["unstable.feature.versions.enable"],
    kind: "equal",
    default: "false",
    type: "boolean",
    traits: ["unlisted"],
    why: "a controller without it exits when the cluster uses an unreleased feature level",
  },
  {
    names: ["unstable.api.versions.enable", "server.max.startup.time.ms"],
    kind: "harmless",
    traits: ["unlisted"],
    why: "it only changes which requests the node offers, or how long it tries to start",
  },
  {
    names: [
      "feature.metadata.version",
      "feature.eligible.leader.replicas.version",
      "feature.group.version",
      "feature.share.version",
      "feature.streams.version",
      "feature.transaction.version",
    ],
    kind: "forbids",
    changes: "the join of a release that cannot read this level",
    test: "test/unit/plan/joiner_release_test.ts",
    why: "a controller exits if the log has a level that it does not know",
  },
  {
    names: ["feature.kraft.version"],
    kind: "handled",
    test: "test/lab/kafka_static_test.ts",
    why: "level 0 is a static quorum, which Quorate can convert",
  },
  {
    names: ["feature.test.feature.version", "feature.unit.test.*"],
    kind: "harmless",
    why: "only Kafka's own tests can give it a level",
  },
];
