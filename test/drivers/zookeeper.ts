/**
 * The test driver for ZooKeeper. It queries and writes with ZooKeeper's Java library, in clients/Client.java.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Running, until, zkMode, zkShellWith } from "../hosts/mod.ts";
import { javaClient } from "./clients/java.ts";
import {
  type Access,
  type Answer,
  bracketed,
  Driver,
  hostsRunning,
  type Judge,
  type Serving,
} from "./driver.ts";

export interface ZooKeeperAccess extends Access {
  /** Whether /zookeeper/config has the current list. Otherwise it is read with `conf`. */
  readonly isDynamic?: boolean;
  /** @default 2181 */
  readonly port?: number | undefined;
  /** Java's flags for TLS or SASL, separated by spaces. */
  readonly flags?: string;
  /** After this time without an answer, the writer tries the next server. @default 4000 */
  readonly answerMs?: number;
}

/** An entry of a server list. */
interface Server {
  readonly address: string;
  /** The quorum port and the election port, such as "2888:3888". */
  readonly ports: string;
  readonly voter: boolean;
}

/** A server that has just started accepts sessions within this time. */
const SESSION_MS = 10_000;

/** Abbreviates an IPv6 address, which Java prints in full. */
const normalized = (address: string): string => URL.parse(`http://${address}`)?.hostname ?? address;

const parseServers = (list: string): readonly Server[] =>
  [...list.matchAll(/(?:^|\s)server\.\d+=(\[[^\]]+\]|[^:]+):(\d+:\d+)(\S*)/g)].map(
    ([, address = "", ports = "", rest = ""]) => ({
      address: normalized(address),
      ports,
      voter: !rest.includes(":observer"),
    }),
  );

export class ZooKeeperDriver extends Driver<ZooKeeperAccess> implements Judge {
  readonly resumeMs = 90_000;
  readonly #port = this.access.port ?? 2181;
  #program: Promise<readonly string[]> | undefined;

  #clientAddress(host: string): string {
    return normalized(bracketed(this.address(host)));
  }

  server(host: string): string {
    return `${this.#clientAddress(host)}:${this.#port}`;
  }

  /** The output of ZooKeeper's shell for these lines, at one of these hosts. */
  shell(hosts: readonly string[], ...lines: readonly string[]): Promise<string> {
    return zkShellWith(this.access.flags ?? "", this.lab, hosts.map((host) => this.server(host)), ...lines);
  }

  async #client(): Promise<readonly string[]> {
    this.#program ??= javaClient((this.access.flags || "-Dzookeeper.sasl.client=false").split(" "));
    return [...await this.#program, `${this.#port}`];
  }

  async #query(
    verb: string,
    host: string,
    ...words: readonly (string | number)[]
  ): Promise<string | undefined> {
    return await this.session(await this.#client()).ask(verb, this.#clientAddress(host), ...words);
  }

  /** The server's mode and its list of servers, after a `sync`. */
  protected describe(host: string): Promise<string | undefined> {
    return this.#query(this.access.isDynamic ? "dynamic" : "static", host);
  }

  /** The data of a znode after a `sync`. Undefined if it does not exist, or if the server does not answer. */
  get(host: string, path: string): Promise<string | undefined> {
    return this.#query("get", host, path);
  }

  async ask(host: string): Promise<Answer | undefined> {
    const description = await this.describe(host);
    if (description === undefined) return undefined;
    const members = parseServers(description).map(({ address, voter }) => ({
      host: this.lab.hosts.find(({ name }) => this.#clientAddress(name) === address)?.name ?? address,
      voter,
    }));
    return { leads: /^Mode: (leader|standalone)/.test(description), members };
  }

  /**
   * Asserts that exactly these hosts are the servers. If `ports` is given, every entry of the list must have
   * those ports.
   */
  async mustBe(hosts: readonly string[], ports?: string): Promise<void> {
    for (const host of hosts) {
      let description: string | undefined;
      await until(
        `${host} serves`,
        async () => (description = await this.describe(host)) !== undefined,
        SESSION_MS,
      );
      const servers = parseServers(description ?? "");
      const evidence = `${host} reports ${description}`;
      const addresses = hosts.map((member) => this.#clientAddress(member));
      assert.deepEqual(servers.map(({ address }) => address).sort(), addresses.sort(), evidence);
      assert.ok(
        servers.every((server) => server.voter && server.ports === (ports ?? server.ports)),
        evidence,
      );
    }
  }

  /** Returns the host of the leader. This needs the plaintext client port 2181. */
  async findLeader(among: readonly string[]): Promise<string | undefined> {
    for (const host of among) if (await zkMode(this.lab, host) === "leader") return host;
  }

  /** An ensemble has no id, so its leader stands for it: a second leader would mean a second ensemble. */
  running(): Promise<readonly Serving[]> {
    return hostsRunning(this.lab, "-f '[Q]uorumPeerMain'", (host) => this.findLeader([host]));
  }

  async note(host: string, key: string): Promise<boolean> {
    return await this.#query("create", host, `/noted/${key}`) !== undefined;
  }

  async unnote(host: string, key: string): Promise<boolean> {
    return await this.#query("delete", host, `/noted/${key}`) !== undefined;
  }

  async #children(host: string, path: string): Promise<readonly string[] | undefined> {
    return (await this.#query("children", host, path))?.split(" ").filter((name) => name !== "");
  }

  protected readNotes(host: string): Promise<Iterable<string> | undefined> {
    return this.#children(host, "/noted");
  }

  async keys(host: string): Promise<ReadonlySet<string> | undefined> {
    const names = await this.#children(host, "/writer");
    return names && new Set(names.map((name) => `writer/${name}`));
  }

  async load(host: string, kib: number): Promise<void> {
    await this.#query("load", host, kib);
  }

  protected async startWriter(pauseMs: number): Promise<Running> {
    const addresses = this.lab.hosts.map(({ name }) => this.#clientAddress(name));
    return this.spawn([
      ...await this.#client(),
      "write",
      `${pauseMs}`,
      `${this.access.answerMs ?? 4_000}`,
      ...addresses,
    ]);
  }
}
