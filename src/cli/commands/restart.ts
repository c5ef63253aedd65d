/**
 * `quorate restart` restarts the members of a service in turn, the leader last.
 *
 * @module
 */
import type { Cli } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { type RequestFlags, requestFlags, withRequester } from "../request_run.ts";
import { theService, withOutput } from "../flags.ts";

export default command<RequestFlags, [string]>("restart", restart, {
  flags: requestFlags,
  aliases: withOutput,
  positional: theService,
});

async function restart(cli: Cli, flags: RequestFlags, service: string): Promise<number> {
  const read = await selectServices(cli, flags, [service], false);
  if (typeof read === "number") return read;
  const request = { do: "restart", sinceMs: Date.now() } as const;
  return await withRequester(cli, flags, read.services, (requester) => requester.perform(service, request));
}
