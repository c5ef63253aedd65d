/**
 * `quorate restart` restarts the members of a service in turn, the leader last.
 *
 * @module
 */
import type { Cli } from "../cli.ts";
import { command } from "../command.ts";
import { selectService } from "../config.ts";
import { performOrShow, type RiskyFlags, riskyFlags } from "../request_run.ts";
import { theService } from "../flags.ts";

export default command("restart", restart, { flags: riskyFlags, positional: theService });

async function restart(cli: Cli, flags: RiskyFlags, service: string): Promise<number> {
  const chosen = await selectService(cli, flags, service);
  return await performOrShow(cli, flags, chosen, { do: "restart", sinceMs: Date.now() });
}
