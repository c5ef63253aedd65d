/**
 * A cluster of Ceph monitors that was built without Quorate, and is verified with Ceph's own tools.
 *
 * @module
 */
import { quorumOf } from "../hosts/ceph/witness.ts";
import { type LabOptions, labUp } from "../hosts/mod.ts";
import { CephDriver } from "../drivers/ceph.ts";
import { Theirs } from "./adopt_kit.ts";

export class TheirMonitors extends Theirs {
  readonly driver = new CephDriver(this.lab, {});
  readonly plugin = "ceph-mon";
  protected readonly trace =
    "pgrep -a ceph-mon; find /etc /root /usr/local /opt /srv /var/lib/quorate -xdev -type f -newer /etc/hostname " +
    "-printf '%p %T@ %s\\n' 2>/dev/null | sort";

  static async up(
    name: string,
    hosts: readonly string[],
    options: Pick<LabOptions, "base"> = {},
  ): Promise<TheirMonitors> {
    return new TheirMonitors(await labUp({ name, hosts, ceph: true, ...options }));
  }

  protected override async members(host: string): Promise<string> {
    return JSON.stringify(await quorumOf(this.lab, host));
  }
  override async mustBe(...hosts: readonly string[]): Promise<void> {
    await this.driver.mustBe(hosts);
  }
}
