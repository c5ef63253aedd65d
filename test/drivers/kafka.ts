/**
 * The test driver for Kafka. It queries and writes with clients/kafka.py. Each key is written as a change of
 * the cluster metadata.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type Running, until } from "../hosts/mod.ts";
import program from "./clients/kafka.py" with { type: "text" };
import {
  type Access,
  type Answer,
  clientFile,
  Driver,
  hostsRunning,
  type Judge,
  type Serving,
} from "./driver.ts";
import { Writer } from "./writer.ts";

export interface KafkaAccess extends Access {
  /** The directory of the metadata log. */
  readonly data: string;
  /** The node id of n1. The other hosts have the following ids. @default 1 */
  readonly firstNodeId?: number;
  /** The variables of the long-lived clients, as `NAME=VALUE`. */
  readonly env?: readonly string[];
  /** An additional write that must succeed before a `note` counts as acknowledged. */
  readonly beforeNote?: (host: string, key: string) => Promise<boolean>;
}

/**
 * Enough time for a broker that has lost the controllers to register again, and for a partition to get a new
 * leader.
 */
const PATIENCE_MS = 180_000;
const REPLICATION_MS = 90_000;

export class KafkaDriver extends Driver<KafkaAccess> implements Judge {
  readonly resumeMs = PATIENCE_MS;
  /** A new leader of a partition may hide its newest records for a moment. */
  override readonly lagMs = PATIENCE_MS;
  readonly #client = ["env", ...this.access.env ?? [], "/usr/bin/python3", "-IS", clientFile("kafka.py")];
  /** All keys that `note` has tried to write. The client cannot list keys, so it asks for each of these. */
  readonly #notes: string[] = [];
  #writer: Running | undefined;

  /** Runs one command of the client on this host, against its own node. Undefined if it fails. */
  async command(host: string, command: string): Promise<string | undefined> {
    const script = `python3 -IS - once ${this.address(host)} ${command}`;
    const { code, stdout } = await this.lab.on(host, script, { stdin: program });
    return code === 0 ? stdout.trim() : undefined;
  }

  /** Repeats a command until it succeeds, and prints `expected` if that is given. */
  async eventually(host: string, command: string, expected?: string): Promise<string> {
    let output: string | undefined;
    await until(`\`${command}\` succeeds on ${host}`, async () => {
      output = await this.command(host, command);
      return output !== undefined && output === (expected ?? output) || await sleep(500, false);
    }, 120_000);
    return output ?? "";
  }

  /** Asks the long-lived client. Undefined if Kafka gives no answer. */
  async query<T>(...words: readonly (string | number)[]): Promise<T | undefined> {
    const text = await this.session(this.#client).ask(...words);
    return text === undefined ? undefined : JSON.parse(text);
  }

  /** Returns the value of a key in the host's meta.properties. */
  meta(host: string, key: string): Promise<string> {
    return this.lab.must(host, `sed -n 's/^${key}=//p' ${this.access.data}/meta.properties`);
  }

  async memberId(host: string): Promise<string> {
    return `${await this.meta(host, "node.id")}:${await this.meta(host, "directory.id")}`;
  }

  /** The sorted member ids of the voters, from the leader that this host knows. */
  async voters(host: string): Promise<readonly string[]> {
    return (await this.eventually(host, "voters")).split("\n").sort();
  }

  async ask(host: string): Promise<Answer | undefined> {
    const offset = (this.access.firstNodeId ?? 1) - 1;
    const nodeId = offset + Number(host.slice(1));
    const quorum = await this.query<{ leader: number; voters: number[] }>(
      "serves",
      this.address(host),
      nodeId,
    );
    return quorum && {
      leads: quorum.leader === nodeId,
      members: quorum.voters.map((voter) => ({ host: `n${voter - offset}`, voter: true })),
    };
  }

  /**
   * Writes a new key, waits until these hosts have it, and returns the key. Hosts apply the log in order, so
   * they have then caught up.
   */
  async replicate(hosts: readonly string[]): Promise<string> {
    const key = crypto.randomUUID();
    await until("a write is acknowledged", () => this.note(hosts[0] ?? "", key), REPLICATION_MS);
    for (const host of hosts) await this.eventually(host, `has ${key}`, key);
    return key;
  }

  async mustBe(hosts: readonly string[]): Promise<void> {
    const ids = await Promise.all(hosts.map((host) => this.memberId(host)));
    await this.replicate(hosts);
    for (const host of hosts) assert.deepEqual(await this.voters(host), ids.toSorted());
  }

  async findLeader(among: readonly string[]): Promise<string | undefined> {
    for (const host of among) if (await this.command(host, "leader") === this.address(host)) return host;
  }

  running(): Promise<readonly Serving[]> {
    return hostsRunning(this.lab, "-x java");
  }

  async unnote(host: string, key: string): Promise<boolean> {
    return await this.command(host, `delete ${key}`) !== undefined;
  }

  async note(host: string, key: string): Promise<boolean> {
    this.#notes.push(key);
    const isPrepared = await this.access.beforeNote?.(host, key) ?? true;
    if (isPrepared && await this.command(host, `put ${key}`) !== undefined) return true;
    // Pause before returning, because callers retry at once and an election takes seconds.
    return await sleep(500, false);
  }

  protected async readNotes(host: string): Promise<Iterable<string> | undefined> {
    await this.replicate([host]);
    return (await this.command(host, `has ${[...new Set(this.#notes)].join(" ")}`))?.split("\n");
  }

  /** The keys of the latest writer, from the first of these hosts that answers. */
  async keys(...hosts: readonly string[]): Promise<ReadonlySet<string> | undefined> {
    const attempts = this.#writer?.stdout().split("\n").length ?? 0;
    const keys = await this.query<string[]>("changes", attempts, ...hosts.map((host) => this.address(host)));
    return keys && new Set(keys);
  }

  async load(host: string, kib: number): Promise<void> {
    await this.query("load", this.address(host), kib);
  }

  protected startWriter(pauseMs: number): Running {
    const addresses = this.lab.hosts.map(({ name }) => this.address(name));
    return this.#writer = this.spawn([...this.#client, "change", `${pauseMs}`, ...addresses]);
  }

  /** Creates the producer's topic through the broker at this address. */
  async createTopic(broker: string): Promise<void> {
    await until(
      "the topic is created",
      async () => await this.query("create", broker) !== undefined,
      PATIENCE_MS,
    );
  }

  /** Starts a client that writes records with `acks=all`, through the brokers at these addresses. */
  producer(pauseMs: number, brokers: readonly string[]): Writer {
    const keys = async (): Promise<ReadonlySet<string> | undefined> => {
      const records = await this.query<string[]>("records", ...brokers);
      return records && new Set(records);
    };
    const running = this.spawn([...this.#client, "produce", `${pauseMs}`, ...brokers]);
    return new Writer(running, { resumeMs: PATIENCE_MS, lagMs: PATIENCE_MS, keys });
  }
}
