/**
 * The common part of `backup` and `defrag`: one pass over one service, which is reported and recorded like any other.
 *
 * @module
 */
import type { Chosen } from "../config/config.ts";
import type { Work } from "../manager/manager.ts";
import { type Cli, EXIT, type GlobalFlags, say } from "./cli.ts";
import { globalFlags, output, toggle } from "./flags.ts";
import { withManager } from "./maintenance_run.ts";

export type OnDemandFlags = GlobalFlags & { readonly output: "text" | "json"; readonly dryRun: boolean };

export const onDemandFlags = {
  output: output(["text", "json"]),
  dryRun: toggle("Only show the steps"),
  ...globalFlags,
} as const;

/** Reports that the plugin of the service does not offer this. */
export function notOffered(cli: Cli, flags: GlobalFlags, { service }: Chosen, what: string): number {
  say(cli, flags, [[
    ["red", "quorate: "],
    `${service.name}: the plugin ${service.plugin.name} has no ${what}`,
  ]]);
  return EXIT.usage;
}

/** Returns the exit code. */
export async function onDemand(
  cli: Cli,
  flags: OnDemandFlags,
  one: Chosen,
  work: (stop: AbortSignal, say: (text: string) => void) => Work,
): Promise<number> {
  return await withManager(
    cli,
    flags,
    [one],
    (manager, stop, { note }) =>
      manager.pass(work(stop, (text) => note(`${one.service.name}: ${text}`)), { stop }),
  );
}
