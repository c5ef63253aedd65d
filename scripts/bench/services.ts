/**
 * Many etcd services in one config, each with three hosts of its own.
 *
 * @module
 */
import { DATA, Site } from "../../test/lab/kit.ts";
import { applyBy, configure, shipped } from "./manager.ts";
import { Watch } from "./watch.ts";

/** The number of services that are bootstrapped at a time. */
const BATCH = 8;
/** etcd reserves 128 MB for its log, and the disks of the test hosts are in memory. An idle member writes far less than 8 MB. */
const FREE_RESERVE =
  `for file in ${DATA}/member/wal/*; do fallocate --punch-hole -o 8M -l 64M "$file" || exit; done`;

export class Services implements AsyncDisposable {
  private constructor(
    readonly site: Site,
    /** The hosts of each service. */
    readonly members: ReadonlyMap<string, readonly string[]>,
    readonly config: string,
    readonly program: readonly string[],
  ) {}

  /** `prepare`: a script that runs on each host before its member starts. */
  static async up(name: string, count: number, prepare = ":"): Promise<Services> {
    const site = await Site.up(name, { hosts: 3 * count });
    const { lab } = site;
    const all = Array.from(
      { length: count },
      (_, i) => [`s${i}`, [1, 2, 3].map((n) => `n${3 * i + n}`)] as const,
    );
    const config = await configure(lab, Object.fromEntries(all), { connectTimeout: "1m" });
    const program = await shipped();
    for (let first = 0; first < count; first += BATCH) {
      const batch = all.slice(first, first + BATCH);
      const hosts = batch.flatMap(([, members]) => members);
      await lab.each(hosts, prepare);
      await applyBy(program, lab, config, "state", ...batch.map(([service]) => service));
      await lab.each(hosts, FREE_RESERVE);
      console.log(`${first + batch.length} of ${count} services are bootstrapped`);
    }
    return new Services(site, new Map(all), config, program);
  }

  /** Starts `watch`, and waits for the first pass of each service. */
  async watch(): Promise<Watch> {
    const { lab } = this.site;
    const watch = new Watch(lab, this.program, this.config, `${lab.dir}/state`);
    for (const service of this.members.keys()) await watch.inSync(service);
    return watch;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.site[Symbol.asyncDispose]();
  }
}
