/**
 * The example plugin in the conformance suite. An author of a plugin can copy this file.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import metad from "../../../examples/metad/metad.ts";
import { type Lab, labUp } from "../../hosts/mod.ts";
import { hostsRunning, type Judge, type Serving } from "../../drivers/driver.ts";
import { Managed } from "../../lab/managed.ts";
import type { Adapter } from "../adapter.ts";

const example = (name: string): string =>
  fileURLToPath(new URL(`../../../examples/metad/${name}`, import.meta.url));

/** Verifies the cluster with `metad ctl`. */
class MetadJudge implements Judge {
  /** The keys written so far, because metad cannot list its keys. */
  readonly #keys: string[] = [];

  constructor(readonly lab: Lab) {}

  /** Returns the answer of this host's member, or undefined if it does not answer. */
  async #ctl(host: string, command: string) {
    const { code, stdout } = await this.lab.on(
      host,
      `metad ctl http://${this.lab.address(host)}:7400 ${command}`,
    );
    return code === 0 ? JSON.parse(stdout) : undefined;
  }

  async mustBe(hosts: readonly string[]): Promise<void> {
    const answers = await Promise.all(hosts.map((host) => this.#ctl(host, "members")));
    for (const answer of answers) {
      const listed = answer?.members.map((m: { name: string; role: string }) => `${m.name} ${m.role}`);
      assert.deepEqual(listed?.sort(), hosts.map((name) => `${name} voter`).sort());
      assert.equal(answer.cluster, answers[0].cluster, "one cluster");
    }
  }
  async findLeader(among: readonly string[]): Promise<string | undefined> {
    for (const host of among) {
      const status = await this.#ctl(host, "status");
      if (status !== undefined && status.leader === status.id) return host;
    }
  }
  running(): Promise<readonly Serving[]> {
    return hostsRunning(this.lab, "-x metad");
  }
  async note(host: string, key: string): Promise<boolean> {
    this.#keys.push(key);
    return await this.#ctl(host, `put ${key} x`) !== undefined;
  }
  async noted(host: string): Promise<ReadonlySet<string>> {
    const url = `http://${this.lab.address(host)}:7400`;
    const each = `for key in ${
      this.#keys.join(" ")
    }; do curl -s ${url}/keys/$key | grep -q '"x"' && echo $key; done`;
    return new Set((await this.lab.on(host, each)).stdout.split("\n"));
  }
}

/** Real hosts with metad. */
class Directory extends Managed {
  readonly service = "directory";
  protected readonly plugin = example("metad.ts");
  protected readonly defaults = {};
  protected readonly files = "stat -c '%n %Y %s' /etc/default/metad; ls -d /var/lib/metad/*";
  readonly unit = "metad";
  readonly data = "/var/lib/metad/data";
  readonly driver = new MetadJudge(this.lab);

  override async prepare(): Promise<void> {
    const put = (host: string, name: string, then: string) =>
      this.lab.must(host, then, { stdin: Deno.readTextFileSync(example(name)) });
    await Promise.all(this.lab.hosts.map(async ({ name }) => {
      await put(
        name,
        "metad",
        "useradd --system metad && cd /usr/local/bin && cat >metad && chmod 755 metad",
      );
      await put(name, "metad.service", "cat >/etc/systemd/system/metad.service && systemctl daemon-reload");
    }));
  }

  override memberId(host: string): Promise<string> {
    return this.lab.must(host, `cat ${this.data}/identity`);
  }
}

/** Boots a lab of this name, on whose hosts metad is installed. */
export async function metadHosts(name: string, hosts: number): Promise<Managed> {
  const site = new Directory(await labUp({ name, hosts }));
  await site.prepare();
  return site;
}

export const metadAdapter: Adapter = {
  name: "metad",
  lacks: {
    backup: [64, "has no backups"],
    certs: [78, "has no signer"],
    defrag: [64, "has no defragmentation"],
    downgrade: [78, "version"],
    recover: [1, "cannot recover a service"],
    restore: [1, "cannot restore a snapshot"],
    upgrade: [78, "version"],
  },
  neverDeclares: ["restarts", "updatesPeerUrl"],
  keepsIds: false,
  scenarios: {},
  simulator: { plugin: metad, options: {}, versions: [] },
  up: (hosts) => metadHosts("conf-metad", hosts),
};
