/**
 * A Kafka broker without the controller's role, in the unit `broker`.
 *
 * @module
 */
import type { Lab } from "../mod.ts";

export const BROKER_PROPERTIES = "/etc/kafka/broker.properties";

export interface Broker {
  readonly id: number;
  readonly cluster: string;
  /** The controllers' addresses, each as `HOST:PORT`. */
  readonly controllers: readonly string[];
}

/** Formats `/root/topics`, and starts the broker. Does not wait until it serves. */
export async function startBroker(
  lab: Lab,
  host: string,
  { id, cluster, controllers }: Broker,
): Promise<void> {
  const properties = [
    "process.roles=broker",
    `node.id=${id}`,
    "controller.listener.names=CONTROLLER",
    `listeners=PLAINTEXT://${lab.address(host)}:9092`,
    `controller.quorum.bootstrap.servers=${controllers.join(",")}`,
    "log.dirs=/root/topics",
    "log.cleaner.dedupe.buffer.size=4194304",
    "auto.create.topics.enable=false",
    "initial.broker.registration.timeout.ms=600000",
  ];
  await lab.must(
    host,
    `set -e; mkdir -p /etc/kafka; cat >${BROKER_PROPERTIES}
    kafka-storage.sh format -c ${BROKER_PROPERTIES} --no-initial-controllers --cluster-id=${cluster}
    printf '%s\\n' '[Service]' 'ExecStart=/opt/kafka/bin/kafka-server-start.sh ${BROKER_PROPERTIES}' SuccessExitStatus=143 \\
      >/etc/systemd/system/broker.service
    systemctl start broker`,
    { stdin: `${properties.join("\n")}\n`, timeoutMs: 180_000 },
  );
}
