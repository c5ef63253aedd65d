/**
 * What `watch --cron` does before it begins to watch.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Config } from "../config/config.ts";
import { candidates } from "../config/find_file.ts";
import { TakeoverError, takeTenure, type Tenure } from "../manager/watch/under_cron.ts";
import { cronWatchPaths } from "../state/cron_watch.ts";
import { stampOf } from "../state/file_stamp.ts";
import { pathExists } from "../state/path_exists.ts";
import { reasonOf } from "../state/state_error.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, stateDir } from "./cli.ts";
import { VERSION } from "./version.ts";

/** The config is not read, because most starts exit at once. */
function configPathOf({ env, cwd }: Cli, { config }: GlobalFlags): string {
  const paths = candidates({ env, ...config !== undefined && { path: config } })
    .map(({ path }) => resolve(cwd, path));
  return paths.find(pathExists) ?? paths[0] ?? cwd;
}

/** Undefined if another `watch` of this config does the work. `names` are the services of the command line. */
export function startUnderCron(
  cli: Cli,
  flags: GlobalFlags,
  names: readonly string[],
): Promise<Tenure | undefined> {
  const line = JSON.stringify([VERSION, stampOf([Deno.execPath()]), flags, names]);
  const start = { pid: Deno.pid, config: configPathOf(cli, flags), line };
  return takeTenure(stateDir(cli, flags), start).catch((error) => {
    throw error instanceof TakeoverError ? new Exit(EXIT.failed, error.message) : error;
  });
}

const REPLACED = "`quorate watch` was frozen for at least two minutes, and checked nothing. " +
  "It was killed, and a new one continues its work";

/** Reports that a frozen `watch` was killed, to each destination that has not heard of it. */
export async function reportFrozen(
  cli: Cli,
  flags: GlobalFlags,
  configs: readonly Config[],
  warn: (text: string) => void,
): Promise<void> {
  const dir = stateDir(cli, flags);
  const { frozen } = cronWatchPaths(dir, configPathOf(cli, flags));
  if (!pathExists(frozen)) return;
  warn(REPLACED);
  const { sendNotice } = await import("../alerts/manager_notice.ts");
  const errors = await sendNotice(configs, REPLACED, dir, frozen).catch((error) => [reasonOf(error)]);
  for (const error of errors) warn(`that alert will be sent again: ${error}`);
}
