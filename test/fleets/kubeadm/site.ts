/**
 * Helpers that act as the operator of a kubeadm cluster, and that inject faults on its hosts.
 *
 * @module
 */
import assert from "node:assert/strict";
import { parseDocument } from "yaml";
import { type Lab, type Running, until } from "../../hosts/mod.ts";
import { Theirs } from "../../lab/adopt_kit.ts";
import { type Ran, startTool } from "../../lab/managed.ts";
import { ControlPlane, MANIFEST } from "./control_plane.ts";

export class KubeadmSite extends Theirs {
  readonly plugin = "etcd";
  protected readonly trace =
    `pgrep -a etcd; find /etc/kubernetes /var/lib/quorate -type f -printf '%p %T@\\n' 2>/dev/null | sort`;
  readonly plane: ControlPlane;

  constructor(lab: Lab) {
    super(lab);
    this.plane = new ControlPlane(lab);
  }

  protected override members(host: string): Promise<string> {
    return this.plane.etcdctl(host, "member list");
  }

  /**
   * Also asserts that each manifest is sealed and has kubeadm's own probes, and that no other host runs etcd.
   */
  override async mustBe(...hosts: readonly string[]): Promise<void> {
    for (const host of hosts) {
      await until(`${host} serves`, () => this.plane.serves(host), 120_000);
      const list = (await this.members(host)).trim().split("\n").map((line) => line.split(", "));
      assert.deepEqual(
        list.map((m) => `${m[2]} ${m[1]} ${m[5]}`).sort(),
        hosts.map((h) => `${h} started false`),
      );
      const manifest = await this.lab.must(host, `cat ${MANIFEST}`);
      assert.match(
        manifest,
        new RegExp(`--initial-cluster=${host}=[^,\\s]+\\n +- --initial-cluster-state=existing\\n`),
      );
      assert.match(manifest, /startupProbe:\n +failureThreshold: 24\n/);
    }
    await this.plane.mustHoldAll(hosts);
  }

  /** Runs Quorate, and asserts this exit code and this text in its output. */
  async says(code: number, text: RegExp, ...args: readonly string[]): Promise<Ran> {
    const ran = await this.quorate(...args);
    assert.equal(ran.code, code, `quorate ${args.join(" ")}:\n${ran.err}\n${ran.out}`);
    assert.match(`${ran.out}${ran.err}`.replace(/\s+/g, " "), text);
    return ran;
  }

  /** Runs `apply` as a timer would, until nothing is left to do. */
  async converges(): Promise<void> {
    let last = "";
    const isDone = async () => {
      const { code, err } = await this.quorate("apply");
      last = err;
      return code === 0;
    };
    await until("apply exits with 0", isDone, 180_000).catch((cause) => {
      throw new Error(last, { cause });
    });
  }

  start(...args: readonly string[]): Running {
    return startTool(this.lab, args, this.lab.dir);
  }

  /** Runs `recover` or `restore`, which may leave the growth of the new cluster to `apply`. */
  async beginAgain(...args: readonly string[]): Promise<void> {
    const running = this.start(...args, "--yes-lose-writes", "-v");
    await running.exited;
    assert.match(running.stderr(), /wait-quorum … done/);
  }

  /** Sets a key below the service, such as `policy.paused`; undefined deletes it. */
  async set(key: string, value: unknown): Promise<void> {
    const config = parseDocument(await Deno.readTextFile(this.config));
    const path = ["services", "etcd", ...key.split(".")];
    if (value === undefined) config.deleteIn(path);
    else config.setIn(path, value);
    if (key === "members" && Array.isArray(value) && value.length < 3) {
      config.setIn(["services", "etcd", "policy", "minMembers"], value.length);
    }
    // Without a last comment, the deletion of the last key would look like a truncated file.
    config.comment = " end";
    await Deno.writeTextFile(this.config, config.toString({ lineWidth: 0 }));
  }

  async runsEtcd(host: string): Promise<boolean> {
    return (await this.lab.on(host, "pgrep -x etcd")).code === 0;
  }

  /** Runs shell text while etcd is stopped. The kubelet is stopped too, so that nothing starts early. */
  async whileStopped(host: string, script: string): Promise<void> {
    await this.lab.must(
      host,
      `set -e; systemctl stop kubelet
      for pid in $(pgrep -x etcd); do kill -9 $pid; while [ -e /proc/$pid ]; do sleep 0.1; done; done
      ${script}
      systemctl start kubelet`,
      { timeoutMs: 180_000 },
    );
  }

  /**
   * Deletes the member's data. With `unsealed`, kubeadm first rewrites the manifest as `kubeadm upgrade`
   * does: as a new cluster of only this node.
   */
  wipe(host: string, { unsealed = false } = {}): Promise<void> {
    const rewrite = "kubeadm init phase etcd local --config /etc/kubeadm.yaml";
    return this.whileStopped(host, `rm -rf /var/lib/etcd/member; ${unsealed ? rewrite : ":"}`);
  }

  damage(host: string): Promise<void> {
    return this.whileStopped(
      host,
      "dd if=/dev/zero of=/var/lib/etcd/member/snap/db bs=4096 count=2 conv=notrunc",
    );
  }
}
