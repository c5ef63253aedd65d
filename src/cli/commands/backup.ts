/**
 * `quorate backup` takes a backup now, verifies it, and copies it.
 *
 * @module
 */
import { backupWork } from "../../manager/backups.ts";
import { snapshotPath } from "../../backup/records.ts";
import { scheduleOf } from "../../backup/schedule.ts";
import { type Cli, EXIT } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { theService, withOutput } from "../flags.ts";
import { notOffered, onDemand, type OnDemandFlags, onDemandFlags } from "../backup_defrag_run.ts";

type BackupFlags = Omit<OnDemandFlags, "dryRun">;
const { dryRun: _, ...flags } = onDemandFlags;

export default command<BackupFlags, [string]>("backup", backup, {
  flags,
  aliases: withOutput,
  positional: theService,
});

async function backup(cli: Cli, flags: BackupFlags, name: string): Promise<number> {
  const read = await selectServices(cli, flags, [name], false);
  if (typeof read === "number") return read;
  const [one] = read.services;
  if (one === undefined) return EXIT.usage;
  if (one.service.plugin.backup === undefined) return notOffered(cli, flags, one, "backups");
  return await onDemand(cli, { ...flags, dryRun: false }, one, (stop, say) => async (run, emit) => {
    const code = await backupWork(true, stop)(run, emit);
    const newest = code === EXIT.ok && run.backups && scheduleOf(run.backups, Date.now()).newest;
    if (newest && run.backups) {
      say(`${newest.verified ? "verified" : "not verified"}: ${snapshotPath(run.backups, newest.name)}`);
    }
    return code;
  });
}
