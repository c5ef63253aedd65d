/**
 * `quorate backup` takes a backup now, verifies it, and copies it.
 *
 * @module
 */
import { planBackup } from "../../features/backup/dry_run.ts";
import { snapshotPath } from "../../features/backup/records.ts";
import { scheduleOf } from "../../features/backup/schedule.ts";
import type { Chosen } from "../../config/config.ts";
import { backupWork } from "../../features/backup/job.ts";
import { compose, type Composition } from "../../manager/compose.ts";
import { type Cli, EXIT, stateDir, viaSsh } from "../cli.ts";
import { command } from "../command.ts";
import { selectService } from "../config.ts";
import { theService, toggle } from "../flags.ts";
import { exitCode, printPlans } from "../plan_output.ts";
import { notOffered, type RequestFlags, requestFlags, withManager } from "../request_run.ts";

const request = { do: "backup" } as const;

export default command<RequestFlags, [string]>("backup", backup, {
  flags: { ...requestFlags, dryRun: toggle("Only show the steps and the copies") },
  positional: theService,
});

async function backup(cli: Cli, flags: RequestFlags, name: string): Promise<number> {
  const chosen = await selectService(cli, flags, name);
  if (chosen.service.plugin.backup === undefined) return notOffered(cli, flags, chosen, "backups", "backup");
  if (flags.dryRun) return await showSteps(cli, flags, chosen);
  return await withManager(
    cli,
    flags,
    [chosen],
    (manager, stop, { note }) =>
      manager.pass(async (run: Composition, emit) => {
        const code = await backupWork(stop)(run, emit);
        const { backups } = run;
        const newest = code === EXIT.ok && backups && scheduleOf(backups, Date.now()).newest;
        if (newest) {
          note(
            `${name}: ${newest.verified ? "verified" : "not verified"}: ${
              snapshotPath(backups, newest.name)
            }`,
          );
        }
        return code;
      }, { stop, request }),
  );
}

async function showSteps(cli: Cli, flags: RequestFlags, chosen: Chosen): Promise<number> {
  await using composed = compose([chosen], stateDir(cli, flags), cli, viaSsh(cli, flags));
  const plans = await Promise.all(
    composed.runs(request).flatMap((run) => run.backups ? planBackup(run, run.backups) : []),
  );
  // Force verbose output, because a plan lists its steps only with -v.
  await printPlans(cli, { ...flags, verbose: 1 }, plans, [chosen]);
  return exitCode(plans, false);
}
