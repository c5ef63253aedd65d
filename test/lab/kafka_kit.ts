/**
 * Real hosts with Kafka's controllers. The judge is lab/kafka/client.py.
 *
 * @module
 */
import assert from "node:assert/strict";
import client from "../../lab/kafka/client.py" with { type: "text" };
import { type KafkaVersion, labUp, until } from "../../lab/mod.ts";
import { Managed, type Serving } from "./managed.ts";
import { readKeys } from "./stored_keys.ts";

/** n1 has the node id 3001, and so on. */
export const kafkaOptions = { ids: Object.fromEntries([1, 2, 3, 4, 5].map((n) => [`n${n}`, `300${n}`])) };

export class Controllers extends Managed {
  readonly service = "metadata";
  protected readonly plugin = "kafka-kraft";
  protected readonly defaults = kafkaOptions;
  readonly unit = "kafka-controller";
  readonly data = "/var/lib/kafka-controller/data";
  readonly properties = "/etc/kafka/controller.properties";
  protected readonly files = `stat -c '%n %Y %s' ${this.properties}; ls -d ${this.data}*`;
  readonly #keys: string[] = [];

  static async up(name: string, hosts: number, kafka: KafkaVersion): Promise<Controllers> {
    return new Controllers(await labUp({ name, hosts, kafka }));
  }

  /** Undefined if the controller on this host gives no answer. */
  async #ask(host: string, command: string): Promise<string | undefined> {
    const script = `python3 -IS - ${this.address(host)} ${command}`;
    const { code, stdout } = await this.lab.on(host, script, { stdin: client });
    return code === 0 ? stdout.trim() : undefined;
  }

  override async mustBe(...hosts: readonly string[]): Promise<void> {
    const ids = await Promise.all(hosts.map((host) => this.memberId(host)));
    const key = crypto.randomUUID();
    await until("a write is acknowledged", () => this.note(hosts[0] ?? "", key));
    for (const host of hosts) {
      await until(`${host} has that write`, async () => await this.#ask(host, `has ${key}`) === key);
      assert.deepEqual(JSON.parse(await this.#ask(host, "quorum") ?? "[]").sort(), ids.toSorted());
    }
  }
  protected override async leads(among: readonly string[]): Promise<string | undefined> {
    for (const host of among) if (await this.#ask(host, "leader") === this.address(host)) return host;
  }
  override async running(): Promise<readonly Serving[]> {
    const runs = ({ name }: Serving) =>
      this.lab.on(name, "pgrep -x java").then(({ code }) => code === 0, () => false);
    const found = await Promise.all(this.lab.hosts.map(runs));
    return this.lab.hosts.filter((_, at) => found[at]);
  }
  /** A value of meta.properties. */
  meta(host: string, key: string): Promise<string> {
    return this.lab.must(host, `sed -n 's/^${key}=//p' ${this.data}/meta.properties`);
  }
  override async memberId(host: string): Promise<string> {
    return `${await this.meta(host, "node.id")}:${await this.meta(host, "directory.id")}`;
  }
  override async note(host: string, key: string): Promise<boolean> {
    this.#keys.push(key);
    if (await this.#ask(host, `put ${key}`) === key) return true;
    // Callers try again at once, and an election takes seconds.
    await new Promise((resolve) => setTimeout(resolve, 500));
    return false;
  }
  /** A follower applies the log in order, so it has every earlier write once it has a new one. */
  override async noted(host: string): Promise<ReadonlySet<string>> {
    const key = crypto.randomUUID();
    await until("a write is acknowledged", () => this.note(host, key));
    await until(`${host} has that write`, async () => await this.#ask(host, `has ${key}`) === key);
    return await readKeys(
      host,
      async () =>
        (await this.#ask(host, `has ${this.#keys.join(" ")}`))?.split("\n") ?? { failure: "no answer" },
    );
  }
}
