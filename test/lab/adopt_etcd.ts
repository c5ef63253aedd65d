/**
 * An etcd cluster that was built without Quorate, and is verified with `etcdctl`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type EtcdVersion, type Lab, type LabOptions, labUp, until } from "../hosts/mod.ts";
import { EtcdDriver } from "../drivers/etcd.ts";
import { Theirs, THREE } from "./adopt_kit.ts";

type PerHost = (lab: Lab, host: string) => string;

export class TheirEtcd extends Theirs {
  readonly plugin = "etcd";
  protected readonly trace =
    "pgrep -a etcd; find /etc /root /usr/local /opt /var/lib/quorate -xdev -type f -newer /etc/hostname -printf '%p %T@ %s\\n' 2>/dev/null | sort";

  readonly driver: EtcdDriver;

  private constructor(lab: Lab, flags: PerHost, addressOf?: PerHost) {
    super(lab, addressOf);
    const address = (host: string): string => this.address(host);
    this.driver = new EtcdDriver(lab, { address, flags: (host) => flags(lab, host), hasOwnNames: true });
  }

  /** `flags` are the flags of `etcdctl`. */
  static async up(
    name: string,
    etcd: EtcdVersion,
    flags: PerHost,
    addressOf?: PerHost,
    options: Partial<LabOptions> = {},
  ): Promise<TheirEtcd> {
    return new TheirEtcd(await labUp({ name, hosts: 5, etcd, ...options }), flags, addressOf);
  }

  etcdctl(host: string, command: string): Promise<string> {
    return this.driver.must(host, command);
  }

  protected override members(host: string): Promise<string> {
    return this.etcdctl(host, "member list");
  }

  override async mustBe(...hosts: readonly string[]): Promise<void> {
    await this.driver.mustBe(hosts);
    for (const host of hosts) {
      assert.equal(await this.etcdctl(host, "get --print-value-only witness"), "kept\n", host);
    }
  }
}

/** Starts the unit on the first three hosts, and writes the key that must still exist at the end. */
export async function begin(site: TheirEtcd, unit: string): Promise<void> {
  await Promise.all(
    THREE.map((host) => site.lab.must(host, `systemctl enable -q --now ${unit.replaceAll("@NAME@", host)}`)),
  );
  await until(
    "the cluster serves",
    () => site.etcdctl("n1", "put witness kept").then(() => true, () => false),
    30_000,
  );
}
