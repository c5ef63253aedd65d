/**
 * Reads ssh_config files with their includes, or lets `ssh -G` evaluate them.
 *
 * @module
 */
import { userInfo } from "node:os";
import type { Trouble } from "../../model/fleet.ts";
import { matchesPattern } from "../builtin/known_hosts.ts";
import { messageOf } from "../trouble.ts";
import { parseSshConfig, parseSshG, type SshConfig, type SshOptions } from "./ssh_config.ts";

/** OpenSSH's own bound on nested `Include` (readconf.c, READCONF_MAX_DEPTH). */
const MAX_INCLUDE_DEPTH = 16;

/** `~user`, tokens, variables, escapes and bracket patterns. OpenSSH evaluates an `Include` that has them. */
const ONLY_FOR_OPENSSH = /^~[^/]|[%$\\[]/;

/** `base`: the folder at which relative includes start. */
export function readConfig(path: string, base: string, home: string, depth = 0): SshConfig {
  let text: string;
  try {
    text = Deno.readTextFileSync(path);
  } catch {
    return { items: [] }; // OpenSSH also ignores a file that is missing or unreadable
  }
  return parseSshConfig(text, (pattern) => {
    if (depth >= MAX_INCLUDE_DEPTH) return [];
    if (ONLY_FOR_OPENSSH.test(pattern)) return undefined;
    return glob(includedPath(pattern, base, home)).map((file) => readConfig(file, base, home, depth + 1));
  });
}

function includedPath(pattern: string, base: string, home: string): string {
  if (pattern.startsWith("~/")) return home + pattern.slice(1);
  return pattern.startsWith("/") ? pattern : `${base}/${pattern}`;
}

/**
 * The files that match a path with `*` and `?`, in the shell's order. `fs.globSync` would expand `{a,b}` and `**`, unlike
 * OpenSSH. It also reads a variable that the executable may not read, and takes 15 ms to load, which each run would pay,
 * because the usual /etc/ssh/ssh_config has an `Include`.
 */
function glob(pattern: string): readonly string[] {
  let found = [""];
  for (const part of pattern.split("/").slice(1)) {
    const matches = (name: string): boolean =>
      matchesPattern(name, part) && (part.startsWith(".") || !name.startsWith("."));
    found = found.flatMap((directory) =>
      (/[*?]/.test(part) ? namesIn(`${directory}/`).filter(matches) : [part]).map((name) =>
        `${directory}/${name}`
      )
    );
  }
  return found;
}

function namesIn(directory: string): readonly string[] {
  try {
    return [...Deno.readDirSync(directory)].map((entry) => entry.name).sort();
  } catch {
    return [];
  }
}

/**
 * Without -F, `ssh` takes the home directory from passwd, and ignores HOME. The config must be a file and not a pipe,
 * because `ssh` reads it twice for `Match final`.
 */
async function runSshG(host: string, home: string): Promise<Deno.CommandOutput> {
  const run = (...flags: readonly string[]): Promise<Deno.CommandOutput> =>
    new Deno.Command("ssh", { args: ["-G", ...flags, "--", host], stdin: "null" }).output();
  if (home === userInfo().homedir) return await run();
  const config = await Deno.makeTempFile({ prefix: "quorate-ssh-config-" });
  try {
    await Deno.writeTextFile(config, `Include "${home}/.ssh/config"\nInclude /etc/ssh/ssh_config\n`);
    return await run("-F", config);
  } finally {
    await Deno.remove(config);
  }
}

export async function querySshG(host: string, home: string): Promise<SshOptions | Trouble> {
  try {
    const { success, stdout, stderr } = await runSshG(host, home);
    if (success) return parseSshG(new TextDecoder().decode(stdout));
    throw new Error(new TextDecoder().decode(stderr).trim());
  } catch (thrown) {
    return {
      code: "unreachable",
      detail:
        `ssh_config has a Match or Include that only OpenSSH can evaluate, and "ssh -G ${host}" failed: ${
          messageOf(thrown)
        }`,
      unblock:
        "install the OpenSSH client on this machine, or set user, port, identityFiles and jump in the Quorate config",
    };
  }
}
