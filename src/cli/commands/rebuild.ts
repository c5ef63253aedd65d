/**
 * `quorate rebuild` renames a member's data, and copies it again from the other members. If the data belongs to another
 * cluster, it first shows that data, and asks.
 *
 * @module
 */
import { applyTo } from "./apply.ts";
import type { Chosen } from "../../config/config.ts";
import { foreignDataToConfirm } from "../../engine/decision/foreign_data_check.ts";
import { compose } from "../../manager/compose.ts";
import { asApplyWould } from "../../manager/own_cluster.ts";
import { confirmationOf } from "../../model/facts/foreign_data.ts";
import type { Request } from "../../model/runs/request.ts";
import { foreignDataStatement } from "../../report/foreign_data_prompt.ts";
import { blank } from "../../report/lines.ts";
import { type Cli, EXIT, say, stateDir, viaSsh } from "../cli.ts";
import { confirmed } from "../confirm.ts";
import { requireNode, selectServices } from "../config.ts";
import { showPlans } from "./plan.ts";
import { theService, toggle } from "../flags.ts";
import { nodeArgument, type RiskyFlags, riskyFlags } from "../request_run.ts";
import { command } from "../command.ts";

export default command("rebuild", rebuild, {
  flags: { ...riskyFlags, yes: toggle("Confirm the conditions that a refusal of this repair has listed") },
  positional: {
    kind: "tuple",
    parameters: [theService.parameters[0], {
      ...nodeArgument,
      brief: "The node whose member gets a new copy of the data",
    }],
  },
});

async function rebuild(
  cli: Cli,
  flags: RiskyFlags & { readonly yes: boolean },
  service: string,
  node: string,
): Promise<number> {
  const request = { do: "rebuild", node, confirmed: flags.yes } as const;
  const apply = (asked: Request): Promise<number> => applyTo(cli, { ...flags, wait: true }, [service], asked);
  if (!flags.dryRun && (cli.ask === undefined || flags.noInput)) return await apply(request);

  const read = await selectServices(cli, flags, [service], flags.dryRun);
  read.services.forEach((one) => requireNode(one, node));
  const givenUp = await showForeignData(cli, flags, read.services, node);
  const asked = { ...request, ...givenUp !== undefined && { givenUp } };
  if (flags.dryRun) return await showPlans(cli, flags, read.services, asked);
  if (givenUp === undefined || confirmed(cli, `set that data aside, and rebuild ${node}`, node)) {
    return await apply(asked);
  }
  say(cli, flags, [["Nothing was changed."]]);
  return EXIT.failed;
}

/** Shows the data of another cluster that the rules would let go, and returns what a confirmation of it covers. */
async function showForeignData(
  cli: Cli,
  flags: RiskyFlags,
  services: readonly Chosen[],
  node: string,
): Promise<string | undefined> {
  await using composed = compose(services, stateDir(cli, flags), cli, viaSsh(cli, flags), {});
  const [run] = await Promise.all(composed.runs().map(asApplyWould));
  const found = run && await foreignDataToConfirm(run, node);
  if (run === undefined || found === undefined) return undefined;
  say(cli, flags, [...foreignDataStatement(found, run.target.nodes), blank]);
  return confirmationOf(found);
}
