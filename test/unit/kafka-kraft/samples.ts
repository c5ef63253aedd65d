/**
 * The values that decide a start in the sample files of Apache Kafka's archive, and two of their other values. They are
 * from its folder `config`.
 *
 * @module
 */
const TUNING = ["num.io.threads=8", "log.retention.hours=168"];
const COMBINED = [
  "process.roles=broker,controller",
  "node.id=1",
  "listeners=PLAINTEXT://:9092,CONTROLLER://:9093",
  "inter.broker.listener.name=PLAINTEXT",
  "advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
  "controller.listener.names=CONTROLLER",
  "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
  "log.dirs=/tmp/kraft-combined-logs",
];
const file = (...lines: readonly string[]): string => `${[...lines, ...TUNING].join("\n")}\n`;

export const SAMPLES = {
  /** `kraft/controller.properties` of 3.9, and `controller.properties` of 4.x. */
  controller: file(
    "process.roles=controller",
    "node.id=1",
    "controller.quorum.bootstrap.servers=localhost:9093",
    "listeners=CONTROLLER://:9093",
    "advertised.listeners=CONTROLLER://localhost:9093",
    "controller.listener.names=CONTROLLER",
    "log.dirs=/tmp/kraft-controller-logs",
  ),
  /** `kraft/reconfig-server.properties` of 3.9, and `server.properties` of 4.x. */
  server: file(...COMBINED, "controller.quorum.bootstrap.servers=localhost:9093"),
  /** `kraft/server.properties` of 3.9. */
  staticServer: file(...COMBINED, "controller.quorum.voters=1@localhost:9093"),
  /** `server.properties` of 3.9. */
  forZooKeeper: file("broker.id=0", "log.dirs=/tmp/kafka-logs", "zookeeper.connect=localhost:2181"),
} as const;
