/**
 * What tests of ZooKeeper on real hosts share: a lab with a config, Quorate as a process, and the driver.
 *
 * @module
 */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { type Lab, labUp, SMALL_JVM, zkMode, zkWord, type ZooKeeperVersion } from "../hosts/mod.ts";
import { ZooKeeperDriver } from "../drivers/zookeeper.ts";
import { type Client, Managed } from "./managed.ts";

export const DATA = "/var/lib/zookeeper/data";

/** Where the servers have their files, and how they name each other. */
export interface Layout {
  readonly data: string;
  readonly zooCfg: string;
  /** @default the host's address */
  readonly address?: (host: string) => string;
}

const OWN_LAYOUT: Layout = { data: DATA, zooCfg: "/etc/zookeeper/quorate/zoo.cfg" };

/** A lab whose hosts can run ZooKeeper, with a config for Quorate. */
export class Ensemble extends Managed {
  readonly service = "coordination";
  protected readonly plugin = "zookeeper";
  protected readonly files: string;
  readonly unit = "zookeeper";
  readonly data: string;
  override readonly settingsFile: string;
  readonly driver: ZooKeeperDriver;

  constructor(
    lab: Lab,
    readonly membership: "dynamic" | "static",
    readonly options: object,
    { data, zooCfg, address }: Layout = OWN_LAYOUT,
  ) {
    super(lab);
    this.data = data;
    this.settingsFile = zooCfg;
    this.files = `stat -c '%n %Y %s' ${dirname(zooCfg)}/* ${data}/myid`;
    this.driver = new ZooKeeperDriver(lab, { isDynamic: membership === "dynamic", address });
  }

  /** `options` are the defaults for every config. */
  static async up(
    name: string,
    hosts: number,
    membership: "dynamic" | "static" = "dynamic",
    zookeeper: ZooKeeperVersion = "3.8",
    options: object = {},
  ): Promise<Ensemble> {
    return new Ensemble(await labUp({ name, hosts, zookeeper }), membership, options);
  }

  protected get defaults(): object {
    const { membership, options } = this;
    return { jvm: `-Xmx128m ${SMALL_JVM}`, ...membership === "static" && { membership }, ...options };
  }

  /**
   * Changes the ensemble to these members. The initial znode must survive, and a second run must change
   * nothing, print nothing, and exit with 0.
   */
  async becomes(...hosts: readonly string[]): Promise<void> {
    const config = this.config(hosts);
    await this.apply(config);
    await this.mustBe(...hosts);
    for (const host of hosts) assert.equal(await this.driver.get(host, "/kept"), "from the start", host);
    await this.mustBeSteady(config);
  }

  /**
   * Runs these lines in ZooKeeper's shell on the management side, at these hosts' servers, and returns the
   * output.
   */
  shell(hosts: readonly string[], ...lines: readonly string[]): Promise<string> {
    return this.driver.shell(hosts, ...lines);
  }
  server(host: string): string {
    return this.driver.server(host);
  }

  /** The version that the server of this host reports. */
  async version(host: string): Promise<string> {
    const said = await zkWord(this.lab, host, "srvr");
    return /^Zookeeper version: (\S+)/.exec(said)?.[1] ?? said;
  }

  /** All servers must also have the same name of the ensemble, which Quorate stores in /quorate. */
  override async mustBe(...hosts: readonly string[]): Promise<void> {
    await this.driver.mustBe(hosts, "2888:3888");
    const records = await Promise.all(hosts.map((host) => this.driver.get(host, "/quorate")));
    const names = new Set(
      records.map((record, index) => record?.match(/^[0-9a-f]{32}(?= \d)/)?.[0] ?? index),
    );
    assert.equal(names.size, 1, `one ensemble: ${records.join("\n")}`);
  }

  mode(host: string): Promise<string | undefined> {
    return zkMode(this.lab, host);
  }

  /** The server's id, together with the name of its ensemble. */
  override memberId(host: string): Promise<string> {
    return this.lab.must(host, `cd ${this.data} && cat myid && cut -c 1-32 quorate-ensemble`);
  }
  override client(_host?: string): Promise<Client> {
    return this.driver.writer();
  }
}
