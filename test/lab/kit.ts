/**
 * What tests on real hosts share: a lab with a config, the tool as a process, and `etcdctl` as a witness of its own.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type HostOptions, installTls, type Lab, type LabOptions, labUp, until } from "../../lab/mod.ts";
import { type Client, Managed, type Ran, runTool, type Serving } from "./managed.ts";
import { readKeys } from "./stored_keys.ts";
import { Writer } from "./writer_kit.ts";

export const DATA = "/var/lib/etcd/default";

export interface SiteOptions extends HostOptions, Pick<LabOptions, "base" | "hosts"> {
  readonly tls?: boolean;
}

/** A member as `etcdctl member list` tells it. */
export interface Listed {
  readonly id: string;
  readonly name: string;
  readonly peerUrl: string;
  readonly learner: boolean;
  readonly started: boolean;
}

/** A lab whose hosts can run etcd, its config, and the tool. */
export class Site extends Managed {
  readonly service = "metadata";
  /** A test may put the file of a custom plugin for etcd here. */
  plugin = "etcd";
  protected readonly files =
    "stat -c '%n %Y %s' /etc/default/etcd; ls -d /var/lib/etcd /var/lib/etcd/* /var/lib/etcd/default/*";
  readonly unit = "etcd";
  readonly data = DATA;
  /** The list of all members, as those have it that others configured. */
  override opened(): string {
    const scheme = this.#tls === undefined ? "http" : "https";
    const list = this.lab.hosts.map((h) => `${h.name}=${scheme}://${h.address}:2380`).join(",");
    return `sed -i 's|^ETCD_INITIAL_CLUSTER=.*|ETCD_INITIAL_CLUSTER=${list}|' /etc/default/etcd`;
  }
  #tls: Awaited<ReturnType<typeof installTls>> | undefined;
  /** What `etcdctl` as a witness needs besides, e.g. `--user`. */
  witness = "";
  /** Where a person is at home whose ssh_config the tool is to read. */
  home: string | undefined;

  constructor(lab: Lab, readonly options: SiteOptions) {
    super(lab);
  }

  static async up(name: string, options: SiteOptions): Promise<Site> {
    const { hosts, tls: _tls, ...host } = options;
    const site = new Site(await labUp({ name, hosts, ...host }), options);
    await site.prepare();
    site.forget();
    return site;
  }

  override async prepare(): Promise<void> {
    if (this.options.tls) this.#tls = await installTls(this.lab);
  }

