/**
 * Finds paths in a generated config that contain a version. An upgrade may invalidate such a path, so the plugins
 * record a symbolic link instead if the host has one.
 *
 * @module
 */
import type { SetupProblem } from "../../playbook/contract/adopt.ts";

/**
 * Whether a path contains a version: `3.8.4` anywhere, or `3.5` in the name of a folder. An IPv4 address in a file name
 * does not count.
 */
const hasVersion = (path: string): boolean =>
  /\d\.\d+\.\d|\d\.\d[^/]*\//.test(path.replaceAll(/(?<![\d.])(\d{1,3}\.){3}\d{1,3}(?!\.?\d)/g, ""));

/** The options whose path contains a version, each with its dotted name. A value may list several paths. */
function versioned(value: unknown, name: readonly string[]): readonly (readonly [string, string])[] {
  if (typeof value === "object" && value !== null) {
    return Object.entries(value).flatMap(([key, inner]) => versioned(inner, [...name, key]));
  }
  const path = typeof value === "string"
    ? value.match(/(?<=^|[:= ])\/(?!\/)[^:= ]+/g)?.find(hasVersion)
    : undefined;
  return path === undefined ? [] : [[name.slice(2).join("."), path]];
}

/** Warns about each path in the config that contains a version. `config` is the parsed YAML. */
export function versionNotes(config: unknown): readonly SetupProblem[] {
  const found = versioned(config, []);
  return found.length === 0 ? [] : [{
    kind: "note",
    evidence: `an upgrade may invalidate these paths, because they contain a version: ${
      found.map(([name, path]) => `${name} (${path})`).join(", ")
    }`,
    unblock:
      "use a link without a version, in the unit and in this config. Or correct the config after each upgrade; " +
      "`quorate status` reports a path that no longer works",
  }];
}
