/**
 * `quorate rebuild` renames a member's data, and copies it again from the other members.
 *
 * @module
 */
import { applyTo } from "./apply.ts";
import { type Cli, EXIT } from "../cli.ts";
import { isNodeOf, selectServices } from "../config.ts";
import { showPlans } from "./plan.ts";
import { oneService, withOutput } from "../flags.ts";
import { type RequestFlags, requestFlags } from "../request_run.ts";
import { command } from "../command.ts";

export default command<RequestFlags, [string, string]>("rebuild", rebuild, {
  flags: requestFlags,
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
  flags: RequestFlags,
  service: string,
  node: string,
): Promise<number> {
  if (!flags.dryRun) return await applyTo(cli, { ...flags, wait: true }, [service], { do: "rebuild", node });
  const read = await selectServices(cli, flags, [service]);
  if (typeof read === "number") return read;
  if (!isNodeOf(cli, flags, read.services, node)) return EXIT.usage;
  return await showPlans(cli, flags, read.services, { do: "rebuild", node });
}
