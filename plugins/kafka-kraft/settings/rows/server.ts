/**
 * The settings of one process: its connections, credentials and threads, and its Java properties. Kafka itself reads no variables.
 * Its scripts turn `KAFKA_OPTS` and the like into arguments, and those are what a check reads.
 *
 * @module
 */
import type { KafkaRow } from "./row.ts";

export const serverRows: readonly KafkaRow[] = [
  {
    names: ["listener.security.protocol.map"],
    kind: "forbids",
    changes: "the join of a node with another protocol than the voters'",
    test: "test/lab/kafka_security_test.ts",
    traits: ["checked"],
    why: "the node could reach no voter",
  },
  {
    names: ["sasl.mechanism.controller.protocol"],
    kind: "forbids",
    changes: "every change, unless it is PLAIN or SCRAM",
    test: "test/lab/kafka_security_test.ts",
    traits: ["checked", "credential"],
    why: "Quorate logs in with the node's own mechanism",
  },
  {
    names: ["security.inter.broker.protocol"],
    kind: "own",
    traits: ["checked"],
    why: "it selects one of the node's listeners",
  },
  {
    names: ["ssl.*", "sasl.*", "listener.name.*.ssl.*", "listener.name.*.sasl.*", "zookeeper.ssl.*"],
    kind: "own",
    traits: ["credential"],
    why: "it belongs to the node's credentials, which a join tests against each voter in both directions",
  },
  {
    names: ["listener.name.*"],
    kind: "own",
    why: "it sets a limit or a class for one of the node's listeners",
  },
  {
    names: ["config.providers", "config.providers.*", "rsm.config.*", "rlmm.config.*"],
    kind: "own",
    traits: ["unlisted"],
    why: "Kafka passes it to a plugin on the node",
  },
  {
    names: [
      "security.providers",
      "client.quota.callback.class",
      "metric.reporters",
      "kafka.metrics.reporters",
      "password.encoder.*",
    ],
    kind: "own",
    why: "it is a class on the node's disk, or a secret",
  },
  {
    names: [
      "connection.failed.authentication.delay.ms",
      "connections.max.*",
      "max.connection.creation.rate",
      "max.connections*",
      "queued.max.*",
      "request.timeout.ms",
      "socket.*",
    ],
    kind: "harmless",
    why: "it limits the node's own connections, and a node that cannot follow the leader gets no vote",
  },
  {
    names: [
      "background.threads",
      "num.io.threads",
      "num.network.threads",
      "auto.include.jmx.reporter",
      "kafka.metrics.polling.interval.secs",
      "metrics.*",
      "quota.window.*",
      "telemetry.max.bytes",
    ],
    kind: "harmless",
    why: "it only sizes the node's threads and metrics",
  },
  {
    names: ["-Djava.security.*", "-Djavax.*"],
    kind: "own",
    traits: ["credential"],
    why: "it names the node's credentials, or decides how Java uses them",
  },
  {
    names: ["-Dorg.apache.kafka.*", "-Djdk.tls.*", "-Dsun.security.*", "-Dzookeeper.*", "-Djava.io.tmpdir"],
    kind: "own",
    why: "it restricts the login modules, providers, protocols or paths that the node may use",
  },
  {
    names: [
      "-Dcom.sun.management.*",
      "-Djava.rmi.*",
      "-Djava.awt.headless",
      "-Djava.net.*",
      "-Dsun.net.inetaddr.*",
      "-Dfile.encoding",
      "-Duser.timezone",
      "-Dkafka.logs.dir",
      "-Dlog4j*",
      "-Dorg.slf4j.*",
    ],
    kind: "harmless",
    why: "it only concerns the node's logs, its monitoring, or how it resolves names",
  },
];
