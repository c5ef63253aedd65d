/**
 * A shell on a lab's management side in which `quorate` and `ssh n1` work as on an operator's machine.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import type { Lab } from "./mod.ts";
import { must } from "./process.ts";

export interface OperatorShell {
  /** The home and working directory. It is deleted with the lab, and so is Quorate's state directory. */
  readonly home: string;
  /** Starts bash. Append its arguments, and pass the result to the lab's `exec`, `spawn` or `attached`. */
  readonly bash: readonly string[];
}

const quote = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
const source = (path: string): string => fileURLToPath(new URL(`../${path}`, import.meta.url));

export async function operatorShell(lab: Lab): Promise<OperatorShell> {
  const home = `${lab.dir}/home`;
  const bin = `${lab.dir}/bin`;
  const keys = `${home}/.ssh`;
  for (const dir of [keys, bin]) await Deno.mkdir(dir, { recursive: true });
  for (const name of ["id_ed25519", "known_hosts"]) {
    await Deno.copyFile(`${lab.dir}/${name}`, `${keys}/${name}`);
  }
  const programs = {
    quorate: [
      Deno.execPath(),
      "run",
      "-qA",
      "--no-check",
      "--config",
      source("deno.json"),
      source("src/main.ts"),
    ],
    // OpenSSH takes the home directory from passwd, and ignores HOME.
    ssh: [
      "/usr/bin/ssh",
      "-F",
      "none",
      "-i",
      `${keys}/id_ed25519`,
      `-oUserKnownHostsFile=${keys}/known_hosts`,
    ],
  };
  for (const [name, argv] of Object.entries(programs)) {
    const text = `#!/bin/sh\nexec ${argv.map(quote).join(" ")} "$@"\n`;
    await Deno.writeTextFile(`${bin}/${name}`, text, { mode: 0o755 });
  }
  const { denoDir } = JSON.parse(await must([Deno.execPath(), "info", "--json"]));
  const env = [
    `HOME=${home}`,
    `PATH=${bin}:${Deno.env.get("PATH")}`,
    `DENO_DIR=${denoDir}`,
    `QUORATE_CONFIG=quorate.yaml`,
    `QUORATE_STATE=${home}/state`,
  ];
  return { home, bash: ["env", "-C", home, ...env, "bash", "--norc"] };
}
