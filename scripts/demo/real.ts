/**
 * The demo on real hosts of this machine: the tool as a process, over SSH, and the service's own client as the witness.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import {
  type EtcdVersion,
  type Judged,
  type Lab,
  labUp,
  SMALL_JVM,
  Writes,
  zkShell,
  ZnodeWrites,
} from "../../lab/mod.ts";
import { ceph } from "../../lab/ceph/witness.ts";
import { MonitorWrites } from "../../lab/ceph/writer.ts";
import { configText } from "./config.ts";
import { type Kind, serviceOf, type Stage, wordsOf } from "./stage.ts";

const MAIN = fileURLToPath(new URL("../../src/main.ts", import.meta.url));
const ETCDCTL = "ETCDCTL_API=3 etcdctl";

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

/** All that does not depend on which service it is. */
abstract class Real {
  readonly #config: string;
  /** As the config has it, all but its members. */
  protected abstract readonly service: object;

  constructor(readonly lab: Lab) {
    this.#config = `${lab.dir}/quorate.yaml`;
  }

  get hosts(): readonly string[] {
    return this.lab.hosts.map((h) => h.name);
  }
  protected address(name: string): string {
    return this.lab.hosts.find((h) => h.name === name)?.address ?? name;
  }

  desire(wish: Parameters<Stage["desire"]>[0]): void {
    const { dir } = this.lab;
    const ssh = {
      user: "root",
      identityFiles: [`${dir}/id_ed25519`],
      knownHosts: [`${dir}/known_hosts`],
      connectTimeout: "2s",
    };
    Deno.writeTextFileSync(this.#config, configText(wish, ssh, (name) => this.address(name), this.service));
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

const writesTo = (hosts: readonly string[]): string =>
  `From now on, a client writes to ${hosts[0]}. After a failed write, it uses the next of ${
    hosts.join(", ")
  }.`;
const killedRepeatedly = (pids: readonly string[]): string =>
  `systemd restarts it (Restart=on-abnormal), so the demo kills it ${pids.length} times, until systemd gives up.\n` +
  "The unit has now failed, and stays down.";

class RealEtcd extends Real implements Stage {
  readonly words = wordsOf("etcd");
  protected readonly service = serviceOf("etcd");
  #writes: Writes | undefined;

  async write(hosts: readonly string[]): Promise<string> {
    this.#writes = new Writes(this.lab, hosts.map((name) => `http://${this.address(name)}:2379`), 20);
    await this.goesOn();
    return writesTo(hosts);
  }
  async goesOn(): Promise<void> {
    await this.#writes?.goesOn("where a quorum is held");
  }
  async kill(host: string): Promise<string> {
    return killedRepeatedly(await this.killed(host, "etcd"));
  }
  async witness(host: string): Promise<string> {
    return `$ etcdctl member list   (on ${host})\n${await this.lab.must(host, `${ETCDCTL} member list`)}`;
  }
  async judge(host: string): Promise<Judged> {
    const writes = this.#writes;
    if (writes === undefined) throw new Error("no client has written");
    await this.goesOn();
    await writes[Symbol.asyncDispose]();
    return writes.judge(await this.lab.must(host, `${ETCDCTL} get --prefix writer/`));
  }
}

class RealZooKeeper extends Real implements Stage {
  readonly words = wordsOf("zookeeper");
  protected readonly service = serviceOf("zookeeper", { jvm: `-Xmx128m ${SMALL_JVM}` });
  #writes: ZnodeWrites | undefined;

  #server(host: string): string {
    return `${this.address(host)}:2181`;
  }
  async write(hosts: readonly string[]): Promise<string> {
    const servers = hosts.map((host) => this.#server(host));
    this.#writes = await ZnodeWrites.start(
      this.lab,
      servers,
      this.hosts.map((host) => this.#server(host)),
      20,
    );
    await this.goesOn();
    return writesTo(hosts);
  }
  async goesOn(): Promise<void> {
    await this.#writes?.goesOn("where a quorum is held");
  }
  async kill(host: string): Promise<string> {
    return killedRepeatedly(await this.killed(host, "zookeeper"));
  }
  async witness(host: string): Promise<string> {
    const said = await zkShell(this.lab, [this.#server(host)], "config");
    return `$ zkCli.sh -server ${host} config\n${said.match(/^server\..*$/gm)?.join("\n")}\n`;
  }
  async judge(host: string): Promise<Judged> {
    if (this.#writes === undefined) throw new Error("no client has written");
    await this.goesOn();
    return await this.#writes.judge(this.#server(host));
  }
}

class RealMonitors extends Real implements Stage {
  readonly words = wordsOf("ceph-mon");
  protected readonly service = serviceOf("ceph-mon");
  #writes: MonitorWrites | undefined;

  async write(hosts: readonly string[]): Promise<string> {
    this.#writes = await MonitorWrites.start(this.lab, undefined, hosts, 20);
    return "From now on, a client writes to the monitors, over a session with one of them.";
  }
  async goesOn(): Promise<void> {
    await this.#writes?.goesOn("where a quorum is held");
  }
  async kill(host: string): Promise<string> {
    const unit = `ceph-mon@${host}`;
    await this.lab.must(host, `systemctl kill -s KILL ${unit}; systemctl stop ${unit}`);
    return "systemd would restart it after 10 s, so the demo also stops the unit.";
  }
  async witness(host: string): Promise<string> {
    return `$ ceph mon dump   (on ${host})\n${(await ceph(this.lab, host, "mon dump")).stdout}`;
  }
  async judge(host: string): Promise<Judged> {
    if (this.#writes === undefined) throw new Error("no client has written");
    await this.goesOn();
    return await this.#writes.judged([host]);
  }
}
