/**
 * Kafka from Apache's archive, with a dynamic quorum. As Kafka's manual recommends, it begins with a standalone controller,
 * and the others are added. The operator edits the archive's sample properties in place.
 *
 * @module
 */
import { dirname } from "node:path";
import { type KafkaVersion, type Lab, labUp, until } from "../../hosts/mod.ts";
import { SAMPLES } from "../../unit/kafka-kraft/samples.ts";
import { SMALL_NODE } from "../kafka_combined_kit.ts";
import { Controllers, type Layout } from "../kafka_kit.ts";
import { CombinedWithLoad, ControllersWithBroker, REPLICATED } from "../kafka_load.ts";
import type { AdoptedConfig } from "../managed.ts";
import { DOMAIN, Manual, numberOf, STEP_MS, textOf } from "./manual.ts";

const CONTROLLER_FILE = "/opt/kafka/config/controller.properties";
/** Kafka 3.9 has the sample for a combined node of a dynamic quorum here. */
const COMBINED_FILE = "/opt/kafka/config/kraft/reconfig-server.properties";
const CLUSTER_ID = "aClusterBuiltByHand00A";

/** The values that both samples of Apache Kafka have besides those in `SAMPLES`. */
const OTHER_VALUES = Object.entries({
  "log.retention.check.interval.ms": 300_000,
  "log.segment.bytes": 2 ** 30,
  "num.network.threads": 3,
  "num.partitions": 1,
  "num.recovery.threads.per.data.dir": 1,
  "offsets.topic.replication.factor": 1,
  "socket.receive.buffer.bytes": 100 * 2 ** 10,
  "socket.request.max.bytes": 100 * 2 ** 20,
  "socket.send.buffer.bytes": 100 * 2 ** 10,
  "transaction.state.log.min.isr": 1,
  "transaction.state.log.replication.factor": 1,
}).map(([key, value]) => `${key}=${value}`);
const VALUES_OF_KAFKA_4 = ["min.isr", "replication.factor"].map((key) =>
  `share.coordinator.state.topic.${key}=1`
);

const CONTROLLER_SAMPLE = SAMPLES.controller + textOf([...OTHER_VALUES, ...VALUES_OF_KAFKA_4]);
const COMBINED_SAMPLE = SAMPLES.server + textOf(OTHER_VALUES);

const layoutOf = (lab: Lab, properties: string): Layout => ({
  properties,
  data: "/var/lib/kafka/data",
  firstNodeId: 1,
  address: (host) => lab.dnsName(host),
});

export class KafkaManual extends Manual<Controllers> {
  readonly #isCombined = this.site instanceof CombinedWithLoad;
  #firstMembers: readonly string[] = [];

  static async up(name: string, hosts: number, kafka: KafkaVersion): Promise<KafkaManual> {
    const lab = await labUp({ name, hosts, kafka, domain: DOMAIN });
    return new KafkaManual(new Controllers(lab, layoutOf(lab, CONTROLLER_FILE)));
  }

  static async withBroker(name: string, hosts: number, kafka: KafkaVersion): Promise<KafkaManual> {
    const lab = await labUp({ name, hosts, kafka, domain: DOMAIN });
    const layout = { ...layoutOf(lab, CONTROLLER_FILE), spawn: await lab.clientSide() };
    return new KafkaManual(new ControllersWithBroker(lab, kafka, layout));
  }

  static async combined(name: string, hosts: number, kafka: "3.9"): Promise<KafkaManual> {
    const lab = await labUp({ name, hosts, kafka, domain: DOMAIN });
    const layout = { ...layoutOf(lab, COMBINED_FILE), spawn: await lab.clientSide() };
    return new KafkaManual(new CombinedWithLoad(lab, layout));
  }

  /**
   * A controller's host has the unused sample, and neither a unit nor a user. The operator must edit the sample of a combined
   * node, because Quorate does not configure a broker.
   */
  async install(host: string): Promise<void> {
    await this.#write(host, this.#isCombined ? this.#editedSample(host) : CONTROLLER_SAMPLE);
  }

  protected override withOptionsFor(service: AdoptedConfig["service"], hosts: readonly string[]) {
    if (this.#isCombined) return service;
    const options: { readonly ids?: object } = service.options ?? {};
    const newIds = Object.fromEntries(hosts.map((host) => [host, `${numberOf(host)}`]));
    return { ...service, options: { ...options, ids: { ...options.ids, ...newIds } } };
  }

  protected async build(members: readonly string[]): Promise<void> {
    const [first = "", ...others] = members;
    this.#firstMembers = members;
    await Promise.all([
      this.#start(first, "--standalone"),
      ...others.map((host) => this.#start(host, "--no-initial-controllers")),
    ]);
    await this.site.driver.replicate(members);
    for (const host of others) {
      await this.lab.must(
        host,
        `kafka-metadata-quorum.sh --command-config ${this.site.properties} \\
          --bootstrap-controller ${this.#endpoint(first)} add-controller`,
        { timeoutMs: STEP_MS },
      );
    }
    await until(
      "all controllers vote",
      async () => (await this.site.driver.voters(first)).length === members.length,
    );
  }

  #endpoint(host: string): string {
    return `${this.lab.dnsName(host)}:9093`;
  }

  #editedSample(host: string): string {
    const servers = this.#firstMembers.map((member) => this.#endpoint(member));
    const edited = (this.#isCombined ? COMBINED_SAMPLE : CONTROLLER_SAMPLE)
      .replace(/(?<=^node\.id=).*/m, `${numberOf(host)}`)
      .replace(/(?<=^controller\.quorum\.bootstrap\.servers=).*/m, servers.join())
      .replace(/(?<=^log\.dirs=).*/m, this.site.data)
      .replaceAll("//localhost:", `//${this.lab.dnsName(host)}:`);
    return this.#isCombined ? edited + textOf([...SMALL_NODE, ...REPLICATED]) : edited;
  }

  async #write(host: string, text: string): Promise<void> {
    const { properties } = this.site;
    await this.lab.must(host, `mkdir -p ${dirname(properties)} && cat >${properties}`, { stdin: text });
  }

  async #start(host: string, quorumFlag: string): Promise<void> {
    const { properties, data, unit } = this.site;
    await this.#write(host, this.#editedSample(host));
    const unitFile = [
      "[Unit]",
      "Description=Apache Kafka",
      "After=network.target",
      "[Service]",
      "User=kafka",
      `ExecStart=/opt/kafka/bin/kafka-server-start.sh ${properties}`,
      "Restart=on-failure",
      "SuccessExitStatus=143",
      // Without a quorum, a broker waits five minutes for the permission to stop.
      "TimeoutStopSec=20",
      "[Install]",
      "WantedBy=multi-user.target",
    ];
    await this.lab.must(
      host,
      `set -e; cat >/etc/systemd/system/${unit}.service
      useradd -r kafka; install -d -o kafka -g kafka ${dirname(data)} ${data}
      runuser -u kafka -- kafka-storage.sh format -t ${CLUSTER_ID} -c ${properties} ${quorumFlag}
      systemctl enable -q --now ${unit}`,
      { stdin: textOf(unitFile), timeoutMs: STEP_MS },
    );
  }
}
