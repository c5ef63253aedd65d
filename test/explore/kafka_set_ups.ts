/**
 * The set-ups of Kafka: a unit and a properties file on every host, and a dynamic quorum on the first three.
 *
 * @module
 */
import type { Lab } from "../hosts/mod.ts";
import { sh } from "../hosts/process.ts";
import { SMALL_BROKER } from "../lab/kafka_load.ts";
import type { Scenario } from "./types.ts";

type SetUp = Scenario["setUp"];

export const UNIT = "kafka.service";
export const PROPERTIES = "/etc/kafka/server.properties";
export const DATA_DISK = "/srv/kafka";
export const DATA = `${DATA_DISK}/logs`;
const CLUSTER = "exploredClusterOfKafkA";
const PEM = "/etc/kafka/node.pem";
const PASSWORD = "of-a-node";

/** Lines of the properties file, by the value of each dimension. */
const SECURITY: Readonly<Record<string, readonly string[]>> = {
  none: ["listener.security.protocol.map=CONTROLLER:PLAINTEXT,BROKER:PLAINTEXT"],
  tls: [
    "listener.security.protocol.map=CONTROLLER:SSL,BROKER:SSL",
    "ssl.client.auth=required",
    ...["keystore", "truststore"].flatMap((one) => [`ssl.${one}.type=PEM`, `ssl.${one}.location=${PEM}`]),
  ],
  sasl: [
    "listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT,BROKER:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms=PLAIN",
    "sasl.mechanism.controller.protocol=PLAIN",
    "sasl.mechanism.inter.broker.protocol=PLAIN",
    ...["controller", "broker"].map((listener) =>
      `listener.name.${listener}.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule ` +
      `required username="node" password="${PASSWORD}" user_node="${PASSWORD}";`
    ),
  ],
};
const SNAPSHOTS: Readonly<Record<string, readonly string[]>> = {
  rare: [],
  // The start of the log is deleted, so a new member needs a snapshot.
  frequent: [
    "metadata.log.max.record.bytes.between.snapshots=4096",
    "metadata.log.segment.ms=10000",
    "metadata.max.retention.bytes=1",
  ],
};

export const dimensions = {
  version: ["4.4", "3.9"],
  roles: ["dedicated", "combined"],
  security: Object.keys(SECURITY),
  // With `formats`, the unit runs `format --ignore-formatted --initial-controllers` before each start.
  unit: ["plain", "formats"],
  disks: ["root", "data"],
  snapshots: Object.keys(SNAPSHOTS),
};

const nodeIdOf = (host: string): number => Number(host.slice(1));

function propertiesOf(lab: Lab, { name, address }: Lab["hosts"][number], setUp: SetUp): readonly string[] {
  const isCombined = setUp.roles === "combined";
  const listeners = `CONTROLLER://${address}:9093${isCombined ? `,BROKER://${address}:9092` : ""}`;
  const voters = lab.hosts.slice(0, 3).map(({ address }) => `${address}:9093`);
  return [
    `process.roles=${isCombined ? "broker," : ""}controller`,
    `node.id=${nodeIdOf(name)}`,
    "controller.listener.names=CONTROLLER",
    `listeners=${listeners}`,
    `advertised.listeners=${listeners}`,
    `controller.quorum.bootstrap.servers=${voters.join(",")}`,
    `log.dirs=${DATA}`,
    ...isCombined
      ? ["inter.broker.listener.name=BROKER", "default.replication.factor=3", "min.insync.replicas=2"]
      : [],
    ...SMALL_BROKER,
    ...SECURITY[setUp.security ?? ""] ?? [],
    ...SNAPSHOTS[setUp.snapshots ?? ""] ?? [],
  ];
}

function formatCommand(lab: Lab): string {
  const voters = lab.hosts.slice(0, 3).map(({ name, address }) =>
    `${nodeIdOf(name)}@${address}:9093:firstDirectoryOfNode${nodeIdOf(name)}A`
  );
  return `/opt/kafka/bin/kafka-storage.sh format --ignore-formatted -t ${CLUSTER} -c ${PROPERTIES} ` +
    `--initial-controllers ${voters.join(",")}`;
}

const unitOf = (lab: Lab, setUp: SetUp): string =>
  `[Service]
User=kafka
${setUp.unit === "formats" ? `ExecStartPre=${formatCommand(lab)}` : ""}
ExecStart=/opt/kafka/bin/kafka-server-start.sh ${PROPERTIES}
SuccessExitStatus=143
Restart=on-abnormal
[Install]
WantedBy=multi-user.target`;

/** FILE NAMES: one self-signed certificate with its key serves all hosts and the client. */
const CERTIFICATE = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=kafka \
  -addext subjectAltName=$2 -keyout $1.key -out $1.crt; cat $1.key $1.crt | tee $1`;

/** Returns the variables with which the driver's client connects. */
export async function install(lab: Lab, setUp: SetUp): Promise<readonly string[]> {
  const file = `${lab.dir}/kafka.pem`;
  const names = lab.hosts.map(({ address }) => `IP:${address}`).join(",");
  const pem = setUp.security === "tls" ? await sh(CERTIFICATE, [file, names]) : "";
  await Promise.all(lab.hosts.map((host) =>
    lab.must(
      host.name,
      `set -e; useradd --system kafka; mkdir -p /etc/kafka ${DATA}; chown kafka: ${DATA}
      echo '${propertiesOf(lab, host, setUp).join("\n")}' >${PROPERTIES}
      echo '${pem}' >${PEM}
      echo '${unitOf(lab, setUp)}' >/etc/systemd/system/${UNIT}; systemctl daemon-reload`,
    )
  ));
  return { tls: [`KAFKA_PEM=${file}`], sasl: [`KAFKA_LOGIN=node:${PASSWORD}`] }[setUp.security ?? ""] ?? [];
}

/** Shell text that formats and starts one of the first three controllers. */
export const firstStart = (lab: Lab, setUp: SetUp): string =>
  `${setUp.unit === "formats" ? ":" : `runuser -u kafka -- ${formatCommand(lab)}`} &&
  systemctl enable -q --now ${UNIT}`;
