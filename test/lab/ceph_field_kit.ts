/**
 * Helpers for tests of real-world Ceph incidents: three monitors that an operator built and Quorate has
 * adopted.
 *
 * @module
 */
import assert from "node:assert/strict";
import { parseDocument } from "yaml";
import { monitorsByHand, type Variant } from "../hosts/ceph/by_hand.ts";
import { ceph, dataOf, keysIn } from "../hosts/ceph/witness.ts";
import { type LabOptions, labUp, until } from "../hosts/mod.ts";
import { TheirMonitors } from "./adopt_ceph.ts";
import { THREE } from "./adopt_kit.ts";
import type { Ran } from "./managed.ts";

export const RELEASES = { "16.2": {}, "18.2": { base: "trixie" }, "20.2": { base: "forky" } } as const;

/** Shell text for a stopped monitor's `store.db`, in which `$table` is the largest table. */
export const DAMAGE = {
  "a table is missing": "rm $table",
  "a table has a corrupt block":
    "dd if=/dev/zero of=$table bs=1k count=$(($(stat -c %s $table) / 2048)) conv=notrunc",
  "MANIFEST is empty": ": >$(ls MANIFEST-*)",
  "CURRENT is missing": "rm CURRENT",
} as const;

export class FieldMonitors extends TheirMonitors {
  static async field(
    name: string,
    hosts: number,
    options: Pick<LabOptions, "base" | "netAdmin"> = {},
  ): Promise<FieldMonitors> {
    return new FieldMonitors(await labUp({ name, hosts, ceph: true, ...options }));
  }

  /**
   * Builds three monitors, writes the key `witness`, and adopts them. `before` runs on each host before the
   * adoption.
   */
  async takeOver(variant: Variant = {}, before = ":"): Promise<void> {
    await monitorsByHand(this.lab, THREE, variant);
    assert.equal((await ceph(this.lab, "n1", "config-key set witness kept")).code, 0);
    for (const host of THREE) await this.lab.must(host, `cd ${dataOf(host)}; ${before}`);
    await this.exits(0, "init", ...THREE.flatMap((host) => ["--from", host]));
    await this.set(["services", "ceph-mon", "policy"], { stabilize: "0s", deadAfter: "1s", deadline: "3m" });
    await this.apply();
  }

  /** Sets a key of the config. */
  async set(path: readonly string[], value: unknown): Promise<void> {
    const config = parseDocument(await Deno.readTextFile(this.config));
    config.setIn(path, value);
    await Deno.writeTextFile(this.config, String(config));
  }
  async setMembers(...hosts: readonly string[]): Promise<void> {
    if (hosts.length < 3) await this.set(["services", "ceph-mon", "policy", "minMembers"], hosts.length);
    await this.set(["services", "ceph-mon", "members"], hosts);
  }

  /** Adds or deletes an address of a host in a /24 network. */
  async link(verb: "add" | "delete", host: string, address: string): Promise<void> {
    await this.lab.must(host, `ip address ${verb} ${address}/24 dev eth0`);
  }

  async unit(verb: "start" | "stop", ...hosts: readonly string[]): Promise<void> {
    await Promise.all(
      hosts.map((host) => this.lab.must(host, `systemctl reset-failed; systemctl ${verb} ceph-mon@${host}`)),
    );
  }

  /** Runs Ceph's tool on the store of a stopped monitor. */
  async editStore(host: string, command: string): Promise<void> {
    await this.lab.must(
      host,
      `runuser -u ceph -- ceph-kvstore-tool rocksdb ${dataOf(host)}/store.db ${command}`,
    );
  }

  /** Stops a monitor, moves all its data into tables, damages the store, and starts the monitor. */
  async damage(host: string, how: keyof typeof DAMAGE): Promise<void> {
    await this.unit("stop", host);
    await this.editStore(host, "compact");
    await this.lab.must(
      host,
      `cd ${dataOf(host)}/store.db && table=$(ls -S *.sst | head -n 1) && ${DAMAGE[how]}`,
    );
    await this.unit("start", host);
  }

  /** Repeats a command until it exits with this code and prints this: monitors notice a change only after seconds. */
  async says(code: number, text: RegExp, ...args: readonly string[]): Promise<Ran> {
    let ran: Ran = { code: -1, out: "", err: "" };
    await until(`quorate ${args.join(" ")} exits with ${code} and prints ${text}`, async () => {
      ran = await this.quorate(...args);
      return ran.code === code && text.test((ran.err + ran.out).replaceAll(/\s+/g, " "));
    }, 120_000).catch((error: Error) => {
      throw new Error(`${error.message}; it exited with ${ran.code}:\n${ran.err}${ran.out}`);
    });
    return ran;
  }

  /**
   * Runs `apply` until nothing differs. Then asserts that these hosts form the quorum, and that each store
   * has the key `witness`.
   */
  async heals(...hosts: readonly string[]): Promise<void> {
    await this.apply();
    await this.mustBe(...hosts);
    for (const host of hosts) assert.ok((await keysIn(this.lab, host)).has("witness"), host);
  }

  /** Asserts that `apply` advises `recover`, and that `recover` leads back to three monitors. */
  async recovers(why: RegExp): Promise<void> {
    const { err } = await this.says(4, why, "apply", "-v");
    assert.match(err, /quorate recover/);
    await this.beginsAgain("recover");
  }

  /** Runs `recover` or `restore`, which must lead to three monitors. */
  async beginsAgain(command: string, ...more: readonly string[]): Promise<void> {
    const once = () => this.quorate(command, "ceph-mon", "--yes-lose-writes", ...more);
    let ran = await once();
    // Retry, because systemd starts a damaged monitor five times, and its store is not examined while it
    // runs.
    const isRunning = /run the command again|stop the service there/;
    for (let tries = 0; ran.code === 3 && isRunning.test(ran.err) && tries < 20; tries++) {
      ran = await once();
    }
    assert.ok(ran.code === 0 || ran.code === 5, ran.err);
    await this.heals(...THREE);
  }
}
