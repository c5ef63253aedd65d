/**
 * `quorate restart` restarts the members of a service in turn, the leader last.
 *
 * @module
 */
import type { Cli } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { atDesk, type DeskFlags, deskFlags } from "../maintenance_run.ts";
import { theService, withOutput } from "../flags.ts";

export default command<DeskFlags, [string]>("restart", restart, {
  flags: deskFlags,
  aliases: withOutput,
  positional: theService,
});

async function restart(cli: Cli, flags: DeskFlags, service: string): Promise<number> {
  const read = await selectServices(cli, flags, [service], false);
  if (typeof read === "number") return read;
  const operation = { do: "restart", sinceMs: Date.now() } as const;
  return await atDesk(cli, flags, read.services, (desk) => desk.perform(service, operation));
}
