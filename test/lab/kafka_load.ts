/**
 * Kafka under load: a producer with `acks=all`, and a client that changes metadata.
 *
 * @module
 */
import assert from "node:assert/strict";
import { cached, type KafkaVersion, type Lab, labUp, until } from "../hosts/mod.ts";
import { laterKafka } from "../hosts/versions.ts";
import type { KafkaDriver } from "../drivers/kafka.ts";
import type { Writer } from "../drivers/writer.ts";
import { CombinedNodes } from "./kafka_combined_kit.ts";
import { Controllers, type Layout } from "./kafka_kit.ts";
import type { Client } from "./managed.ts";

const PAUSE_MS = 400;

/**
 * The producer and the metadata writer together. `goesOn` also verifies all writes so far, so a lost write
 * fails the scenario that caused it.
 */
class KafkaLoad implements Client, AsyncDisposable {
  private constructor(readonly driver: KafkaDriver, readonly changes: Writer, readonly records: Writer) {}

  /** `brokers` are the brokers' addresses. */
  static async start(driver: KafkaDriver, brokers: readonly string[]): Promise<KafkaLoad> {
    return new KafkaLoad(driver, await driver.writer(PAUSE_MS), driver.producer(PAUSE_MS, brokers));
  }

  async goesOn(when: string): Promise<void> {
    await Promise.all([this.changes.goesOn(`${when} (metadata)`), this.records.goesOn(`${when} (records)`)]);
    const hosts = this.driver.lab.hosts.map(({ name }) => name);
    await this.changes.mustBeKept("the metadata", () => this.driver.keys(...hosts));
    await this.records.mustBeKept("the topic", () => this.records.store.keys("any broker"));
  }

  async judged(members: readonly string[]): Promise<void> {
    await this.goesOn("at the end");
    await this[Symbol.asyncDispose]();
    await this.changes.judged(members);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.changes[Symbol.asyncDispose](), this.records[Symbol.asyncDispose]()]);
  }
}

/** Lines of a broker's properties with which it starts few threads, and needs little memory. */
export const SMALL_BROKER: readonly string[] = [
  "log.cleaner.dedupe.buffer.size=2097152",
  "log.index.size.max.bytes=65536",
  "num.network.threads=1",
  "num.io.threads=2",
  "background.threads=2",
];

/**
 * A script with the arguments KAFKA FOLDER CLUSTER LINE… that runs a broker. Kafka is mounted at the same
 * path as on the hosts, because its class-data archive is valid only there.
 */
const RUN_BROKER = `export PATH=/opt/kafka/bin:/usr/bin:/bin
  mount --bind $1/opt /opt; mkdir $2; cd $2; cluster=$3; shift 3
  printf '%s\\n' "$@" log.dirs=$PWD/data >properties
  kafka-storage.sh format -c properties --cluster-id=$cluster
  exec kafka-server-start.sh properties >log 2>&1`;

/**
 * Dedicated controllers, with one broker for the client. The broker runs on the client side, so no fault and
 * no config affects it.
 */
export class ControllersWithBroker extends Controllers {
  #running = new AsyncDisposableStack();

  /** `layout.spawn` must be that of the lab's client side. */
  constructor(lab: Lab, readonly version: KafkaVersion, layout: Layout) {
    super(lab, layout);
  }

  static override async up(name: string, hosts: number, kafka: KafkaVersion): Promise<ControllersWithBroker> {
    const lab = await labUp({ name, hosts, kafka });
    return new ControllersWithBroker(lab, kafka, { spawn: await lab.clientSide() });
  }

  override async client(host: string): Promise<KafkaLoad> {
    await this.#endClient();
    const { lab, driver } = this;
    const address = this.address(host).replace(/\d+$/, "2");
    const properties = [
      "process.roles=broker",
      "node.id=101",
      "controller.listener.names=CONTROLLER",
      `listeners=PLAINTEXT://${address}:9092`,
      `controller.quorum.bootstrap.servers=${lab.hosts.map(({ address }) => `${address}:9093`).join(",")}`,
      "initial.broker.registration.timeout.ms=600000",
      ...SMALL_BROKER,
    ];
    const kafka = cached(laterKafka(this.version)?.name ?? "");
    const folder = `${lab.dir}/broker-${Date.now()}`;
    const args = [kafka, folder, await this.meta(host, "cluster.id"), ...properties];
    this.#running.use(driver.spawn(["unshare", "--mount", "sh", "-ec", RUN_BROKER, "-", ...args]));
    await driver.createTopic(address);
    const load = this.#running.use(await KafkaLoad.start(driver, [address]));
    await load.goesOn("at first");
    return load;
  }

  async #endClient(): Promise<void> {
    await this.#running.move().disposeAsync();
    this.#running = new AsyncDisposableStack();
  }

  override async reset(): Promise<void> {
    await this.#endClient();
    await super.reset();
  }
}

/** Lines of a combined node's properties with which the producer's topic tolerates the loss of one node. */
export const REPLICATED: readonly string[] = [
  "default.replication.factor=3",
  "min.insync.replicas=2",
  "broker.session.timeout.ms=6000",
];

/**
 * Nodes that are both broker and controller. The replicas of the producer's topic always stay on the first
 * three members.
 */
export class CombinedWithLoad extends Controllers {
  #load: KafkaLoad | undefined;

  static override async up(name: string, hosts: number, kafka: KafkaVersion): Promise<CombinedWithLoad> {
    const lab = await labUp({ name, hosts, kafka });
    const site = new CombinedWithLoad(lab, { spawn: await lab.clientSide() });
    await site.prepare();
    return site;
  }

  override async prepare(): Promise<void> {
    await this.#load?.[Symbol.asyncDispose]();
    // The operator of an adopted cluster writes the properties.
    if (this.adopted !== undefined) return;
    const nodes = new CombinedNodes(this.lab);
    await Promise.all(this.lab.hosts.map(({ name }) => nodes.provision(name, ...REPLICATED)));
    // Without a quorum, a broker waits five minutes for the permission to stop. By default systemd kills it after 90 s.
    const dropIns = `/etc/systemd/system/${this.unit}.service.d`;
    await this.lab.each(
      this.lab.hosts.map(({ name }) => name),
      `mkdir -p ${dropIns}; printf '[Service]\\nTimeoutStopSec=20\\n' >${dropIns}/stop.conf`,
    );
  }

  override async client(host: string): Promise<Client> {
    const { lab, driver } = this;
    await driver.createTopic(this.address(host));
    const load = this.#load = await KafkaLoad.start(driver, lab.hosts.map(({ address }) => address));
    await load.goesOn("at first");
    return {
      goesOn: async (when) => {
        await this.#syncReplicas();
        await load.goesOn(when);
      },
      judged: (members) => load.judged(members),
    };
  }

  signalProducer(signal: "SIGSTOP" | "SIGCONT"): void {
    (this.#load ?? assert.fail("no producer")).records.running.kill(signal);
  }

  /** Quorate does not start a broker without a vote, so its operator does. */
  async #syncReplicas(): Promise<void> {
    const hosts = this.lab.hosts.map(({ name }) => name);
    const isFormer = `[ -e ${this.data}/meta.properties ] && [ ! -e /var/lib/quorate/${this.service}/latch ]`;
    await this.lab.each(hosts, `if ${isFormer}; then systemctl start ${this.unit}; fi`);
    for (const { name } of await this.running()) {
      const isSynced = async () => await this.driver.query("synced", this.address(name)) === true;
      await until(`${name} finds all replicas in sync`, isSynced, this.driver.resumeMs);
    }
  }
}
