/**
 * What tests of upgrades share: a cluster whose config names versions, archives of them, and the versions that members run.
 *
 * @module
 */
import assert from "node:assert/strict";
import { etcdArchive, type EtcdVersion, until } from "../hosts/mod.ts";
import { DATA, type Site } from "./kit.ts";

export const WAY = ["3.5.33", "3.6.17", "3.7.4"] as const;

export class Upgrades {
  readonly hosts: readonly string[];
  #archives: Readonly<Record<string, string>> | undefined;

  constructor(readonly site: Site) {
    this.hosts = site.lab.hosts.map((h) => h.name);
  }

  async #pack(): Promise<Readonly<Record<string, string>>> {
    const lines: [string, string][] = [];
    for (const version of WAY) lines.push([version, await etcdArchive(version, this.site.lab.dir)]);
    return Object.fromEntries(lines);
  }

  config(version?: string, archives = {}, policy = {}): Promise<string> {
    return this.configFor(this.hosts, version, archives, policy);
  }
  async configFor(
    members: readonly string[],
    version?: string,
    archives = {},
    policy = {},
  ): Promise<string> {
    this.#archives ??= await this.#pack();
    return this.site.config(members, {
      version,
      options: { archives: { ...this.#archives, ...archives } },
      policy,
    });
  }

  /**
   * Repeats `apply` until nothing differs, as a timer does, because on a slow machine an upgrade takes more
   * than one run.
   */
  async reaches(config: string): Promise<void> {
    let [last, refused] = ["", 0];
    await until("all members run the version of the config", async () => {
      const { out, err } = await this.site.quorate(config, "apply", "-o", "json");
      last = out + err;
      assert.match(out, /"outcome":/, last);
      assert.doesNotMatch(out, /"outcome":"(failed|quorumLost)"/, last);
      refused = out.includes('"outcome":"refused"') ? refused + 1 : 0;
      assert.ok(refused < 60, last);
      return /"outcome":"(steady|converged)"/.test(out);
    }, 1_800_000);
  }

  /** The version that each member reports. */
  async versions(): Promise<readonly string[]> {
    return await Promise.all(this.hosts.map(async (host) => {
      const { out } = await this.site.etcdctl(host, "endpoint status -w json");
      return /"version":"([^"]+)"/.exec(out)?.[1] ?? "none";
    }));
  }
  async mustRun(version: string): Promise<void> {
    assert.deepEqual(await this.versions(), this.hosts.map(() => version));
    await this.site.mustBe(...this.hosts);
  }
  /** Prints the end of each host's log, to find the cause of a failure. */
  async tellAll(): Promise<void> {
    for (const host of this.hosts) {
      const ask =
        "etcd --version | head -n 1; ls /usr/bin/etcd*; journalctl -q -u etcd --no-pager -o cat -n 400 | " +
        'grep -vE \'"level":"(debug|info)"\' | tail -n 25 | cut -c 1-400';
      const { stdout } = await this.site.lab.on(host, ask);
      console.error(`--- ${host}\n${stdout}`);
    }
  }
  /** When each member's process was started. */
  async starts(): Promise<readonly string[]> {
    return await Promise.all(
      this.hosts.map((host) =>
        this.site.lab.must(host, "systemctl show -p ExecMainStartTimestampMonotonic etcd")
      ),
    );
  }
}

/** An archive whose etcd reports this version, and runs `instead` when it should serve. */
export async function badArchive({ site }: Upgrades, version: string, instead: string): Promise<string> {
  const { dir } = site.lab;
  const folder = `${dir}/bad-${version}`;
  await Deno.mkdir(folder);
  const script =
    `#!/bin/sh\n[ "$1" != --version ] || { echo "etcd Version: ${version}"; exit; }\n${instead}\n`;
  await Deno.writeTextFile(`${folder}/etcd`, script, { mode: 0o755 });
  const stdout = await site.lab.mustExec(
    ["sh", "-c", `tar -czf ${folder}.tar.gz -C ${folder} . && sha256sum ${folder}.tar.gz`],
  );
  return stdout.trim();
}

/** Resets the hosts to have no cluster, and installs this version on all of them. */
export async function fresh({ site }: Upgrades, version: EtcdVersion): Promise<void> {
  const script = `systemctl disable -q --now etcd
    rm -rf ${DATA}/member /var/lib/quorate /usr/bin/*.quorate-*`;
  // Include the hosts that a test has added, because their latches name the former cluster.
  await Promise.all(site.lab.hosts.map(async ({ name }) => {
    await site.lab.must(name, script);
    await site.lab.installEtcd(name, version);
  }));
  site.forget();
}
