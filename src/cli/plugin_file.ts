/**
 * Loads a custom plugin that the command line names in place of a built-in one.
 *
 * @module
 */
import { dirname, isAbsolute, relative, resolve } from "node:path";
import type { OwnPlugin } from "../config/config.ts";
import type { LoadedFiles } from "../config/read.ts";
import { renderProblem } from "../config/error_text.ts";
import { type Cli, coloured, EXIT, Exit, type GlobalFlags } from "./cli.ts";

/** A custom plugin, and how another file refers to it. */
export interface PluginFile extends OwnPlugin {
  /** The plugin's path relative to the referring file. An absolute path is unchanged. */
  readonly written: string;
  /** The loaded files that `parseConfig` needs for a config which names the plugin by that path. */
  readonly named: LoadedFiles;
}

/**
 * Loads the plugin `name`, to which `referringFile` will refer. Undefined if `name` is not a TypeScript file. Throws an
 * {@linkcode Exit} if it cannot be loaded.
 */
export async function loadPluginFile(
  cli: Cli,
  flags: GlobalFlags,
  name: string | undefined,
  referringFile: string,
): Promise<PluginFile | undefined> {
  if (!name?.endsWith(".ts")) return undefined;
  const { own } = await import("../authoring/extensions.ts");
  const loaded = await own.plugin(resolve(cli.cwd, name));
  if ("severity" in loaded) {
    cli.err.write(`${renderProblem(loaded, "", { colour: coloured(cli, cli.err, flags) })}\n`);
    throw new Exit(EXIT.config, `cannot load the plugin ${name}`);
  }
  const path = isAbsolute(name) ? name : relative(dirname(resolve(cli.cwd, referringFile)), loaded.path);
  const written = isAbsolute(path) || path.startsWith("../") ? path : `./${path}`;
  return { ...loaded, written, named: { plugins: new Map([[written, loaded]]), playbooks: new Map() } };
}
