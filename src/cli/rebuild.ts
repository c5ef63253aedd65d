import { applyTo } from "./apply.ts";
import { type Cli, EXIT } from "./cli.ts";
import type { RebuildFlags } from "./commands/rebuild.ts";
import { chosen, isNodeOf, readConfigs } from "./config.ts";
import { showPlans } from "./plan.ts";

/** `quorate rebuild SERVICE NODE`: sets a member's data aside, and lets it join again. */
export default async function rebuild(
  cli: Cli,
  flags: RebuildFlags,
  service: string,
  node: string,
): Promise<number> {
  if (!flags.dryRun) return await applyTo(cli, { ...flags, wait: true }, [service], node);
  const read = await readConfigs(cli, flags);
  if (read === undefined) return EXIT.config;
  const services = chosen(cli, flags, read, [service]);
  if (typeof services === "number") return services;
  if (!isNodeOf(cli, flags, services, node)) return EXIT.usage;
  return await showPlans(cli, { ...flags, detailedExitcode: false }, services, node);
}