  protected get defaults(): object {
    if (this.#tls === undefined) return {};
    const { ctlEnv: _, ...tls } = this.#tls;
    return { tls };
  }

  override quorate(config: string, command: string, ...args: string[]): Promise<Ran> {
    if (this.home === undefined) return super.quorate(config, command, ...args);
    return runTool(this.lab, [command, "-c", config, "--state", this.state, ...args], this.home);
  }

  url(host: string): string {
    return `${this.#tls === undefined ? "http" : "https"}://${this.address(host)}:2379`;
  }

  /** `etcdctl` on a host, without the tool. */
  async etcdctl(host: string, command: string, timeoutMs = 15_000): Promise<Ran> {
    const tls = this.#tls;
    const flags = tls === undefined
      ? ""
      : `--cacert=${tls.ca} --cert=${tls.clientCert} --key=${tls.clientKey}`;
    const { code, stdout, stderr } = await this.lab.on(
      host,
      `ETCDCTL_API=3 etcdctl --endpoints=${
        this.url(host)
      } ${flags} ${this.witness} --command-timeout=5s ${command}`,
      { timeoutMs },
    );
    return { code, out: stdout, err: stderr };
  }

  /** The member list that a host's etcd gives. */
  async members(host: string): Promise<readonly Listed[]> {
    // etcd 3.4 lists what this member knows; after a read through the leader that is the newest. Without a quorum it fails.
    await this.etcdctl(host, "get witness");
    const { code, out, err } = await this.etcdctl(host, "member list");
    assert.equal(code, 0, `etcdctl member list on ${host}: ${err}`);
    return out.trim().split("\n").map((line) => {
      const [id = "", status = "", name = "", peerUrl = "", , learner = ""] = line.split(", ");
      return { id, name, peerUrl, learner: learner === "true", started: status === "started" };
    });
  }

  /** The witness: exactly these members, all started voters, each serving a linearizable read; and keys are kept. */
  override async mustBe(...hosts: readonly string[]): Promise<void> {
    const [first = ""] = hosts;
    const listed = await this.members(first);
    assert.deepEqual(listed.map((m) => m.name).sort(), [...hosts].sort(), "members");
    assert.deepEqual(listed.filter((m) => m.learner || !m.started), [], "all started voters");
    const clusters = new Set<string>();
    for (const host of hosts) {
      const { code, err, out } = await this.etcdctl(host, "get witness -w json");
      assert.equal(code, 0, `${host} serves no linearizable read: ${err}`);
      clusters.add(/"cluster_id":(\d+)/.exec(out)?.[1] ?? host);
    }
    assert.equal(clusters.size, 1, "one cluster");
  }

  override async memberId(host: string): Promise<string> {
    return (await this.members(host)).find((m) => m.name === host)?.id ?? assert.fail(`${host} is no member`);
  }
  override client(): Promise<Client> {
    const writer = new Writer(this);
    return Promise.resolve({
      goesOn: (when) => writer.goesOn(when),
      judged: ([host = ""]) => writer.judged(host),
    });
  }

  async put(host: string, key: string, value: string): Promise<void> {
    const { code, err } = await this.etcdctl(host, `put ${key} ${value}`);
    assert.equal(code, 0, `put on ${host}: ${err}`);
  }
  async get(host: string, key: string): Promise<string> {
    const { code, out, err } = await this.etcdctl(host, `get --print-value-only ${key}`);
    assert.equal(code, 0, `get on ${host}: ${err}`);
    return out.trim();
  }

  /** The host whose member leads. */
  protected override async leads(among: readonly string[]): Promise<string | undefined> {
    for (const host of among) {
      const { out } = await this.etcdctl(host, "endpoint status -w json");
      const [, member, leader] = /"member_id":(\d+)[^]*"leader":(\d+)/.exec(out) ?? [];
      if (member !== undefined && member === leader) return host;
    }
    return undefined;
  }

  /** Makes this host's member the leader. */
  lead(host: string, among: readonly string[]): Promise<void> {
    return until(`${host} leads`, async () => {
      const leader = await this.leader(among);
      if (leader === host) return true;
      const id = (await this.members(leader)).find((m) => m.name === host)?.id;
      await this.etcdctl(leader, `move-leader ${id}`);
      return false;
    });
  }

  override async running(): Promise<readonly Serving[]> {
    const said = await Promise.all(this.lab.hosts.map(async ({ name }) => {
      // A killed host runs nothing.
      const { stdout } = await this.lab.on(name, "pidof etcd").catch(() => ({ stdout: "" }));
      if (stdout === "") return [];
      const { out } = await this.etcdctl(name, "endpoint status -w json");
      const cluster = /"cluster_id":(\d+)/.exec(out)?.[1];
      return [cluster === undefined ? { name } : { name, cluster }];
    }));
    return said.flat();
  }

  override async note(host: string, key: string): Promise<boolean> {
    return (await this.etcdctl(host, `put noted/${key} x --command-timeout=2s`)).code === 0;
  }
  override noted(host: string): Promise<ReadonlySet<string>> {
    return readKeys(host, async () => {
      const { code, out, err } = await this.etcdctl(host, "get noted/ --prefix --keys-only");
      if (code !== 0) return { failure: err };
      return [...out.matchAll(/^noted\/(.+)$/gm)].map(([, key = ""]) => key);
    });
  }

  /** Waits until a host's etcd serves a linearizable read: an election after a loss takes a while. */
  async serving(host: string): Promise<void> {
    await until(`${host} serves`, async () => (await this.etcdctl(host, "get witness")).code === 0);
  }
}
