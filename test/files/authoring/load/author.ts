/**
 * Test helper: a folder with custom playbooks and plugins, and a way to run commands on them in this process.
 */
import type { Cli, GlobalFlags } from "../../../../src/cli/cli.ts";
import { aroundNobody, cliOf, piped } from "../../../unit/cli/around.ts";

export interface Said {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}
type Command = (cli: Cli, flags: GlobalFlags) => Promise<number>;

/** Returns a config with four nodes and one service, which uses the given playbook and plugin. */
export const configOf = (playbook?: string, plugin = "etcd", more = ""): string =>
  `version: 1
nodes:
  n1: { host: 10.0.0.11 }
  n2: { host: 10.0.0.12 }
  n3: { host: 10.0.0.13 }
  n4: { host: 10.0.0.14 }
services:
  metadata:
    plugin: ${plugin}
    members: [n1, n2, n3]
${playbook === undefined ? "" : `    playbook: ${playbook}\n`}${more}`;

/** A folder that only its owner can write, with these files. */
export class Author implements Disposable {
  readonly dir = Deno.makeTempDirSync({ prefix: "quorate-author-" });

  constructor(files: Readonly<Record<string, string>>) {
    for (const [name, text] of Object.entries(files)) this.write(name, text);
  }
  write(name: string, text: string): string {
    const path = `${this.dir}/${name}`;
    Deno.writeTextFileSync(path, text);
    Deno.chmodSync(path, 0o644);
    return path;
  }

  /**
   * Runs a command, optionally with a config from the folder. The folder's path is removed from the output.
   */
  async says(command: Command, config?: string): Promise<Said> {
    let out = "";
    let err = "";
    const cli = cliOf(aroundNobody(piped((text) => out += text), piped((text) => err += text), this.dir));
    const code = await command(cli, {
      ...(config === undefined ? {} : { config }),
      quiet: false,
      color: "never",
      noInput: true,
      state: `${this.dir}/state`,
    });
    const here = (text: string) => text.replaceAll(`${this.dir}/`, "");
    return { code, out: here(out), err: here(err) };
  }

  [Symbol.dispose](): void {
    Deno.removeSync(this.dir, { recursive: true });
  }
}
