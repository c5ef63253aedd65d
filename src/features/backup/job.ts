/**
 * Runs the backups that are due after a pass, and keeps repairing the services meanwhile.
 *
 * @module
 */
import { worstExit } from "../../model/exit_codes.ts";
import { reasonOf } from "../../state/state_error.ts";
import { scheduleOf } from "./schedule.ts";
import { clock, type Composition } from "../../manager/compose.ts";
import type { ManagerSettings, Work } from "../../manager/manager.ts";
import { whileRepairing } from "../../manager/while_repairing.ts";

export interface Rounds {
  readonly stop: AbortSignal;
  /** The config is no longer the one that this process has read. */
  isOutdated(): boolean;
  /** Does the work for one service, without alerts. */
  quietly(run: Composition, work: Work): Promise<number>;
  /** Applies all services of the pass again, with alerts. */
  repair(): Promise<unknown>;
}

/** The work of one backup run. Without the request `backup`, it does only what is due. */
export const backupWork = (stop: AbortSignal): Work => async (run, emit) => {
  const { backups } = run;
  if (backups === undefined) {
    throw new TypeError(`Cannot back up ${run.service.name}: its plugin has no backups`);
  }
  const [{ runBackups }, { takeBackup }] = await Promise.all([
    import("./run.ts"),
    import("./take.ts"),
  ]);
  return await runBackups({
    backups,
    clock,
    request: run.request,
    stop,
    emit,
    take: (onDownload) => takeBackup(run, backups, emit, stop, onDownload),
  });
};

/** Returns the worst exit code of the backups. One runs at a time, which bounds the memory. */
export async function dueBackups(runs: readonly Composition[], rounds: Rounds): Promise<number> {
  const due = runs.filter(({ backups }) => {
    const schedule = backups?.policy.everyMs === undefined ? undefined : scheduleOf(backups, clock.wall());
    return schedule !== undefined && (schedule.isDue || schedule.dueCopies.length > 0);
  });
  const problems = (): string =>
    JSON.stringify(due.map((run) => run.backupStatus?.().problems.map((r) => r.reason)));
  return await besideRepairs(due, backupWork, problems, rounds);
}

/** Does long work for one service after the other. If the text of `problems` changes with it, a last check sends the alerts. */
export async function besideRepairs(
  due: readonly Composition[],
  work: (stop: AbortSignal) => Work,
  problems: () => string,
  rounds: Rounds,
): Promise<number> {
  if (due.length === 0 || rounds.stop.aborted) return 0;
  const before = problems(), outdated = new AbortController();
  const stop = AbortSignal.any([rounds.stop, outdated.signal]);
  const repair = async (): Promise<void> => {
    // The next run applies the new config, and does the work.
    if (rounds.isOutdated()) return outdated.abort("the config has changed");
    await rounds.repair();
  };
  const workOnAll = async (): Promise<number> => {
    const codes: number[] = [];
    for (const run of due) if (!stop.aborted) codes.push(await rounds.quietly(run, work(stop)));
    return worstExit(codes);
  };
  const code = await whileRepairing(workOnAll(), repair, stop);
  // Incidents start and end with a check of the service.
  if (!stop.aborted && problems() !== before) await repair();
  return code;
}

export async function writeBackupMetrics(
  runs: readonly Composition[],
  settings: ManagerSettings,
): Promise<void> {
  const fileOf = new Map(settings.configs.map(({ path, metrics }) => [path, metrics?.textfile]));
  for (const [textfile, own] of Map.groupBy(runs, ({ configPath }) => fileOf.get(configPath))) {
    if (textfile === undefined) continue;
    const { updateMetrics } = await import("./metrics.ts");
    await updateMetrics(
      textfile,
      new Map(own.map((run) => [run.service.name, run.backupStatus?.()])),
      settings,
    )
      .catch((error) => settings.warn(`the metrics ${textfile} could not be written: ${reasonOf(error)}`));
  }
}
