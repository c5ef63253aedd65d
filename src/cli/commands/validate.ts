/**
 * `quorate validate` checks the config without connecting to a host.
 *
 * @module
 */
import type { Config } from "../../config/config.ts";
import type { Line } from "../../report/lines.ts";
import { type Cli, EXIT, type GlobalFlags, print } from "../cli.ts";
import { readConfigs, withBroken } from "../config.ts";
import { count } from "../../report/format.ts";
import { globalAliases, globalFlags } from "../flags.ts";
import { command } from "../command.ts";

export default command<GlobalFlags, []>("validate", validate, { flags: globalFlags, aliases: globalAliases });

export async function validate(cli: Cli, flags: GlobalFlags): Promise<number> {
  const read = await readConfigs(cli, flags);
  if (read === undefined) return EXIT.config;
  if (!flags.quiet) print(cli, flags, read.configs.flatMap(valid));
  return withBroken(read, EXIT.ok);
}

const valid = (config: Config): readonly Line[] => [
  [
    ["green", `${config.path} is valid: `],
    `${count(config.nodes.length, "node")}, ${count(config.services.length, "service")}`,
  ],
  ...config.services.map((s) => [
    `  ${s.name}: ${s.plugin.name} on ${s.members.map((n) => n.name).join(", ")}` +
    (s.playbook === undefined ? "" : `, by ${s.playbook.path}`),
  ]),
];
