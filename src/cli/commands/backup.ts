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
import { notOffered, type RequestFlags, requestFlags, withManager } from "../request_run.ts";

export default command<RequestFlags, [string]>("backup", backup, {
  flags: requestFlags,
  aliases: withOutput,
  positional: theService,
});

async function backup(cli: Cli, flags: RequestFlags, name: string): Promise<number> {
  const read = await selectServices(cli, flags, [name], false);
  if (typeof read === "number") return read;
  const [one] = read.services;
  if (one === undefined) return EXIT.usage;
  if (one.service.plugin.backup === undefined) return notOffered(cli, flags, one, "backups");
  return await withManager(cli, flags, [one], (manager, stop, { note }) =>
    manager.pass(async (run, emit) => {
      const code = await backupWork(true, stop)(run, emit);
      const newest = code === EXIT.ok && run.backups && scheduleOf(run.backups, Date.now()).newest;
      if (newest && run.backups) {
        note(
          `${name}: ${newest.verified ? "verified" : "not verified"}: ${
            snapshotPath(run.backups, newest.name)
          }`,
        );
      }
      return code;
    }, { stop, request: { do: "backup" } }));
}
