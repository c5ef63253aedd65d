/**
 * Real hosts whose Kafka nodes are both broker and controller.
 *
 * @module
 */
import { type KafkaVersion, type Lab, labUp } from "../hosts/mod.ts";
import { Controllers, kafkaOptions } from "./kafka_kit.ts";

/** Lines with which a combined node needs few resources, and tolerates a busy machine. */
export const SMALL_NODE: readonly string[] = [
  "num.network.threads=1",
  "num.io.threads=2",
  "background.threads=2",
  "log.cleaner.dedupe.buffer.size=4194304",
  "offsets.topic.num.partitions=1",
  "auto.create.topics.enable=false",
  "broker.heartbeat.interval.ms=1000",
  "controller.quorum.fetch.timeout.ms=5000",
  "initial.broker.registration.timeout.ms=600000",
];

/**
 * Combined broker and controller nodes. Each `note` is both a metadata change, and a record with `acks=all`
 * in the topic `notes`.
 */
export class CombinedNodes extends Controllers {
  #hasNotes = false;

  constructor(lab: Lab) {
    super(lab, { beforeNote: (host, key) => this.#produceNote(host, key) });
  }

  static override async up(name: string, hosts: number, kafka: KafkaVersion): Promise<CombinedNodes> {
    const site = new CombinedNodes(await labUp({ name, hosts, kafka }));
    await site.prepare();
    return site;
  }

  override async prepare(): Promise<void> {
    this.#hasNotes = false;
    await Promise.all(this.lab.hosts.map(({ name }) => this.provision(name)));
  }

  /** Writes the properties of a combined node, as an operator does before it joins. */
  async provision(host: string, ...more: readonly string[]): Promise<void> {
    const listeners = `PLAINTEXT://${this.address(host)}:9092,CONTROLLER://${this.address(host)}:9093`;
    const lines = [
      "process.roles=broker,controller",
      "controller.listener.names=CONTROLLER",
      `listeners=${listeners}`,
      `advertised.listeners=${listeners}`,
      `log.dirs=${this.data}`,
      ...SMALL_NODE,
      ...more,
    ];
    await this.lab.must(host, `mkdir -p /etc/kafka && cat >${this.properties}`, {
      stdin: `${lines.join("\n")}\n`,
    });
  }

  eventually(host: string, command: string, expected?: string): Promise<string> {
    return this.driver.eventually(host, command, expected);
  }

  /** Creates a topic unless it exists, and waits until its replicas on these hosts are in sync. */
  async topic(name: string, minimum: number, hosts: readonly string[]): Promise<void> {
    const ids = hosts.map((host) => kafkaOptions.ids[host]).sort().join(" ");
    const [first = ""] = hosts;
    await this.eventually(first, `create ${name} ${minimum} ${ids}`);
    await this.eventually(first, `synced ${name}`, ids);
  }

  async #produceNote(host: string, key: string): Promise<boolean> {
    if (!this.#hasNotes) {
      const hosts = (await this.running()).slice(0, 3).map(({ name }) => name);
      await this.topic("notes", hosts.length === 3 ? 2 : 1, hosts);
      this.#hasNotes = true;
    }
    return await this.driver.command(host, `produce notes ${key}`) !== undefined;
  }

  override async noted(host: string): Promise<ReadonlySet<string>> {
    const changes = await super.noted(host);
    return changes.intersection(new Set((await this.eventually(host, "consume notes")).split("\n")));
  }
}
