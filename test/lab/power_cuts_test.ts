/**
 * Cuts the power of a cluster that Quorate has created, and that therefore runs with Quorate's own settings
 * (docs/design/services.md). The seed draws the order of the cuts and boots, and the time between them. The service's own client
 * judges: no member may lack an acknowledged write, also when it leads. Only with `--long`.
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Random } from "../../src/sim/random.ts";
import type { Driver, Judge } from "../drivers/driver.ts";
import type { Writer } from "../drivers/writer.ts";
import { type LabOptions, labUp, until } from "../hosts/mod.ts";
import { runSeed } from "../seed.ts";
import { Monitors } from "./ceph_kit.ts";
import { PATIENCE_MS, write } from "./each_service.ts";
import { Controllers } from "./kafka_kit.ts";
import { Site } from "./kit.ts";
import { type Managed, THREE } from "./managed.ts";
import { chosenJobs, furtherTest } from "./scope.ts";
import { Ensemble } from "./zookeeper_kit.ts";

type Cluster = Managed & { readonly driver: Driver & Judge };

const hostsWith = (service: Partial<LabOptions>) =>
  labUp({ name: `cuts${Deno.pid}`, hosts: THREE.length, blockDisk: true, ...service });

const SERVICES: Readonly<Record<string, () => Promise<Cluster>>> = {
  "etcd": async () => new Site(await hostsWith({ etcd: "3.5" }), { hosts: THREE.length }),
  "zookeeper": async () => new Ensemble(await hostsWith({ zookeeper: "3.9" }), "dynamic", {}),
  "ceph-mon": async () => new Monitors(await hostsWith({ ceph: true })),
  "kafka-kraft": async () => new Controllers(await hostsWith({ kafka: "4.4" })),
};

/** A key that an isolated leader is asked to delete, and that a client then writes again. */
const CONTESTED = "contested";
/** The time for an isolated leader to log a write. It is shorter than any service needs to give up its leadership for good. */
const LOGGING_MS = 1_500;

const without = (...hosts: readonly string[]): readonly string[] =>
  THREE.filter((host) => !hosts.includes(host));

class PowerCuts {
  constructor(readonly site: Cluster, readonly writer: Writer, readonly random: Random) {}

  /** All hosts fail and return under the writer. The last ones may get writes that the first ones lack. */
  async staggeredOutage(): Promise<void> {
    await this.#cut(this.#shuffled(THREE), 4_000);
    await this.#boot(this.#shuffled(THREE), 8_000);
    await this.#judge();
  }

  /**
   * The leader logs a deletion that no follower gets, and all hosts fail. The others elect a leader, which fails before any
   * client has returned. So the former leader is needed for the next quorum, whose history ends before its own. Returns that host.
   */
  async outageWithUncommittedWrite(): Promise<string> {
    const { site, writer } = this;
    const leader = await this.#leaderOf(THREE);
    await site.driver.unnote(leader, "opens-the-session");
    console.log(`isolate the leader ${leader}, and send it a deletion`);
    await site.lab.isolate(leader);
    const deletion = site.driver.unnote(leader, CONTESTED).catch(() => false);
    await sleep(LOGGING_MS);
    await this.#cut(this.#shuffled(THREE), 300);
    writer.running.kill("SIGSTOP");
    try {
      // No request may be under way when the key is written again.
      await deletion;
      await site.lab.heal();
      await this.#boot(this.#shuffled(without(leader)), 2_000);
      const interim = await this.#leaderOf(without(leader));
      await this.#cut([interim], 0);
      await this.#boot([leader], 0);
      await this.#leaderOf(without(interim));
      await this.#boot([interim], 0);
    } finally {
      writer.running.kill("SIGCONT");
    }
    await write(site, CONTESTED, leader);
    await this.#judge();
    return leader;
  }

