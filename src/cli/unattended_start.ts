/**
 * Decides whether an `apply` counts as unattended, and records it then.
 *
 * @module
 */
import { resolve } from "node:path";
import { recordUnattendedRun } from "../features/schedule/unattended_runs.ts";
import { type Cli, type GlobalFlags, stateDir } from "./cli.ts";
import type { Selection } from "./config.ts";

/** Records this run, unless a person or the installed scheduler has started it. Dispose the result at its end. */
export async function noteUnattendedStart(
  cli: Cli,
  flags: GlobalFlags,
  read: Selection,
  names: readonly string[],
): Promise<Disposable | undefined> {
  if (cli.out.terminal || cli.err.terminal || Deno.stdin.isTerminal()) return undefined;
  if (await hasInstalledFlags(flags)) return undefined;
  const services = read.services
    .map(({ config, service }) => ({ config: resolve(cli.cwd, config.path), service: service.name }));
  // The start of the process does not depend on the load of this machine, or on --jitter.
  const startMs = performance.timeOrigin;
  return recordUnattendedRun(
    stateDir(cli, flags),
    [resolve(cli.cwd, read.path), ...names],
    services,
    startMs,
  );
}

/** The installed scheduler is asked directly whether it runs. Its recent runs would hide that it has just been stopped. */
async function hasInstalledFlags({ config, state }: GlobalFlags): Promise<boolean> {
  if (config === undefined || state === undefined) return false;
  const { timerOf } = await import("./installed_timer.ts");
  return timerOf(config)?.asked.state === state;
}
