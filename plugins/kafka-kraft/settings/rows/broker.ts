/**
 * The settings that only a broker applies. A controller reads some of them to validate the settings of a topic or a group, and at
 * worst rejects such a request.
 *
 * @module
 */
import type { KafkaRow } from "./row.ts";

export const brokerRows: readonly KafkaRow[] = [
  {
    names: ["controlled.shutdown.enable"],
    kind: "handled",
    test: "test/unit/kafka-kraft/running_test.ts",
    type: "boolean",
    why:
      "without it, a stop leaves the broker's partitions without a leader until its session ends, so Quorate warns",
  },
  {
    names: ["broker.rack", "cordoned.log.dirs", "replica.selector.class", "remote.log.*.class.*"],
    kind: "own",
    why: "it describes the broker's location, its directories or its plugins",
  },
  {
    names: ["zookeeper.connect"],
    kind: "own",
    traits: ["checked", "placing", "address"],
    why: "Kafka 3.9 still has it in a sample, and otherwise needs it only during a migration",
  },
  {
    names: [
      "zookeeper.*",
      "alter.config.policy.kraft.compatibility.enable",
      "broker.id.generation.enable",
      "reserved.broker.max.id",
      "inter.broker.protocol.version",
      "controlled.shutdown.max.retries",
      "controlled.shutdown.retry.backoff.ms",
    ],
    kind: "harmless",
    why: "Kafka 3.9 reads it only with ZooKeeper",
  },
  {
    names: [
      "controller.socket.timeout.ms",
      "initial.broker.registration.timeout.ms",
      "log.dir.failure.timeout.ms",
    ],
    kind: "harmless",
    why: "it decides how long a broker waits for the controllers",
  },
  {
    names: [
      "compression.*",
      "log.cleaner.*",
      "log.cleanup.policy",
      "log.flush.*",
      "log.index.*",
      "log.initial.task.delay.ms",
      "log.local.retention.*",
      "log.message.*",
      "log.preallocate",
      "log.remote.*",
      "log.retention.*",
      "log.roll.*",
      "log.segment.*",
      "num.recovery.threads.per.data.dir",
      "remote.*",
    ],
    kind: "harmless",
    why: "it concerns the logs of topics, and not the metadata log",
  },
  {
    names: [
      "alter.log.dirs.replication.quota.*",
      "follower.fetch.*",
      "num.replica.*",
      "replica.*",
      "replication.quota.*",
    ],
    kind: "harmless",
    why: "it paces the replication of topics, and Quorate asks the brokers which replicas are in sync",
  },
  {
    names: [
      "add.partitions.to.txn.*",
      "auto.create.topics.enable",
      "delete.records.purgatory.*",
      "errors.deadletterqueue.*",
      "fetch.*",
      "group.*",
      "max.decompressed.message.bytes",
      "max.incremental.fetch.session.cache.slots",
      "max.request.partition.size.limit",
      "message.max.bytes",
      "offset.metadata.max.bytes",
      "offsets.*",
      "producer.*",
      "share.*",
      "transaction.*",
      "transactional.id.expiration.ms",
    ],
    kind: "harmless",
    why: "it concerns the requests of producers and consumers, which no controller serves",
  },
];
