/**
 * `quorate failback` replaces the spares that stand in for members by the configured members.
 *
 * @module
 */
import type { Cli, GlobalFlags } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { globalFlags, output, theService, toggle, withOutput } from "../flags.ts";
import { applyTo } from "./apply.ts";
import { showPlans } from "./plan.ts";

type FailbackFlags = GlobalFlags & { readonly output: "text" | "json"; readonly dryRun: boolean };

export default command<FailbackFlags, [string]>("failback", failback, {
  flags: { output: output(["text", "json"]), dryRun: toggle("Only show the changes"), ...globalFlags },
  aliases: withOutput,
  positional: theService,
});

async function failback(cli: Cli, flags: FailbackFlags, service: string): Promise<number> {
  if (!flags.dryRun) return await applyTo(cli, { ...flags, wait: true }, [service], { do: "failback" });
  const read = await selectServices(cli, flags, [service]);
  if (typeof read === "number") return read;
  return await showPlans(cli, { ...flags, detailedExitcode: false }, read.services, { do: "failback" });
}
