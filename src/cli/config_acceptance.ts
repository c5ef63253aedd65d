/**
 * How `apply`, `watch` and `edit` accept a config, and how an operator confirms one that has become shorter.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Config } from "../config/config.ts";
import { acceptConfig, withShrinkConfirmed } from "../manager/accepted_config.ts";
import type { Line } from "../report/lines.ts";
import { reasonOf } from "../state/state_error.ts";
import { type Cli, type GlobalFlags, say, stateDir, warningLine } from "./cli.ts";
import type { ReadFiles } from "./config.ts";

/**
 * Records the files that have loaded as accepted. `shrinking` names the services whose lists of members the operator has
 * confirmed.
 */
export async function acceptFiles(
  cli: Cli,
  flags: GlobalFlags,
  { files }: ReadFiles,
  shrinking: readonly string[] = [],
): Promise<void> {
  const place = { dir: stateDir(cli, flags), cwd: cli.cwd };
  for (const { path, text, config: valid, checkable } of files) {
    const config = valid ?? checkable;
    if (config === undefined) continue;
    // Ignore an unwritable state directory, because the run itself reports it, and then makes no change.
    await acceptConfig({ path: resolve(cli.cwd, path), text, config }, place, shrinking).catch(() => {});
  }
}

/** The draft of `edit` as runs will use it once it is saved. */
export const asSaved = (draft: Config): Config => ({
  ...draft,
  services: draft.services.map(withShrinkConfirmed),
});

/** Says what saving this draft permits. */
export const shrinkWarnings = (draft: Config): readonly Line[] =>
  draft.services.filter((service) => withShrinkConfirmed(service) !== service).map(({ name, members }) => [
    [
      "yellow",
      `${name}: saving confirms that only ${members.map((node) => node.name).join(" and ")} should vote`,
    ],
    ", so that the cluster tolerates no failure",
  ]);

/** Records a config that `edit` has saved as confirmed, also in `schedulerDir`, the state directory of the scheduler. */
export async function confirmSaved(
  cli: Cli,
  flags: GlobalFlags,
  saved: { readonly text: string; readonly config: Config },
  schedulerDir: string | undefined,
): Promise<void> {
  const file = { ...saved, path: resolve(cli.cwd, saved.config.path) };
  const names = saved.config.services.map(({ name }) => name);
  const ownDir = stateDir(cli, flags);
  for (const dir of new Set([ownDir, schedulerDir ?? ownDir])) {
    await acceptConfig(file, { dir, cwd: cli.cwd }, names).catch((error) =>
      say(cli, flags, [warningLine(
        `your confirmation could not be recorded in ${dir}: ${
          reasonOf(error)
        }. A run that needs it asks for it`,
      )])
    );
  }
}
