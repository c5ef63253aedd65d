/**
 * Helpers for etcd tests on real hosts: a lab with a config, Quorate as a process, and `etcdctl` for
 * independent verification.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type HostOptions, installTls, type Lab, type LabOptions, labUp, until } from "../hosts/mod.ts";
import { TLS } from "../hosts/tls.ts";
import { EtcdDriver, type Listed } from "../drivers/etcd.ts";
import { type Client, Managed, type Ran, runTool } from "./managed.ts";

export const DATA = "/var/lib/etcd/default";

export interface SiteOptions extends HostOptions, Pick<LabOptions, "base" | "hosts"> {
  readonly tls?: boolean;
}

/** A lab whose hosts can run etcd, with a config for Quorate. */
export class Site extends Managed {
  readonly service = "metadata";
  /** A test may put the file of a custom plugin for etcd here. */
  plugin = "etcd";
  protected readonly files =
    "stat -c '%n %Y %s' /etc/default/etcd; ls -d /var/lib/etcd /var/lib/etcd/* /var/lib/etcd/default/*";
  readonly unit = "etcd";
  readonly data = DATA;
  /**
   * Shell text that lists all members in ETCD_INITIAL_CLUSTER, as clusters that were built without Quorate
   * usually do.
   */
  override opened(): string {
    const { scheme } = this.driver.access;
    const list = this.lab.hosts.map((h) => `${h.name}=${scheme}://${this.driver.address(h.name)}:2380`).join(
      ",",
    );
    return `sed -i 's|^ETCD_INITIAL_CLUSTER=.*|ETCD_INITIAL_CLUSTER=${list}|' /etc/default/etcd`;
  }
  readonly driver: EtcdDriver;
  /** Additional flags for the verifying `etcdctl`, such as `--user`. */
  witness = "";
  /** The home folder of the operator whose ssh_config Quorate should read. */
  home: string | undefined;

  constructor(lab: Lab, readonly options: SiteOptions) {
    super(lab);
    const files = options.tls ? `--cacert=${TLS.ca} --cert=${TLS.clientCert} --key=${TLS.clientKey}` : "";
    this.driver = new EtcdDriver(lab, {
      scheme: options.tls ? "https" : "http",
      address: options.domain === undefined ? undefined : (host) => lab.dnsName(host),
      flags: (host) => `--endpoints=${this.url(host)} ${files} ${this.witness}`,
    });
  }

  static async up(name: string, options: SiteOptions): Promise<Site> {
    const { hosts, tls: _tls, ...host } = options;
    const site = new Site(await labUp({ name, hosts, ...host }), options);
    await site.prepare();
    site.forget();
    return site;
  }

  override async prepare(): Promise<void> {
    if (this.options.tls) await installTls(this.lab);
  }

  protected get defaults(): object {
    if (!this.options.tls) return {};
    const { ctlEnv: _, ...tls } = TLS;
    return { tls };
  }

  override quorate(config: string, command: string, ...args: string[]): Promise<Ran> {
    if (this.home === undefined) return super.quorate(config, command, ...args);
    return runTool(this.lab, [command, "-c", config, "--state", this.state, ...args], this.home);
  }

  url(host: string): string {
    return this.driver.url(host);
  }
  etcdctl(host: string, command: string, timeoutMs = 15_000): Promise<Ran> {
    return this.driver.etcdctl(host, command, timeoutMs);
  }
  members(host: string): Promise<readonly Listed[]> {
    return this.driver.members(host);
  }

  override async memberId(host: string): Promise<string> {
    return (await this.members(host)).find((m) => m.name === host)?.id ?? assert.fail(`${host} is no member`);
  }
  override client(_host?: string): Promise<Client> {
    return this.driver.writer();
  }

  async put(host: string, key: string, value: string): Promise<void> {
    await this.driver.must(host, `put ${key} ${value}`);
  }
  async get(host: string, key: string): Promise<string> {
    return (await this.driver.must(host, `get --print-value-only ${key}`)).trim();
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

  /** Waits until a host's etcd serves a linearizable read: an election after a loss takes a while. */
  async serving(host: string): Promise<void> {
    await until(`${host} serves`, async () => (await this.etcdctl(host, "get witness")).code === 0);
  }
}
