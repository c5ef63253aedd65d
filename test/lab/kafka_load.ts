/**
 * Kafka under load: a producer with `acks=all`, and a client that changes metadata. Their program is lab/kafka/load.py.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { cached, type KafkaVersion, type Lab, labUp, type Running, until } from "../../lab/mod.ts";
import { laterKafka } from "../../lab/versions.ts";
import { WritingClient } from "../../lab/writes.ts";
import { Session } from "../explore/clients/session.ts";
import { CombinedNodes } from "./kafka_combined_kit.ts";
import { Controllers } from "./kafka_kit.ts";
import type { Client } from "./managed.ts";

const PROGRAM = fileURLToPath(new URL("../../lab/kafka/load.py", import.meta.url));
/** A broker that has lost the controllers registers again, and a partition gets a new leader. */
const PATIENCE_MS = 180_000;

/** The programs of load.py on the lab's client side. */
export class KafkaClients {
  readonly #argv: readonly string[];
  readonly #session: Session;

  /** `env`: the variables of load.py, as `NAME=VALUE`. */
  constructor(readonly spawn: Lab["spawn"], env: readonly string[] = []) {
    this.#argv = ["env", ...env, "/usr/bin/python3", "-IS", PROGRAM];
    this.#session = new Session(spawn, [...this.#argv, "answer"]);
  }

