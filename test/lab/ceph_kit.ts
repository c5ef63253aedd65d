/**
 * Helpers for tests of Ceph monitors that Quorate creates: a lab with a config, Quorate as a process, and
 * Ceph's own tools for verification.
 *
 * @module
 */
import { type LabOptions, labUp, until } from "../hosts/mod.ts";
import { ceph, dataOf } from "../hosts/ceph/witness.ts";
import { CephDriver } from "../drivers/ceph.ts";
import { type Client, Managed } from "./managed.ts";

/** Hosts n1, n2, … that can run monitors, with a config that allows creating their cluster. */
export class Monitors extends Managed {
  readonly driver = new CephDriver(this.lab, {});
  readonly service = "storage";
  protected readonly plugin = "ceph-mon";
  protected readonly defaults = { createCluster: true };
  protected readonly files = "ls /var/lib/ceph/mon/*";
  readonly unit = "ceph-mon@ID";
  readonly data = dataOf("ID");

  static async up(name: string, hosts: number, options: Pick<LabOptions, "base"> = {}): Promise<Monitors> {
    return new Monitors(await labUp({ name, hosts, ceph: true, ...options }));
  }

  override unitOn(host: string): string {
    return `ceph-mon@${host}`;
  }
  override dataOn(host: string): string {
    return dataOf(host);
  }

  /** Makes this host's monitor the leader. The monitor with the lowest rank in the quorum leads. */
  lead(host: string, among: readonly string[]): Promise<void> {
    return until(`${host} leads`, async () => {
      if (await this.driver.findLeader(among) === host) return true;
      await ceph(this.lab, host, `mon set-rank ${host} 0`);
      return false;
    }, 60_000);
  }

  override memberId(host: string): Promise<string> {
    return this.lab.must(host, `ceph -c /dev/null daemon mon.${host} mon_status`).then((status) => {
      const { name, monmap } = JSON.parse(status);
      return `${name} of ${monmap.fsid}`;
    });
  }
  override client(host: string): Promise<Client> {
    return this.driver.writer(300, host);
  }
}

/**
 * For tests that add a monitor at the address of a removed one. The other monitors may reject it until it has tried to connect
 * as often as its predecessor did (Ceph issue 71344), so these monitors retry every 50 ms instead of every 15 s.
 * They also reconnect sooner after any other fault, so the default run and the gate use Ceph's own settings.
 */
export class RetryingMonitors extends Monitors {
  static override async up(
    name: string,
    hosts: number,
    options: Pick<LabOptions, "base"> = {},
  ): Promise<Monitors> {
    const site = new RetryingMonitors(await labUp({ name, hosts, ceph: true, ...options }));
    await site.prepare();
    return site;
  }

  override async prepare(): Promise<void> {
    await this.lab.each(
      this.lab.hosts.map(({ name }) => name),
      `echo 'CEPH_ARGS="--ms-initial-backoff=0.05 --ms-max-backoff=0.05"' >>/etc/default/ceph`,
    );
  }
}
