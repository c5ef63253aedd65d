/**
 * A cluster that the Ansible role in `installer/` has built, and whose owner keeps running that role.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { parseDocument } from "yaml";
import { provide } from "../hosts/setup.ts";
import { type Managed, mustExit, policy, type Ran, runTool, THREE, writeSshConfig } from "./managed.ts";

export const provideAnsible = (): Promise<void> =>
  provide({ "ansible-core": "the installer whose cluster Quorate adopts" });

export class Installation {
  /** `service` names the playbook, its group and the service. `idVariable`: the role's variable for a member's id. */
  constructor(readonly site: Managed, readonly service: "etcd" | "zookeeper", readonly idVariable: string) {}

  get dir(): string {
    return this.site.lab.dir;
  }
  get config(): string {
    return `${this.dir}/quorate.yaml`;
  }
  /** The config keys that Quorate needs in order to work with the role. */
  get keys(): object {
    return {
      inventory: { vars: { [this.idVariable]: "{id}" } },
      provision: {
        command: `ansible-playbook -i "$QUORATE_INVENTORY" --limit "$QUORATE_HOSTNAME" ${this.service}.yml`,
      },
    };
  }

  /** Runs the role for the first time, with the owner's own inventory. */
  async install(ids: readonly string[]): Promise<void> {
    const { dir } = this;
    await this.site.lab.mustExec([
      "cp",
      "-R",
      fileURLToPath(new URL("./installer/.", import.meta.url)) + ".",
      dir,
    ]);
    writeSshConfig(this.site.lab);
    await Deno.writeTextFile(
      `${dir}/ansible.cfg`,
      `ssh_args = -F ${dir}/.ssh/config -o ControlMaster=auto -o ControlPersist=10m\ncontrol_path_dir = ${dir}/.ssh\n`,
      { append: true },
    );
    const hosts = THREE.map((host, at) =>
      `${host} ansible_host=${this.site.address(host)} ${this.idVariable}=${ids[at]}\n`
    );
    await Deno.writeTextFile(`${dir}/hosts.ini`, `[${this.service}]\n${hosts.join("")}`);
    await this.ansible("ansible-playbook", "-i", "hosts.ini", `${this.service}.yml`);
  }

  async ansible(...argv: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.site.lab.exec(
      ["env", "-C", this.dir, `HOME=${this.dir}`, "LC_ALL=C.UTF-8", ...argv],
      { timeoutMs: 600_000 },
    );
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }

  /** Runs the role again, and returns the hosts whose member it has restarted. Afterwards the plan must be empty. */
  async restartedBy(inventory: string, hosts: readonly string[]): Promise<readonly string[]> {
    const starts = () => this.site.lab.each(hosts, `systemctl show -p InvocationID ${this.service}`);
    const before = await starts();
    await this.ansible("ansible-playbook", "-i", inventory, `${this.service}.yml`);
    const after = await starts();
    const [{ changes, refusals }] = JSON.parse((await this.quorate("plan", "-o", "json")).out).services;
    assert.deepEqual({ changes, refusals }, { changes: [], refusals: [] });
    return hosts.filter((_, at) => before[at] !== after[at]);
  }

  quorate(...args: readonly string[]): Promise<Ran> {
    return runTool(this.site.lab, args, this.dir);
  }
  async exits(code: number, line: string): Promise<Ran> {
    return mustExit(await this.quorate(...line.split(" ")), code, line);
  }

  async adopt(): Promise<void> {
    await this.exits(0, "init quorate.yaml --from n1");
    // Other tests cover the restart preflights, each of which costs a JVM.
    await this.edit({ ...this.keys, policy: { ...policy, startCheck: this.service === "etcd" } });
    await this.exits(0, "apply -v");
  }

  /** Sets these keys of the service, and adds these hosts to `nodes:`. */
  async edit(keys: object, ...hosts: readonly string[]): Promise<void> {
    const config = parseDocument(await Deno.readTextFile(this.config));
    for (const [key, value] of Object.entries(keys)) config.setIn(["services", this.service, key], value);
    for (const host of hosts) config.setIn(["nodes", host], { host: this.site.address(host) });
    await Deno.writeTextFile(this.config, String(config));
  }

  /** Writes Quorate's inventory to `members.yml`, and returns the hosts and ids that Ansible reads there. */
  async inventory(): Promise<readonly (readonly [string, unknown])[]> {
    await Deno.writeTextFile(
      `${this.dir}/members.yml`,
      (await this.exits(0, `inventory ${this.service}`)).out,
    );
    const read = JSON.parse(await this.ansible("ansible-inventory", "-i", "members.yml", "--list"));
    return read[this.service].hosts.map((host: string) => [host, read._meta.hostvars[host][this.idVariable]]);
  }
}
