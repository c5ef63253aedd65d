/**
 * The demo on test hosts. Quorate runs as a real process over SSH, and the service's own client verifies the
 * results.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { type EtcdVersion, type Lab, labUp, SMALL_JVM } from "../../test/hosts/mod.ts";
import { ceph } from "../../test/hosts/ceph/witness.ts";
import { CephDriver } from "../../test/drivers/ceph.ts";
import type { Driver } from "../../test/drivers/driver.ts";
import { EtcdDriver } from "../../test/drivers/etcd.ts";
import type { Writer, WriteSummary } from "../../test/drivers/writer.ts";
import { ZooKeeperDriver } from "../../test/drivers/zookeeper.ts";
import { sshSettings } from "../../test/lab/managed.ts";
import { configText } from "./config.ts";
import { type Kind, serviceOf, type Stage, wordsOf } from "./stage.ts";

const MAIN = fileURLToPath(new URL("../../src/main.ts", import.meta.url));

/** systemd restarts a killed unit at most five times in ten seconds. */
const killOf = (unit: string): string => `
  pids=
  for try in $(seq 200); do
    systemctl is-failed -q ${unit} && break
    pid=$(systemctl show -p MainPID --value ${unit})
    [ "$pid" = 0 ] || { kill -9 "$pid" && pids="$pids $pid"; } 2>/dev/null
    sleep 0.05
  done
  systemctl is-failed ${unit} >&2
  echo $pids`;

/** Boots the hosts; throws with the cause if they cannot start. */
export async function realStage(
  hosts: number,
  kind: Kind,
  etcd: EtcdVersion,
): Promise<Stage> {
  switch (kind) {
    case "etcd":
      return new RealEtcd(await labUp({ name: "demo", hosts, etcd }));
    case "zookeeper":
      return new RealZooKeeper(await labUp({ name: "demo", hosts, zookeeper: "3.8" }));
    case "ceph-mon": {
      const names = Array.from({ length: hosts }, (_, i) => `n${i + 1}`);
      return new RealMonitors(await labUp({ name: "demo", hosts: names, ceph: true }));
    }
  }
}

/** The part of the demo that is the same for all services. */
abstract class Real {
  readonly #config: string;
  /** The service's entry in the config, without `members`. */
  protected abstract readonly service: object;
  protected abstract readonly driver: Driver;
  #writer: Writer | undefined;

  constructor(readonly lab: Lab) {
    this.#config = `${lab.dir}/quorate.yaml`;
  }

  get hosts(): readonly string[] {
    return this.lab.hosts.map((h) => h.name);
  }

  desire(wish: Parameters<Stage["desire"]>[0]): void {
    const ssh = { ...sshSettings(this.lab), connectTimeout: "2s" };
    Deno.writeTextFileSync(
      this.#config,
      configText(wish, ssh, (name) => this.lab.address(name), this.service),
    );
  }

  #argv(...args: string[]): string[] {
    const place = ["-c", this.#config, "--state", `${this.lab.dir}/state`];
    return [Deno.execPath(), "run", "-A", "--no-check", MAIN, ...args, ...place];
  }

  async #quorate(command: string): Promise<void> {
    const code = await this.lab.attached(this.#argv(command));
    if (code !== 0) throw new Error(`quorate ${command} exited with ${code}`);
  }

  plan(): Promise<void> {
    return this.#quorate("plan");
  }
  page(): Promise<string> {
    return this.lab.mustExec(this.#argv("status", "-o", "html"));
  }
  apply(): Promise<void> {
    return this.#quorate("apply");
  }
  async rest(): Promise<void> {
    const { code, stdout, stderr } = await this.lab.exec(this.#argv("apply"));
    if (code !== 0 || stdout + stderr !== "") {
      throw new Error(`quorate apply exited with ${code}\n${stdout}${stderr}`);
    }
  }
  status(): Promise<void> {
    return this.#quorate("status");
  }

  async write([first]: readonly string[]): Promise<string> {
    this.#writer = await this.driver.writer(20, first);
    return `From now on, a client writes to ${first}. After a failed write, it tries the next host.`;
  }
  async goesOn(): Promise<void> {
    await this.#writer?.goesOn("with a quorum");
  }
  async judge(host: string): Promise<WriteSummary> {
    if (this.#writer === undefined) throw new Error("no client has written");
    await this.goesOn();
    return await this.#writer.judged([host]);
  }

  protected async killed(host: string, unit: string): Promise<readonly string[]> {
    const { stdout, stderr, code } = await this.lab.on(host, killOf(unit));
    const state = stderr.trim();
    if (code !== 0 || state !== "failed") throw new Error(`${unit} on ${host} is ${state}: ${stdout}`);
    return stdout.trim().split(" ");
  }
  reinstall(host: string): Promise<void> {
    return this.lab.freshDisk(host);
  }
  powerOff(host: string): Promise<void> {
    return this.lab.kill(host);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.lab.down();
  }
}

const killedRepeatedly = (pids: readonly string[]): string =>
  `systemd restarts it (Restart=on-abnormal), so the demo kills it ${pids.length} times, until systemd gives up.\n` +
  "The unit has now failed, and stays down.";

class RealEtcd extends Real implements Stage {
  readonly words = wordsOf("etcd");
  protected readonly service = serviceOf("etcd");
  protected readonly driver = new EtcdDriver(this.lab, {});

  async kill(host: string): Promise<string> {
    return killedRepeatedly(await this.killed(host, "etcd"));
  }
  async witness(host: string): Promise<string> {
    return `$ etcdctl member list   (on ${host})\n${(await this.driver.must(host, "member list")).trimEnd()}`;
  }
}

class RealZooKeeper extends Real implements Stage {
  readonly words = wordsOf("zookeeper");
  protected readonly service = serviceOf("zookeeper", { jvm: `-Xmx128m ${SMALL_JVM}` });
  protected readonly driver = new ZooKeeperDriver(this.lab, {});

  async kill(host: string): Promise<string> {
    return killedRepeatedly(await this.killed(host, "zookeeper"));
  }
  async witness(host: string): Promise<string> {
    const said = await this.driver.shell([host], "config");
    return `$ zkCli.sh -server ${host} config\n${said.match(/^server\..*$/gm)?.join("\n")}\n`;
  }
}

class RealMonitors extends Real implements Stage {
  readonly words = wordsOf("ceph-mon");
  protected readonly service = serviceOf("ceph-mon");
  protected readonly driver = new CephDriver(this.lab, {});

  async kill(host: string): Promise<string> {
    const unit = `ceph-mon@${host}`;
    await this.lab.must(host, `systemctl kill -s KILL ${unit}; systemctl stop ${unit}`);
    return "systemd would restart it after 10 s, so the demo also stops the unit.";
  }
  async witness(host: string): Promise<string> {
    return `$ ceph mon dump   (on ${host})\n${(await ceph(this.lab, host, "mon dump")).stdout}`;
  }
}
