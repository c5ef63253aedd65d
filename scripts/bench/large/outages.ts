/**
 * Causes outages of one large cluster, and measures each from Quorate's start until all members serve.
 *
 * @module
 */
import assert from "node:assert/strict";
import { THREE } from "../../../test/lab/managed.ts";
import { seconds } from "../rows.ts";
import { type LargeService, LEASE_SECONDS } from "./sizes.ts";
import type { LargeSubject } from "./subjects.ts";

export interface Measured {
  readonly ms: number;
  readonly output: string;
}

export class Outages {
  readonly #config: string;
  #size = 0;

  constructor(
    private readonly name: LargeService,
    private readonly subject: LargeSubject,
    private readonly program: readonly string[],
    private readonly dir: string,
  ) {
    // `deadAfter` is zero, so that this deliberate wait is not measured. The deadline keeps its default, because a large
    // cluster has to meet it.
    const backup = { keep: 1, dir: `${dir}/snapshots` };
    const policy = { deadAfter: "0s", deadline: undefined, replaceLimit: 1000, backup };
    this.#config = subject.site.config(THREE, { policy });
  }

  async growTo(size: number): Promise<void> {
    if (this.#size === 0) await this.#quorate("apply");
    await this.subject.fill(this.#size, size);
    this.#size = size;
  }

  async repair(): Promise<Measured> {
    return await this.#afterWiping([await this.subject.site.follower()], "apply");
  }

  recover(): Promise<Measured> {
    return this.#afterWiping(["n2", "n3"], "recover", this.subject.site.service, "--yes-lose-writes");
  }

  /** Uses the snapshot with which the last recovery or restore has ended. Its file is dated back, so that all leases have expired. */
  async restore(): Promise<Measured> {
    const { lab, service } = this.subject.site;
    const file = `${this.dir}/restored`;
    const takeNewest = `mv "$(find "$0/snapshots" -name '*.snapshot' | sort | tail -n 1)" "$1"
      touch -d '${LEASE_SECONDS} seconds ago' "$1"`;
    await lab.mustExec(["sh", "-ec", takeNewest, this.dir, file]);
    const measured = await this.#afterWiping(
      THREE,
      "restore",
      service,
      "--snapshot",
      file,
      "--yes-lose-writes",
    );
    await Deno.remove(file);
    return measured;
  }

  async #afterWiping(hosts: readonly string[], ...command: readonly string[]): Promise<Measured> {
    const { site } = this.subject;
    const patience = { timeoutMs: 600_000 };
    for (const host of hosts) {
      const wipe =
        `systemctl stop ${site.unit}; find ${site.data}/ -mindepth 1 -delete; rm -rf ${site.data}.quorate-*`;
      await site.lab.must(host, wipe, patience);
    }
    await site.lab.mustExec(["sync", "-f", this.dir], patience);
    const beganAt = Date.now();
    const [output, servedAt] = await Promise.all([this.#quorate(...command), this.#allServe()]);
    for (const host of THREE) await this.subject.mustHave(host, this.#size);
    const ms = servedAt - beganAt;
    console.log(
      `${command[0]} with ${this.#size} ${this.subject.unit}: all members serve after ${seconds(ms)}\n`,
    );
    return { ms, output };
  }

  async #allServe(): Promise<number> {
    const { site, witness } = this.subject;
    for (const host of THREE) await witness.serves(this.name, site.address(host));
    return Date.now();
  }

  /** Prints the output while the command runs, which takes minutes. */
  async #quorate(...command: readonly string[]): Promise<string> {
    const { lab, state } = this.subject.site;
    const running = lab.spawn([...this.program, ...command, "-c", this.#config, "--state", state, "-v"]);
    let printed = 0;
    const printNewLines = (): void => {
      const end = running.stderr().lastIndexOf("\n") + 1;
      if (end > printed) console.log(running.stderr().slice(printed, end - 1));
      printed = end;
    };
    const timer = setInterval(printNewLines, 1_000);
    const { code, stdout, stderr } = await running.exited.finally(() => clearInterval(timer));
    printNewLines();
    assert.equal(code, 0, `quorate ${command[0]} has failed\n${stdout}`);
    return stderr + stdout;
  }
}