  /** Lets the host lead with what it loads from its disk: it returns beside a member that has missed some writes. */
  async leadAfterCut(host: string): Promise<void> {
    const { site, writer } = this;
    const [behind = ""] = this.#shuffled(without(host, await this.#leaderOf(THREE)));
    const [last = ""] = without(host, behind);
    await this.#cut([behind], 0);
    await writer.goesOn(`without ${behind}`);
    await this.#cut(this.#shuffled([host, last]), 1_000);
    await this.#boot(this.#shuffled([host, behind]), 2_000);
    // Ceph elects by rank, and the winner fetches what it lacks.
    if (site instanceof Monitors) await site.lead(host, [host, behind]);
    assert.equal(
      await this.#leaderOf([host, behind]),
      host,
      `${behind} leads, although it has missed writes`,
    );
    await this.#boot([last], 0);
    await this.#judge();
  }

  async #judge(): Promise<void> {
    const { site, writer } = this;
    for (const host of THREE) await this.#serves(host);
    await writer.goesOn("after the boots");
    for (const host of THREE) {
      await writer.mustBeKept(host, () => site.driver.keys(host));
      assert.ok((await site.noted(host)).has(CONTESTED), `an acknowledged write is undone on ${host}`);
    }
    console.log(`all members have the ${writer.count} acknowledged writes`);
  }

  async #serves(host: string): Promise<void> {
    const { site } = this;
    const answers = async (): Promise<boolean> => await site.driver.ask(host) !== undefined;
    await until(`${host} serves`, answers, site.driver.resumeMs).catch(async (error: Error) => {
      const evidence = `systemctl status -n 25 ${site.unitOn(host)}; ls -lR ${site.dataOn(host)}`;
      assert.fail(`${error.message}\n${(await site.lab.on(host, evidence)).stdout}`);
    });
  }

  async #leaderOf(hosts: readonly string[]): Promise<string> {
    let leader = "";
    await until(`one of ${hosts.join(", ")} leads`, async () => {
      leader = await this.site.driver.findLeader(hosts).catch(() => undefined) ?? "";
      return hosts.includes(leader);
    }, PATIENCE_MS);
    return leader;
  }

  #cut(hosts: readonly string[], longestGapMs: number): Promise<void> {
    return this.#staggered("cut the power of", hosts, longestGapMs, (host) => this.site.lab.cutPower(host));
  }

  #boot(hosts: readonly string[], longestGapMs: number): Promise<void> {
    return this.#staggered("boot", hosts, longestGapMs, (host) => this.site.lab.boot(host));
  }

  async #staggered(
    verb: string,
    hosts: readonly string[],
    longestGapMs: number,
    act: (host: string) => Promise<unknown>,
  ): Promise<void> {
    let delayMs = 0;
    await Promise.all(hosts.map(async (host, index) => {
      if (index > 0) delayMs += this.random.int(0, longestGapMs);
      console.log(`${verb} ${host} after ${delayMs} ms`);
      await sleep(delayMs);
      await act(host);
    }));
  }

  #shuffled(hosts: readonly string[]): readonly string[] {
    const first = this.random.pick(hosts);
    return first === undefined ? [] : [first, ...this.#shuffled(hosts.filter((host) => host !== first))];
  }
}

for (const [service, up] of chosenJobs(SERVICES)) {
  furtherTest(`${service} keeps every acknowledged write through staggered power cuts`, async () => {
    await using site = await up();
    // On a real host, the installed files would be old. Quorate's own files are deliberately not flushed.
    await site.lab.flush(...THREE);
    const config = await site.formed(THREE);
    await write(site, CONTESTED);
    await using writer = await site.driver.writer();
    const cuts = new PowerCuts(site, writer, new Random(runSeed()));

    await cuts.staggeredOutage();
    const formerLeader = await cuts.outageWithUncommittedWrite();
    // The former leader goes first, because a follower's next synchronization could hide what its disk replays.
    for (const host of [formerLeader, ...without(formerLeader)]) await cuts.leadAfterCut(host);
    await site.converges(config, ...THREE);
    await writer.judged(THREE);
  });
}
