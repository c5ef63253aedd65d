/**
 * `quorate inventory` prints the members of a service as an Ansible inventory.
 *
 * @module
 */
import { inventoryOf } from "../../classify/membership/inventory.ts";
import { substituted, substitutionsIn } from "../../classify/spares/substitution.ts";
import { viewOf } from "../../engine/view/view.ts";
import { compose } from "../../manager/compose.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import { defaultInventory } from "../../model/network/inventory.ts";
import { memberOn } from "../../model/facts/observation.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, stateDir, viaSsh } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { theService } from "../flags.ts";

export default command("inventory", inventory, { flags: {}, positional: theService });

async function inventory(cli: Cli, flags: GlobalFlags, name: string): Promise<number> {
  const read = await selectServices(cli, flags, [name], false);
  await using composed = compose(read.services, stateDir(cli, flags), cli, viaSsh(cli, flags));
  const [run] = composed.runs();
  if (run === undefined) throw new TypeError(`${name} was not bound`);
  const seen = await viewOf(run).observe();
  if (seen.state !== "held" || seen.conflicts.length > 0) {
    throw new Exit(
      seen.state === "lost" ? exitCodeOf.quorumLost : EXIT.refused,
      `${name}: no quorum confirms its member list; see \`quorate status ${name}\``,
    );
  }
  const format = read.services[0]?.service.inventory ?? defaultInventory(name);
  const text = inventoryOf({ ...run, format }, seen.members);
  if (typeof text !== "string") throw new Exit(EXIT.refused, `${name}: ${text.flaw}`);
  const absent = substituted(run.target.desired, substitutionsIn(run.target, seen))
    .filter((node) => (memberOn(seen, node.name)?.role ?? "learner") === "learner");
  for (const node of absent) {
    cli.err.write(
      `warning: ${node.name} has not joined yet. Run \`quorate apply ${name}\` before the installer\n`,
    );
  }
  cli.out.write(text);
  return EXIT.ok;
}
