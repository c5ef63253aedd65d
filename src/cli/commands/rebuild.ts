/**
 * `quorate rebuild` renames a member's data, and copies it again from the other members.
 *
 * @module
 */
import { applyTo } from "./apply.ts";
import { type Cli, EXIT, type GlobalFlags } from "../cli.ts";
import { isNodeOf, selectServices } from "../config.ts";
import { showPlans } from "./plan.ts";
import { globalFlags, oneService, output, toggle, withOutput } from "../flags.ts";
import { command } from "../command.ts";

type RebuildFlags = GlobalFlags & { readonly output: "text" | "json"; readonly dryRun: boolean };

export default command<RebuildFlags, [string, string]>("rebuild", rebuild, {
  flags: {
    output: output(["text", "json"]),
    dryRun: toggle("Only show the steps"),
    ...globalFlags,
  },
  aliases: withOutput,
  positional: {
    kind: "tuple",
    parameters: [{ ...oneService, optional: false, brief: "A service of the config" }, {
      parse: String,
      placeholder: "NODE",
      brief: "The node whose member gets a new copy of the data",
      async proposeCompletions(this: Cli) {
        return (await this.names()).nodes;
      },
    }],
  },
});

export async function rebuild(
  cli: Cli,
  flags: RebuildFlags,
  service: string,
  node: string,
): Promise<number> {
  if (!flags.dryRun) return await applyTo(cli, { ...flags, wait: true }, [service], { do: "rebuild", node });
  const read = await selectServices(cli, flags, [service]);
  if (typeof read === "number") return read;
  if (!isNodeOf(cli, flags, read.services, node)) return EXIT.usage;
  return await showPlans(cli, { ...flags, detailedExitcode: false }, read.services, { do: "rebuild", node });
}
