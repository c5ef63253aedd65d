/**
 * `quorate restart` restarts the members of a service in turn, the leader last.
 *
 * @module
 */
import { type Cli, EXIT } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { performOrShow, type RequestFlags, requestFlags } from "../request_run.ts";
import { theService, withOutput } from "../flags.ts";

export default command<RequestFlags, [string]>("restart", restart, {
  flags: requestFlags,
  aliases: withOutput,
  positional: theService,
});

async function restart(cli: Cli, flags: RequestFlags, service: string): Promise<number> {
  const read = await selectServices(cli, flags, [service], false);
  if (typeof read === "number") return read;
  const [one] = read.services;
  return one === undefined
    ? EXIT.usage
    : await performOrShow(cli, flags, one, { do: "restart", sinceMs: Date.now() });
}
