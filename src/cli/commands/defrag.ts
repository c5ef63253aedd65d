/**
 * `quorate defrag` defragments all members now, one at a time.
 *
 * @module
 */
import { type Cli, EXIT } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { theService, toggle, withOutput } from "../flags.ts";
import { notOffered, type RequestFlags, requestFlags, withRequester } from "../request_run.ts";
import { showPlans } from "./plan.ts";

type OnDemandFlags = RequestFlags & { readonly dryRun: boolean };

export default command<OnDemandFlags, [string]>("defrag", defrag, {
  flags: { ...requestFlags, dryRun: toggle("Only show the steps") },
  aliases: withOutput,
  positional: theService,
});

async function defrag(cli: Cli, flags: OnDemandFlags, name: string): Promise<number> {
  const read = await selectServices(cli, flags, [name], false);
  if (typeof read === "number") return read;
  const [found] = read.services;
  if (found === undefined) return EXIT.usage;
  if (found.service.plugin.defragments !== true) return notOffered(cli, flags, found, "defragmentation");
  const request = { do: "defrag", sinceMs: Date.now() } as const;
  if (flags.dryRun) return await showPlans(cli, { ...flags, detailedExitcode: false }, [found], request);
  return await withRequester(cli, flags, [found], (requester) => requester.perform(name, request));
}
