/**
 * `quorate defrag` defragments all members now, one at a time.
 *
 * @module
 */
import type { Cli } from "../cli.ts";
import { command } from "../command.ts";
import { selectService } from "../config.ts";
import { theService } from "../flags.ts";
import { notOffered, performOrShow, type RiskyFlags, riskyFlags } from "../request_run.ts";

export default command("defrag", defrag, { flags: riskyFlags, positional: theService });

async function defrag(cli: Cli, flags: RiskyFlags, name: string): Promise<number> {
  const found = await selectService(cli, flags, name);
  if (found.service.plugin.defragments !== true) {
    return notOffered(cli, flags, found, "defragmentation", "defrag");
  }
  return await performOrShow(cli, flags, found, { do: "defrag", sinceMs: Date.now() });
}
