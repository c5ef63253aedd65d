/**
 * An etcd 3.7 cluster of three with a spare, whose database can be filled.
 *
 * @module
 */
import type { Running } from "../lab/mod.ts";
import { Site } from "../test/lab/kit.ts";
import { editConfig } from "../test/lab/managed.ts";
import { deno } from "./manager.ts";

/** One kill fails the unit. The short log keeps etcd from holding a second copy of all values in memory. */
const UNIT = `mkdir -p /etc/systemd/system/etcd.service.d
cat >/etc/systemd/system/etcd.service.d/bench.conf <<END
[Service]
Restart=no
TimeoutStartSec=30min
Environment=ETCD_QUOTA_BACKEND_BYTES=8000000000 ETCD_SNAPSHOT_COUNT=200 ETCD_SNAPSHOT_CATCHUP_ENTRIES=500 ETCD_MAX_WALS=2
END
systemctl daemon-reload`;

export const LIMIT_MS = 1_800_000;

export class Cluster implements AsyncDisposable {
  members: readonly string[] = ["n1", "n2", "n3"];
  megabytes = 0;
  /** The disks of the test hosts are in memory, so the manager's files go here. */
  readonly dir = Deno.makeTempDirSync({ prefix: "quorate-bench-" });
  readonly #input = new TransformStream<Uint8Array<ArrayBuffer>>();
  readonly #writer = this.#input.writable.getWriter();
  readonly #witness: Running;
  #asked = 0;

  private constructor(readonly site: Site) {
    this.#witness = site.lab.spawn(deno("witness.ts"), { stdin: this.#input.readable });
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
    return this.#ask(`serves ${this.site.url(host)}`);
  }

  async fill(megabytes: number): Promise<void> {
    await this.#ask(
      `fill ${this.site.url(await this.site.leader(this.members))} ${this.megabytes} ${megabytes}`,
    );
    this.megabytes = megabytes;
  }

  /** Boots a host that is no member on an empty disk. */
  async reinstall(host: string): Promise<void> {
    await this.site.lab.freshDisk(host);
    await this.site.lab.must(host, UNIT);
  }

  async #ask(line: string): Promise<number> {
    await this.#writer.write(new TextEncoder().encode(`${line}\n`));
    const [, time] = await this.#witness.says(new RegExp(`^(?:.*\n){${this.#asked++}}(.*)\n`), LIMIT_MS);
    return Number(time);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.site[Symbol.asyncDispose]();
    await Deno.remove(this.dir, { recursive: true });
  }
}
