/**
 * An etcd cluster that others built, and `etcdctl` as a witness.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type EtcdVersion, type Lab, type LabOptions, labUp, until } from "../../lab/mod.ts";
import { Theirs, THREE } from "./adopt_kit.ts";

/** An etcd cluster that was built by hand, and `etcdctl` as a witness. */
export class TheirEtcd extends Theirs {
  readonly plugin = "etcd";
  protected readonly trace =
    "pgrep -a etcd; find /etc /root /usr/local /opt /var/lib/quorate -xdev -type f -newer /etc/hostname -printf '%p %T@ %s\\n' 2>/dev/null | sort";

  private constructor(
    lab: Lab,
    readonly ctl: (host: string) => string,
    readonly at?: (host: string) => string,
  ) {
    super(lab);
  }

  /** `at`: where a host is for the others, unless at its address in the lab. */
  static async up(
    name: string,
    etcd: EtcdVersion,
    ctl: (lab: Lab, host: string) => string,
    at?: (lab: Lab, host: string) => string,
    options: Partial<LabOptions> = {},
  ): Promise<TheirEtcd> {
    const lab = await labUp({ name, hosts: 5, etcd, ...options });
    const site = new TheirEtcd(lab, (host) => ctl(lab, host), at && ((host) => at(lab, host)));
    await site.home();
    return site;
  }

  override address(host: string): string {
    return this.at?.(host) ?? super.address(host);
  }

  async etcdctl(host: string, command: string): Promise<string> {
    const { code, stdout, stderr } = await this.lab.on(
      host,
      `PATH=$PATH:/opt/witness ETCDCTL_API=3 etcdctl ${this.ctl(host)} --command-timeout=5s ${command}`,
    );
    assert.equal(code, 0, `etcdctl ${command} on ${host}: ${stderr}`);
    return stdout;
  }

  protected override members(host: string): Promise<string> {
    return this.etcdctl(host, "member list");
  }

  override async mustBe(...hosts: readonly string[]): Promise<void> {
    const list = (await this.members(hosts[0] ?? "")).trim().split("\n").map((l) => l.split(", "));
    assert.deepEqual(
      list.map((m) => [m[1], m[3]?.replace(/^.*\/\/\[?|\]?:\d+$/g, ""), m[5]]).sort(),
      hosts.map((h) => ["started", this.address(h), "false"]).sort(),
    );
    for (const host of hosts) {
      assert.equal(await this.etcdctl(host, "get --print-value-only witness"), "kept\n", host);
    }
  }
}

/** Starts what was set up on the first three hosts, and writes the key that must be there at the end. */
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
