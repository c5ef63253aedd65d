/**
 * `quorate defrag` defragments all members now, one at a time.
 *
 * @module
 */
import { type Cli, EXIT } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { theService, withOutput } from "../flags.ts";
import { notOffered, performOrShow, type RequestFlags, requestFlags } from "../request_run.ts";

export default command<RequestFlags, [string]>("defrag", defrag, {
  flags: requestFlags,
  aliases: withOutput,
  positional: theService,
});

async function defrag(cli: Cli, flags: RequestFlags, name: string): Promise<number> {
  const read = await selectServices(cli, flags, [name], false);
  if (typeof read === "number") return read;
  const [found] = read.services;
  if (found === undefined) return EXIT.usage;
  if (found.service.plugin.defragments !== true) return notOffered(cli, flags, found, "defragmentation");
  return await performOrShow(cli, flags, found, { do: "defrag", sinceMs: Date.now() });
}