  start(mode: "change" | "produce", addresses: readonly string[]): Running {
    return this.spawn([...this.#argv, mode, ...addresses]);
  }

  /** Undefined if Kafka gives no answer. */
  async ask<T>(...words: readonly (string | number)[]): Promise<T | undefined> {
    const text = await this.#session.ask(...words);
    return text === undefined ? undefined : JSON.parse(text);
  }

  /** The node ids of the leader and of the voters, if this controller is a voter that gets new records. */
  serves(address: string, nodeId: number | string) {
    return this.ask<{ readonly leader: number; readonly voters: readonly number[] }>(
      "serves",
      address,
      nodeId,
    );
  }

  /** The changes of this writer that the first of these controllers to answer has. */
  changes(writer: Running, addresses: readonly string[]): Promise<readonly string[] | undefined> {
    return this.ask("changes", writer.stdout().split("\n").length, ...addresses);
  }

  /** Creates the producer's topic. */
  async createTopic(broker: string): Promise<void> {
    await until(
      "the topic is created",
      async () => await this.ask("create", broker) !== undefined,
      PATIENCE_MS,
    );
  }
}

/** One of the two writers. */
export class KafkaWrites extends WritingClient {
  constructor(readonly running: Running) {
    super(running, PATIENCE_MS);
  }

  /**
   * `read` returns every write that was acknowledged before it. A new leader of a partition may hide its newest records for a moment,
   * so a write is lost only if it stays away.
   */
  async mustBeKept(read: () => Promise<readonly string[] | undefined>): Promise<void> {
    const acknowledged = this.running.stdout().match(/^[a-z]+-\d+(?= \d+\n)/gm) ?? assert.fail("no write");
    let lost: readonly string[] = acknowledged;
    await until("all writes are read", async () => {
      const found = await read();
      const kept = new Set(found);
      if (found !== undefined) lost = acknowledged.filter((key) => !kept.has(key));
      return lost.length === 0;
    }, PATIENCE_MS).catch(() => assert.deepEqual(lost, [], "acknowledged writes that are lost"));
  }
}

/** Both writers. `goesOn` also judges all writes so far, so each scenario of a suite stands for itself. */
export class KafkaLoad implements Client, AsyncDisposable {
  readonly changes: KafkaWrites;
  readonly records: KafkaWrites;

  constructor(
    readonly site: Controllers,
    readonly clients: KafkaClients,
    readonly brokers: readonly string[],
  ) {
    this.changes = new KafkaWrites(clients.start("change", site.lab.hosts.map(({ address }) => address)));
    this.records = new KafkaWrites(clients.start("produce", brokers));
  }

  async goesOn(when: string): Promise<void> {
    await Promise.all([this.changes.goesOn(`${when} (metadata)`), this.records.goesOn(`${when} (records)`)]);
    await this.#mustHaveChanges(this.site.lab.hosts.map(({ name }) => name));
    await this.records.mustBeKept(() => this.clients.ask("records", ...this.brokers));
  }

  async judged(members: readonly string[]): Promise<void> {
    await this.goesOn("at the end");
    await this[Symbol.asyncDispose]();
    for (const host of members) await this.#mustHaveChanges([host]);
    console.log(`${this.records.count} records and ${this.changes.count} changes acknowledged, none lost`);
  }

  #mustHaveChanges(hosts: readonly string[]): Promise<void> {
    const addresses = hosts.map((host) => this.site.address(host));
    return this.changes.mustBeKept(() => this.clients.changes(this.changes.running, addresses));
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

/** KAFKA FOLDER CLUSTER LINE…: Kafka is mounted where the hosts have it, because its archive of classes is valid only there. */
const RUN_BROKER = `mount --bind $1/opt /opt; mkdir $2; cd $2; cluster=$3; shift 3
  printf '%s\\n' "$@" log.dirs=$PWD/data >properties
  export PATH=/opt/kafka/bin:/usr/bin:/bin
  kafka-storage.sh format -c properties --cluster-id=$cluster
  exec kafka-server-start.sh properties >log 2>&1`;

/** Dedicated controllers. Their client brings one broker, which runs on the client side, where no fault and no config reaches it. */
export class ControllersWithBroker extends Controllers {
  #running = new AsyncDisposableStack();

  private constructor(lab: Lab, readonly version: KafkaVersion, readonly clients: KafkaClients) {
    super(lab);
  }

  static override async up(name: string, hosts: number, kafka: KafkaVersion): Promise<ControllersWithBroker> {
    const lab = await labUp({ name, hosts, kafka });
    return new ControllersWithBroker(lab, kafka, new KafkaClients(await lab.clientSide()));
  }

  override async client(host: string): Promise<KafkaLoad> {
    await this.#endClient();
    const { lab, clients } = this;
    const address = this.address(host).replace(/\d+$/, "2");
    const properties = [
      "process.roles=broker",
      "node.id=1",
      "controller.listener.names=CONTROLLER",
      `listeners=PLAINTEXT://${address}:9092`,
      `controller.quorum.bootstrap.servers=${lab.hosts.map(({ address }) => `${address}:9093`).join(",")}`,
      "initial.broker.registration.timeout.ms=600000",
      ...SMALL_BROKER,
    ];
    const kafka = cached(laterKafka(this.version)?.name ?? "");
    const folder = `${lab.dir}/broker-${Date.now()}`;
    const args = [kafka, folder, await this.meta(host, "cluster.id"), ...properties];
    this.#running.use(clients.spawn(["unshare", "--mount", "sh", "-ec", RUN_BROKER, "-", ...args]));
    await clients.createTopic(address);
    const load = this.#running.use(new KafkaLoad(this, clients, [address]));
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

/** Nodes that are both broker and controller. The producer's topic has its replicas on the first three members, for good. */
export class CombinedWithLoad extends Controllers {
  #load: KafkaLoad | undefined;

  private constructor(lab: Lab, readonly clients: KafkaClients) {
    super(lab);
  }

  static override async up(name: string, hosts: number, kafka: KafkaVersion): Promise<CombinedWithLoad> {
    const lab = await labUp({ name, hosts, kafka });
    const site = new CombinedWithLoad(lab, new KafkaClients(await lab.clientSide()));
    await site.prepare();
    return site;
  }

  override async prepare(): Promise<void> {
    await this.#load?.[Symbol.asyncDispose]();
    const nodes = new CombinedNodes(this.lab);
    const lines = ["default.replication.factor=3", "min.insync.replicas=2", "broker.session.timeout.ms=6000"];
    await Promise.all(this.lab.hosts.map(({ name }) => nodes.provision(name, ...lines)));
    // Without a quorum, a broker waits five minutes for the permission to stop. By default systemd kills it after 90 s.
    const dropIns = `/etc/systemd/system/${this.unit}.service.d`;
    await this.lab.each(
      this.lab.hosts.map(({ name }) => name),
      `mkdir -p ${dropIns}; printf '[Service]\\nTimeoutStopSec=20\\n' >${dropIns}/stop.conf`,
    );
  }

  override async client(host: string): Promise<Client> {
    const { lab, clients } = this;
    await clients.createTopic(this.address(host));
    const load = this.#load = new KafkaLoad(this, clients, lab.hosts.map(({ address }) => address));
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
      const isSynced = async () => await this.clients.ask("synced", this.address(name)) === true;
      await until(`${name} finds all replicas in sync`, isSynced, PATIENCE_MS);
    }
  }
}
