/**
 * What tests of Ceph monitors share that Quorate makes itself: a lab with a config, the tool as a process, and Ceph's own tools
 * as a witness.
 *
 * @module
 */
import { type LabOptions, labUp, until } from "../../lab/mod.ts";
import { ceph, dataOf, monitorsOf, mustBeInQuorum, quorumOf } from "../../lab/ceph/witness.ts";
import { MonitorWrites } from "../../lab/ceph/writer.ts";
import { type Client, Managed, type Serving } from "./managed.ts";
import { readKeys } from "./stored_keys.ts";

/** Longer than the election after a death: what is not acknowledged by then is not waited for. */
const NOTED_S = 20;

/** Hosts n1, n2, … that can run monitors, a config that may create their cluster, and the tool. */
export class Monitors extends Managed {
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

  override async mustBe(...hosts: readonly string[]): Promise<void> {
    await mustBeInQuorum(this.lab, hosts);
  }

  protected override async leads(among: readonly string[]): Promise<string | undefined> {
    for (const host of among) {
      const quorum = await quorumOf(this.lab, host);
      if (quorum !== undefined) return quorum.leader;
    }
    return undefined;
  }

  /** The lowest rank in the quorum leads. */
  lead(host: string, among: readonly string[]): Promise<void> {
    return until(`${host} leads`, async () => {
      if (await this.leads(among) === host) return true;
      await ceph(this.lab, host, `mon set-rank ${host} 0`);
      return false;
    }, 60_000);
  }

  override async running(): Promise<readonly Serving[]> {
    return await monitorsOf(this.lab);
  }

  override async note(host: string, key: string): Promise<boolean> {
    const noted = await ceph(this.lab, host, `config-key set noted/${key} x`, NOTED_S).catch(() => ({
      code: 1,
    }));
    return noted.code === 0;
  }
  override noted(host: string): Promise<ReadonlySet<string>> {
    return readKeys(host, async () => {
      const { code, stdout, stderr } = await ceph(this.lab, host, "config-key ls -f json", 60);
      if (code !== 0) return { failure: stderr };
      return [...stdout.matchAll(/"noted\/([^"]+)"/g)].map(([, key = ""]) => key);
    });
  }

  override memberId(host: string): Promise<string> {
    return this.lab.must(host, `ceph -c /dev/null daemon mon.${host} mon_status`).then((status) => {
      const { name, monmap } = JSON.parse(status);
      return `${name} of ${monmap.fsid}`;
    });
  }
  override async client(host: string): Promise<Client> {
    return await MonitorWrites.start(
      this.lab,
      undefined,
      (await quorumOf(this.lab, host))?.present ?? [],
      300,
    );
  }
}
