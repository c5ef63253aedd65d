/**
 * The common part of `backup` and `defrag`: one pass over one service, which is reported and recorded like any other.
 *
 * @module
 */
import type { Chosen } from "../config/config.ts";
import { compose } from "../run/compose.ts";
import { Manager, type Work } from "../run/manager.ts";
import { type Cli, EXIT, type GlobalFlags, say, stateDir, viaSsh } from "./cli.ts";
import { globalFlags, output, toggle } from "./flags.ts";
import { reporter } from "./reporter.ts";
import { stopSignals } from "./signals.ts";
import { VERSION } from "./version.ts";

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

/** Returns the exit code. The operator sees the result, so no alert is sent. */
export async function onDemand(
  cli: Cli,
  flags: OnDemandFlags,
  one: Chosen,
  work: (stop: AbortSignal, say: (text: string) => void) => Work,
): Promise<number> {
  const dir = stateDir(cli, flags);
  await using composed = compose([one], dir, cli, viaSsh(cli, flags));
  const report = reporter(cli, flags);
  const stop = stopSignals(cli.signals, (text) => report.say([[["yellow", `quorate: ${text}`]]]));
  const { onEvent, warn } = report;
  try {
    const manager = new Manager(composed, { dir, version: VERSION, configs: [], torn: false, onEvent, warn });
    const note = (text: string): void =>
      flags.quiet ? undefined : report.say([[`${one.service.name}: ${text}`]]);
    return await manager.pass(work(stop.signal, note), { stop: stop.signal });
  } finally {
    report.close();
    stop.close();
  }
}
