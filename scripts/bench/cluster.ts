/**
 * An etcd 3.7 cluster of three with a spare, whose database can be filled.
 *
 * @module
 */
import type { Lab } from "../../test/hosts/mod.ts";
import { clock } from "../../src/manager/compose.ts";
import { Site } from "../../test/lab/kit.ts";
import { editConfig } from "../../test/lab/managed.ts";
import { withoutRestarts } from "./faults.ts";
import { Witness } from "./witness.ts";

/** The short log keeps etcd from holding a second copy of all values in memory. */
const UNIT = withoutRestarts(
  "etcd",
  "TimeoutStartSec=30min",
  "Environment=ETCD_QUOTA_BACKEND_BYTES=8000000000 ETCD_SNAPSHOT_COUNT=200 ETCD_SNAPSHOT_CATCHUP_ENTRIES=500 ETCD_MAX_WALS=2",
);

export const LIMIT_MS = 1_800_000;

/** etcd refuses changes of members until all have been connected for 5 s. Waits for what is left of that time. */
export async function acceptsChanges(lab: Lab, members: readonly string[]): Promise<void> {
  const upSince =
    'date -d "$(systemctl show --timestamp=us+utc -p ActiveEnterTimestamp --value etcd)" +%s%3N';
  await clock.sleep(Math.max(...(await lab.each(members, upSince)).map(Number)) + 5_200 - Date.now());
}

export class Cluster implements AsyncDisposable {
  members: readonly string[] = ["n1", "n2", "n3"];
  megabytes = 0;
  /** The disks of the test hosts are in memory, so the manager's files go here. */
  readonly dir = Deno.makeTempDirSync({ prefix: "quorate-bench-" });
  readonly #witness: Witness;

  private constructor(readonly site: Site) {
    this.#witness = new Witness(site.lab);
  }

  static async up(name: string): Promise<Cluster> {
    const site = await Site.up(name, { hosts: 4, etcd: "3.7", diskMiB: 10_000 });
    const cluster = new Cluster(site);
    await Promise.all(site.lab.hosts.map(({ name }) => site.lab.must(name, UNIT)));
    await site.apply(await cluster.config());
    return cluster;
  }

  get spare(): string {
    return this.site.lab.hosts.map(({ name }) => name).find((name) => !this.members.includes(name)) ?? "";
  }

  async config(policy: object = {}, backup: object = {}): Promise<string> {
    const config = await this.site.config(["n1", "n2", "n3"], {
      policy: {
        deadline: "30m",
        replaceLimit: 1000,
        backup: { keep: 1, dir: `${this.dir}/snapshots`, ...backup },
        ...policy,
      },
    });
    editConfig(config, (service) => service.spares = ["n4"]);
    return config;
  }

  /** The time of day at which this host's member serves as a voter. */
  serves(host: string): Promise<number> {
    return this.#witness.serves("etcd", this.site.address(host));
  }

  /** The time at which each member serves. They are asked one after another, so that the client adds little load. */
  async allServe(): Promise<readonly number[]> {
    const times: number[] = [];
    for (const host of this.members) times.push(await this.serves(host));
    return times;
  }

  async fill(megabytes: number): Promise<void> {
    const leader = this.site.address(await this.site.leader(this.members));
    await this.#witness.fill("etcd", leader, this.megabytes, megabytes);
    this.megabytes = megabytes;
  }

  /** Boots a host that is no member on an empty disk. */
  async reinstall(host: string): Promise<void> {
    await this.site.lab.freshDisk(host);
    await this.site.lab.must(host, UNIT);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.site[Symbol.asyncDispose]();
    await Deno.remove(this.dir, { recursive: true });
  }
}
