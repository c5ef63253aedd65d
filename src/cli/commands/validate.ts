/**
 * `quorate validate` checks the config without connecting to a host.
 *
 * @module
 */
import type { Config } from "../../config/config.ts";
import { missingFiles } from "../../config/local_files.ts";
import type { ConfigFinding } from "../../config/source_positions.ts";
import { cutOffRefusalOf } from "../../manager/accepted_config.ts";
import { configSummary } from "../../report/config_summary.ts";
import { mistakesIn, unreadableCas } from "../../manager/config_review.ts";
import { type Cli, EXIT, type GlobalFlags, print } from "../cli.ts";
import { readConfigs, withBroken } from "../config.ts";
import { command } from "../command.ts";
import { toggle } from "../flags.ts";
import { configFormat } from "../../manager/registry.ts";

export default command<GlobalFlags & { readonly effective: boolean }, []>("validate", validate, {
  flags: { effective: toggle("Print the config as YAML, with its defaults and without its secrets") },
});

export async function validate(
  cli: Cli,
  flags: GlobalFlags & { readonly effective?: boolean },
): Promise<number> {
  const read = await readConfigs(cli, flags, !flags.quiet, async (config) => [
    ...truncation(config),
    ...await mistakesIn(config),
    ...unreadableCas(config, cli.cwd),
    ...await missingFiles(config, cli.cwd, cli.env.HOME),
  ]);
  if (read === undefined) return EXIT.config;
  if (flags.effective) {
    const { effectiveText } = await import("../../config/effective.ts");
    cli.out.write(read.configs.map((config) => effectiveText(config, configFormat)).join("---\n"));
  } else if (!flags.quiet) print(cli, flags, read.configs.flatMap(configSummary));
  return withBroken(read, EXIT.ok);
}

/** Only a warning, because the file may have been shortened on purpose, and runs still repair with it. */
function truncation(config: Config): readonly ConfigFinding[] {
  const refusal = cutOffRefusalOf(config);
  if (refusal === undefined) return [];
  const said = { message: refusal.evidence, hint: refusal.unblock };
  return [{ severity: "warning", place: ["services"], on: "key", said }];
}
