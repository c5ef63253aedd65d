/**
 * `quorate init --from HOST --add` adds another service on the same hosts to an existing config.
 *
 * @module
 */
import { resolve } from "node:path";
import { withService } from "../features/adopt/add_service.ts";
import { comparedWithAccepted, cutOffRefusalOf } from "../manager/accepted_config.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, stateDir, UsageError } from "./cli.ts";
import { loadFiles } from "./config.ts";
import { DraftError, draftOf } from "./config_draft.ts";

/**
 * The config file to which the service is added: the one that other commands would read. Throws unless that is a single
 * valid config that does not look cut off.
 */
export async function configToExtend(cli: Cli, flags: GlobalFlags): Promise<string> {
  const { path, files } = await loadFiles(cli, flags);
  if (files.some((file) => file.path !== path)) {
    throw new UsageError(`${path} is a folder: name one of its files, or a new one without --add`);
  }
  const [{ config, text = "" } = {}] = files;
  if (config === undefined) {
    throw new Exit(EXIT.config, `--add needs a valid config: see \`quorate validate -c ${path}\``);
  }
  // The added service would take the place of a lost end, and so confirm the file.
  const file = { path: resolve(cli.cwd, path), text, config };
  const refusal = cutOffRefusalOf(comparedWithAccepted(file, stateDir(cli, flags), false));
  if (refusal !== undefined) throw new Exit(EXIT.config, `${refusal.evidence}. Fix: ${refusal.unblock}`);
  return path;
}

export const cannotAdd = (file: string, why: string): Exit =>
  new Exit(
    EXIT.config,
    `cannot add to ${file}: ${why}. To write a separate config, name a new file without --add`,
  );

/** Replaces the file in one rename, and only if the result is valid. */
export async function addService(cli: Cli, flags: GlobalFlags, file: string, adopted: string): Promise<void> {
  try {
    const draft = await draftOf(resolve(cli.cwd, file));
    await using _copy = { [Symbol.asyncDispose]: draft.remove };
    const merged = withService(draft.before, adopted);
    if ("conflict" in merged) throw cannotAdd(file, merged.conflict);
    await Deno.writeTextFile(draft.copy, merged.text);
    const { files } = await loadFiles(cli, { ...flags, config: draft.copy });
    const error = files.flatMap(({ problems }) => problems).find(({ severity }) => severity === "error");
    if (error !== undefined) throw cannotAdd(file, error.message);
    await draft.place(merged.text);
  } catch (error) {
    throw error instanceof DraftError ? new Exit(EXIT.failed, error.message) : error;
  }
}
