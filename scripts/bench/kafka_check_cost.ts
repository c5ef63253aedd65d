/**
 * Measures the cost of the node check on a Kafka controller's host and on an etcd host in turns, as check_cost.ts does. Each
 * cluster has one member, so its host also bears the cost of the leader's answers.
 *
 * @module
 */
import { until } from "../../test/hosts/mod.ts";
import { kafkaKraft } from "../../plugins/kafka-kraft/mod.ts";
import { Controllers } from "../../test/lab/kafka_kit.ts";
import { Site } from "../../test/lab/kit.ts";
import type { Managed } from "../../test/lab/managed.ts";
import { costOf, emptyCost, keptOpen } from "./check_cost.ts";
import { writeChecks } from "./checks.ts";
import type { Row } from "./rows.ts";

const tls = (type: string, keystore: string, truststore: string): readonly string[] => [
  "ssl.client.auth=required",
  ...Object.entries({ keystore, truststore }).flatMap(([store, file]) => [
    `ssl.${store}.type=${type}`,
    `ssl.${store}.location=/etc/kafka/${file}`,
    ...type === "PEM" ? [] : [`ssl.${store}.password=benchmark`],
  ]),
];
const PEM = tls("PEM", "own.pem", "own.crt");
const PLAIN = [
  "sasl.mechanism.controller.protocol=PLAIN",
  "sasl.enabled.mechanisms=PLAIN",
  "listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule " +
  'required username="node" password="benchmark" user_node="benchmark";',
];

const LISTENERS = [
  { name: "plaintext", protocol: "PLAINTEXT", lines: [] },
  { name: "SASL", protocol: "SASL_PLAINTEXT", lines: PLAIN },
  { name: "TLS, PEM", protocol: "SSL", lines: PEM },
  { name: "TLS, PKCS12", protocol: "SSL", lines: tls("PKCS12", "own.p12", "trusted.p12") },
  { name: "SASL over TLS, PEM", protocol: "SASL_SSL", lines: [...PEM, ...PLAIN] },
];

const makeStores = (address: string): string =>
  `set -e; cd /etc/kafka
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=own -addext subjectAltName=IP:${address} -keyout own.key -out own.crt
  cat own.key own.crt >own.pem
  openssl pkcs12 -export -in own.pem -out own.p12 -passout pass:benchmark
  keytool -noprompt -importcert -file own.crt -keystore trusted.p12 -storepass benchmark
  chmod 644 own.* trusted.p12`;

const checkOf = ({ lab }: Managed): Promise<number> => costOf(lab, `${lab.dir}/checks/n1`, keptOpen(lab));

export async function kafkaCheckCost(rounds = 3): Promise<readonly Row[]> {
  await using plain = await Site.up("bench-plain", { hosts: 1 });
  await using secured = await Site.up("bench-tls", { hosts: 1, tls: true });
  for (const site of [plain, secured]) await writeChecks(site.lab, await site.formed(["n1"]));
  await using kafka = await Controllers.up("bench-kafka", 1, "4.4");
  const { lab, properties, unit } = kafka;
  const config = await kafka.formed(["n1"]);
  await writeChecks(lab, config, kafkaKraft);
  await lab.must("n1", `${makeStores(kafka.address("n1"))}; cp ${properties} /root/plaintext`);

  const rows: Row[] = [];
  for (const { name, protocol, lines } of LISTENERS) {
    await lab.must("n1", `cat /root/plaintext - >${properties}; systemctl restart ${unit}`, {
      stdin: [`listener.security.protocol.map=CONTROLLER:${protocol}`, ...lines, ""].join("\n"),
    });
    await until("Kafka listens", async () => await lab.must("n1", "ss -Hltn sport = 9093") !== "");
    await kafka.applied(config);
    // The JVM compiles its code during the first checks.
    await checkOf(kafka);
    const etcd = protocol.endsWith("SSL") ? secured : plain;
    const ours: number[] = [];
    const values: number[] = [];
    for (let round = 0; round < rounds; round++) {
      ours.push(await checkOf(kafka) - await emptyCost(lab));
      values.push(await checkOf(etcd) - await emptyCost(etcd.lab));
    }
    await kafka.mustBeSteady(config);
    const peer = { name: etcd === secured ? "etcd with TLS" : "etcd", values };
    rows.push({ what: `Kafka's node check, ${name}`, unit: "ms", ours, peer, budget: { times: 2 } });
  }
  return rows;
}
