/**
 * A management host on which an older executable of Quorate is replaced by the current one.
 *
 * @module
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { builtExecutable } from "../hosts/executable.ts";
import { until } from "../hosts/mod.ts";
import { must } from "../../scripts/compile/process.ts";
import { shellOf } from "../docs.ts";
import { here, root, scratch } from "../exe/kit.ts";
import { LAST_RELEASE } from "../unit/released/releases.ts";
import { editConfig, type Managed, mustExit, THREE } from "./managed.ts";

const HOST = "mg";
const LIMIT_MS = 300_000;
export const CONFIG = "/etc/quorate/quorate.yaml";

export interface Executables {
  readonly older: string;
  readonly current: string;
}

export async function executables(release: string = LAST_RELEASE.commit): Promise<Executables> {
  await must(["git", "-C", root, "cat-file", "-e", `${release}^{commit}`]).catch(() =>
    assert.fail(
      `This test builds commit ${release}, which git lacks here. Run it in a clone with the full history.`,
    )
  );
  const older = `${root}node_modules/.cache/quorate/older-${release}`;
  const current = builtExecutable();
  if (!existsSync(older)) {
    const source = scratch();
    await must(["git", "-C", root, "archive", "-o", `${source}/source.tar`, release]);
    await must(["tar", "-xf", `${source}/source.tar`, "-C", source]);
    await must(["install", "-D", await compile(source), `${older}.${Deno.pid}`]);
    await Deno.rename(`${older}.${Deno.pid}`, older);
  }
  return { older, current };
}

async function compile(source: string): Promise<string> {
  const out = scratch();
  const { name } = here();
  await must(["env", "-C", source, Deno.execPath(), "task", "compile", "--arch", name, "--out", out]);
  const file = [...Deno.readDirSync(out)].find((entry) => entry.name.endsWith(`-linux-${name}`));
  return `${out}/${file?.name ?? assert.fail(`${source} built no executable`)}`;
}

export const wipe = (site: Managed, host: string): Promise<string> =>
  site.lab.must(host, `systemctl stop ${site.unitOn(host)} && rm -rf ${site.dataOn(host)}/*`);

/** Returns values that change whenever a member is started or stopped. */
export const starts = (site: Managed): Promise<readonly string[]> =>
  Promise.all(
    THREE.map((host) =>
      site.lab.must(host, `systemctl show -p InvocationID,ActiveState ${site.unitOn(host)}`)
    ),
  );

/** The first block of commands under a heading of docs/install.md. */
export function manualCommands(heading: "Upgrade" | "Delete the start guards"): string {
  const blocks = shellOf(Deno.readTextFileSync(`${root}docs/install.md`));
  return blocks.find((block) => block.heading === heading)?.text ??
    assert.fail(`the manual has no commands under ${heading}`);
}

/** A host of the lab with the executable, a config and an SSH key. */
export class ManagementHost {
  private constructor(readonly site: Managed) {}

  /** `config`: a file that `site` wrote. */
  static async up(site: Managed, executable: string, config: string): Promise<ManagementHost> {
    const { lab } = site;
    const host = new ManagementHost(site);
    await lab.add(HOST);
    await host.write("/usr/local/bin/quorate", await Deno.readFile(executable), "755");
    for (const name of ["id_ed25519", "known_hosts"]) {
      await host.write(`/root/.ssh/${name}`, await Deno.readFile(`${lab.dir}/${name}`));
    }
    await host.configure(editConfig(config, (_, all) => all.ssh = { user: "root" }));
    return host;
  }

  async write(path: string, stdin: Uint8Array | string, mode = "600"): Promise<void> {
    const line = `install -D -m ${mode} /dev/null ${path}.new && cat >${path}.new && mv ${path}.new ${path}`;
    await this.site.lab.must(HOST, line, { stdin });
  }

  configure(config: string): Promise<void> {
    return this.write(CONFIG, Deno.readTextFileSync(config));
  }

  /** Runs shell text that must exit with this code, and returns all its output. */
  async run(line: string, code = 0): Promise<string> {
    const ran = await this.site.lab.on(HOST, `set -e; cd /root; ${line}`, { timeoutMs: LIMIT_MS });
    mustExit({ code: ran.code, out: ran.stdout, err: ran.stderr }, code, line);
    return ran.stdout + ran.stderr;
  }

  /**
   * Switches to this executable by following the manual, which has the same commands for an upgrade and a
   * rollback.
   */
  async changeTo(executable: string): Promise<string> {
    await this.write("/root/quorate-next-linux-x86_64", await Deno.readFile(executable));
    return await this.run(manualCommands("Upgrade"));
  }

  /** Waits until shell text succeeds. */
  async awaits(line: string): Promise<void> {
    const { lab } = this.site;
    await until(line, async () => {
      if ((await lab.on(HOST, line, { timeoutMs: LIMIT_MS })).code === 0) return true;
      await new Promise((resolve) => setTimeout(resolve, 1_000));
      return false;
    }, 120_000).catch(async (error: Error) => {
      const { stdout, stderr } = await lab.on(HOST, `${line}; journalctl -u quorate-watch -o cat -n 60`);
      assert.fail(`${error.message}\n${stdout}${stderr}`);
    });
  }

  /** Causes an event, and waits until the journal has one more line that matches. */
  async journals(pattern: string, event: () => Promise<unknown>): Promise<void> {
    const count = `grep -c '${pattern}' /var/lib/quorate/journal.jsonl`;
    const before = Number((await this.site.lab.on(HOST, count)).stdout);
    await event();
    await this.awaits(`test "$(${count})" -gt ${before}`);
  }
}
