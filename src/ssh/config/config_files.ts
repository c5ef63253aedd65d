/**
 * Reads ssh_config files with their includes.
 *
 * @module
 */
import { matchesPattern } from "../builtin/known_hosts.ts";
import { parseSshConfig, type SshConfig } from "./ssh_config.ts";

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
