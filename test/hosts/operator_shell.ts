/**
 * A shell on a lab's management side in which `quorate` and `ssh n1` work as on an operator's machine.
 *
 * @module
 */
import { quorateCommand } from "./executable.ts";
import type { Lab } from "./mod.ts";

export interface OperatorShell {
  /** The home and working directory. It is deleted with the lab, and so is Quorate's state directory. */
  readonly home: string;
  /**
   * The command line that starts bash. Append its arguments, and pass the result to the lab's `exec`, `spawn`
   * or `attached`.
   */
  readonly bash: readonly string[];
}

const quote = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;

export async function operatorShell(lab: Lab): Promise<OperatorShell> {
  const home = `${lab.dir}/home`;
  const bin = `${lab.dir}/bin`;
  const keys = `${home}/.ssh`;
  for (const dir of [keys, bin]) await Deno.mkdir(dir, { recursive: true });
  for (const name of ["id_ed25519", "known_hosts"]) {
    await Deno.copyFile(`${lab.dir}/${name}`, `${keys}/${name}`);
  }
  const programs = {
    quorate: quorateCommand(),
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
  const env = [
    `HOME=${home}`,
    `PATH=${bin}:${Deno.env.get("PATH")}`,
    `QUORATE_CONFIG=quorate.yaml`,
    `QUORATE_STATE=${home}/state`,
  ];
  return { home, bash: ["env", "-C", home, ...env, "bash", "--norc"] };
}
