/**
 * `quorate failback` replaces the spares that are in use with the configured members again.
 *
 * @module
 */
import type { Cli } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { theService } from "../flags.ts";
import { type RiskyFlags, riskyFlags } from "../request_run.ts";
import { applyTo } from "./apply.ts";
import { showPlans } from "./plan.ts";

export default command("failback", failback, { flags: riskyFlags, positional: theService });

async function failback(cli: Cli, flags: RiskyFlags, service: string): Promise<number> {
  if (!flags.dryRun) return await applyTo(cli, { ...flags, wait: true }, [service], { do: "failback" });
  const read = await selectServices(cli, flags, [service]);
  return await showPlans(cli, flags, read.services, { do: "failback" });
}
