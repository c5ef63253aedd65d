/**
 * What tests of ZooKeeper on real hosts share: a lab with a config, the tool as a process, and the package's own shell as
 * a witness.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  type Lab,
  labUp,
  SMALL_JVM,
  Writes,
  zkMode,
  zkShell,
  zkShellAtEach,
  zkWord,
  type ZooKeeperVersion,
} from "../../lab/mod.ts";
import { type Client, Managed, type Serving } from "./managed.ts";
import { readKeys } from "./stored_keys.ts";
import { reportFigures } from "../figures.ts";

export const DATA = "/var/lib/zookeeper/data";

/** A lab whose hosts can run ZooKeeper, its config, and the tool. */
export class Ensemble extends Managed {
  readonly service = "coordination";
  protected readonly plugin = "zookeeper";
  protected readonly files = `stat -c '%n %Y %s' /etc/zookeeper/quorate/* ${DATA}/myid`;
  readonly unit = "zookeeper";
  readonly data = DATA;

  constructor(
    lab: Lab,
    readonly membership: "dynamic" | "static",
    readonly options: object,
  ) {
    super(lab);
  }

  /** `options`: what each config has, unless it says otherwise. */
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
   * Brings the ensemble to these members; a znode from the start is kept; a second run changes nothing,
   * prints nothing, exits 0.
   */
  async becomes(...hosts: readonly string[]): Promise<void> {
    const config = this.config(hosts);
    await this.apply(config);
    for (const said of await this.#voters(hosts)) assert.match(said, /^from the start$/m);
    await this.mustBeSteady(config);
  }

  /** ZooKeeper's shell on the management side, at these hosts' servers: what it printed for these lines. */
  shell(hosts: readonly string[], ...lines: readonly string[]): Promise<string> {
    return zkShell(this.lab, hosts.map((host) => this.server(host)), ...lines);
  }
  server(host: string): string {
    return `${this.address(host)}:2181`;
  }

  /** What the server of this host says that it is. */
  async version(host: string): Promise<string> {
    const said = await zkWord(this.lab, host, "srvr");
    return /^Zookeeper version: (\S+)/.exec(said)?.[1] ?? said;
  }

  override async mustBe(...hosts: readonly string[]): Promise<void> {
    await this.#voters(hosts);
  }

  /** Each of these servers works with exactly these voters, and of one ensemble; what each said, /kept with it. */
  async #voters(hosts: readonly string[]): Promise<readonly string[]> {
    const servers = hosts.map((host) => this.server(host));
    const told = await zkShellAtEach(this.lab, servers, "sync /", "config", "get /quorate", "get /kept");
    // A leader that was started from its disk shows the list of its snapshot in /zookeeper/config, where lists are static.
    const lists = this.membership === "dynamic"
      ? told
      : await Promise.all(hosts.map((h) => zkWord(this.lab, h, "conf")));
    for (const said of lists) {
      const listed = [...said.matchAll(/^server\.\d+=([^:]+):2888:3888:(\w+)/gm)].map(([, at, role]) =>
        `${at} ${role}`
      );
      assert.deepEqual(listed.sort(), hosts.map((h) => `${this.address(h)} participant`).sort(), said);
    }
    const names = new Set(told.map((said) => /^([0-9a-f]{32}) \d+/m.exec(said)?.[1] ?? said));
    assert.equal(names.size, 1, `one ensemble: ${[...names].join("\n")}`);
    return told;
  }

  protected override async leads(among: readonly string[]): Promise<string | undefined> {
    for (const host of among) if (await this.mode(host) === "leader") return host;
    return undefined;
  }

  mode(host: string): Promise<string | undefined> {
    return zkMode(this.lab, host);
  }

  /** An ensemble is told by who leads it: a second leader would be a second one. */
  override async running(): Promise<readonly Serving[]> {
    const said = await Promise.all(this.lab.hosts.map(async ({ name }) => {
      // A killed host runs nothing.
      const found = await this.lab.on(name, "pgrep -f '[Q]uorumPeerMain'").catch(() => ({ code: 1 }));
      if (found.code !== 0) return [];
      return [await this.mode(name) === "leader" ? { name, cluster: name } : { name }];
    }));
    return said.flat();
  }

  override async note(host: string, key: string): Promise<boolean> {
    if (await this.mode(host) === undefined) return false;
    const said = await this.shell([host], "create /noted", `create /noted/${key} x`);
    return said.includes(`Created /noted/${key}`);
  }
  override noted(host: string): Promise<ReadonlySet<string>> {
    return readKeys(host, async () => {
      const said = await this.shell([host], "sync /", "ls /noted");
      if (said.includes("Node does not exist: /noted")) return [];
      // A line of the log also begins with a bracket.
      return /^\[([^\]\n]*)\]$/m.exec(said)?.[1]?.split(", ") ?? { failure: said };
    });
  }

  /** With the name of its ensemble. */
  override memberId(host: string): Promise<string> {
    return this.lab.must(host, `cd ${DATA} && cat myid && cut -c 1-32 quorate-ensemble`);
  }
  override client(): Promise<Client> {
    const writes = new Writes(
      this.lab,
      this.lab.hosts.map(({ name }) => this.server(name)),
      300,
      "zookeeper",
    );
    return Promise.resolve({
      goesOn: (when) => writes.goesOn(when),
      judged: async (members) => {
        await writes[Symbol.asyncDispose]();
        const names = (await this.shell(members, "sync /", "ls /writer")).match(/\d{13}/g) ?? [];
        const { acknowledged, lost, stallMs } = writes.judge(
          names.map((n) => `writer/${n}\n${n}`).join("\n"),
        );
        assert.deepEqual(lost, [], "acknowledged writes that were lost");
        reportFigures({ "writes verified": acknowledged });
        console.log(`${acknowledged} writes acknowledged, none lost, longest stall ${stallMs} ms`);
      },
    });
  }
}
