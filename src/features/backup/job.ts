/**
 * Runs the backups that are due after a pass, and writes their metrics.
 *
 * @module
 */
import { isUnconfirmedCopy } from "../../model/policy/unconfirmed_copy.ts";
import { BACKUP } from "../../playbook/standard/backup.ts";
import { reasonOf } from "../../state/state_error.ts";
import type { EndedPass, Job, Work } from "../job.ts";
import { mayBeTemporary, notingAdoption } from "./default_backups.ts";
import type { BackupRun } from "./records.ts";
import { scheduleOf } from "./schedule.ts";

export const backupJob: Job = {
  plannedAs: BACKUP,
  problems: (run) => run.backupStatus?.().problems,
  afterRun: notingAdoption,
  async afterPass(pass) {
    const code = await dueBackups(pass);
    await writeBackupMetrics(pass);
    return code;
  },
};

/** The work of one backup run. Without the request `backup`, it does only what is due. */
export const backupWork = (stop: AbortSignal): Work => async (run: BackupRun, emit) => {
  const { backups, outside: { clock } } = run;
  if (backups === undefined) {
    throw new TypeError(`Cannot back up ${run.service.name}: its plugin has no backups`);
  }
  const [{ runBackups }, { takeBackup }] = await Promise.all([
    import("./run.ts"),
    import("./take.ts"),
  ]);
  // A run that only copies does not check the nodes, so start from the stored state. If that is unreadable, assume a
  // rollback.
  let isRolledBack = await run.outside.store.readMemory()
    .then(({ committed }) => committed?.rollback !== undefined, () => true);
  return await runBackups({
    backups: { ...backups, keepsAll: () => isRolledBack },
    clock,
    request: run.request,
    stop,
    emit,
    take: (hooks) =>
      takeBackup(run, backups, emit, stop, hooks, (seen) => isRolledBack = seen.rollback !== undefined),
  });
};

/** Runs the due backups, and returns their worst exit code. They run one at a time, which limits the memory use. */
async function dueBackups(pass: EndedPass): Promise<number> {
  const { runs, serving, clock } = pass;
  const due = runs.filter(({ service, target, backups }: BackupRun) => {
    if (!serving.has(service.name) || backups?.policy.everyMs === undefined) return false;
    // A run with `--plan` may be on any machine, and makes only the reviewed changes.
    if (backups.isDefault && (target.policy.planId !== undefined || mayBeTemporary(backups))) return false;
    const { isDue, dueCopies } = scheduleOf(backups, clock.wall());
    return isDue || dueCopies.length > 0;
  });
  const problems = (): string =>
    JSON.stringify(due.map((run) => run.backupStatus?.().problems.map((r) => r.reason)));
  return await pass.besideRepairs(due, backupWork, problems);
}

async function writeBackupMetrics(pass: EndedPass): Promise<void> {
  const fileOf = new Map(pass.configs.map(({ path, metrics }) => [path, metrics?.textfile]));
  const originals = pass.runs.filter(({ target }) => !isUnconfirmedCopy(target));
  for (const [textfile, runs] of Map.groupBy(originals, ({ configPath }) => fileOf.get(configPath))) {
    if (textfile === undefined) continue;
    const { updateMetrics } = await import("./metrics.ts");
    await updateMetrics(
      textfile,
      new Map(runs.map((run) => [run.service.name, run.backupStatus?.()])),
      pass,
    )
      .catch((error) => pass.warn(`the metrics ${textfile} could not be written: ${reasonOf(error)}`));
  }
}
