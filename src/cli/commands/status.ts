/**
 * `quorate status` shows the members and the health of each service.
 *
 * @module
 */
import { lookAt } from "../../engine/examine.ts";
import type { ServiceRun } from "../../engine/outside.ts";
import { StateError } from "../../state/store.ts";
import { fleetText, type Glance } from "../../report/fleet.ts";
import { type Looked, statusDocument } from "../../report/status.ts";
import { type Cli, EXIT, isVerbose, printDocument, say, stateDir, viaSsh } from "../cli.ts";
import { compose } from "../../run/compose.ts";
import { selectServices, withBroken } from "../config.ts";
import { type DocumentFlags, documentFlags, services, withOutput } from "../flags.ts";
import { command } from "../command.ts";

export default command<DocumentFlags, string[]>("status", status, {
  flags: documentFlags,
  aliases: withOutput,
  positional: services,
});

export async function status(cli: Cli, flags: DocumentFlags, ...names: string[]): Promise<number> {
  const read = await selectServices(cli, flags, names, false);
  if (typeof read === "number") return read;
  await using composed = compose(read.services, stateDir(cli, flags), cli, viaSsh(cli, flags));
  const glances = await Promise.all(composed.runs().map(glanceAt));
  const looked = glances.filter((one): one is Looked => "verdict" in one);
  const failed = glances.flatMap((one) => "failed" in one ? [one] : []);
  await printDocument(cli, flags, statusDocument(looked), () => fleetText(glances, isVerbose(flags)));
  if (flags.output !== "text") {
    say(cli, flags, failed.map((one) => [["red", "quorate: "], `${one.service}: ${one.failed}`]));
  }
  return withBroken(read, failed.length > 0 ? EXIT.failed : EXIT.ok);
}

/** A memory that cannot be read is told for its service, and hides no other. */
async function glanceAt(run: ServiceRun): Promise<Glance> {
  try {
    return { plugin: run.service.plugin, target: run.target, ...await lookAt(run) };
  } catch (error) {
    if (!(error instanceof StateError)) throw error;
    return { service: run.service.name, failed: error.message };
  }
}
