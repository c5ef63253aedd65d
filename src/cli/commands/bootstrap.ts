/**
 * `quorate bootstrap` forms an empty cluster although backups of the service exist.
 *
 * @module
 */
import { checkReadOnly } from "../../engine/decision/read_only_check.ts";
import { refusalsOf } from "../../features/status/json_and_exit_code.ts";
import { compose } from "../../manager/compose.ts";
import { confirmationOf } from "../../model/history/existing_backups.ts";
import { showsNoQuorum } from "../../model/facts/observation.ts";
import { refusalBlock } from "../../report/refusal_text.ts";
import { type Cli, EXIT, Exit, type GlobalFlags, say, stateDir, UsageError, viaSsh } from "../cli.ts";
import { command } from "../command.ts";
import { selectServices } from "../config.ts";
import { confirmed } from "../confirm.ts";
import { anyText, output, theService } from "../flags.ts";
import { applyTo } from "./apply.ts";

type BootstrapFlags = GlobalFlags & { readonly output: "text" | "json"; readonly despite?: string };

export default command("bootstrap", bootstrap, {
  flags: {
    output: output(["text", "json"]),
    despite: {
      ...anyText,
      placeholder: "BACKUP",
      brief: "Confirm without a terminal, by the name of the newest backup",
    },
  },
  positional: theService,
});

async function bootstrap(cli: Cli, flags: BootstrapFlags, name: string): Promise<number> {
  const word = await confirmation(cli, flags, name);
  return await applyTo(cli, { ...flags, wait: true }, [name], { do: "bootstrap", despite: word });
}

/** Asks the operator to confirm an empty cluster, and returns the confirmation word. */
async function confirmation(cli: Cli, flags: BootstrapFlags, name: string): Promise<string> {
  const selection = await selectServices(cli, flags, [name], false);
  await using composed = compose(selection.services, stateDir(cli, flags), cli, viaSsh(cli, flags));
  const [run] = composed.runs();
  if (run?.outside.existingBackups === undefined) throw new TypeError(`${name} was not bound`);
  const [{ seen, verdict }, existing] = await Promise.all([
    checkReadOnly(run),
    run.outside.existingBackups(),
  ]);
  if (seen.state === "held" || showsNoQuorum(seen)) {
    throw new Exit(EXIT.refused, `${name} already has a cluster: see \`quorate status\``);
  }
  const word = confirmationOf(existing);
  if (word === "" || word === flags.despite) return word;
  const refusals = refusalsOf(verdict);
  say(cli, flags, refusalBlock(refusals));
  if (refusals.some(({ rule, reason }) => rule === "S1" && reason?.kind !== "backupsExist")) {
    throw new Exit(EXIT.refused);
  }
  if (flags.despite !== undefined || cli.ask === undefined || flags.noInput) {
    throw new UsageError(`to confirm an empty cluster without a terminal, add --despite ${word}`);
  }
  if (confirmed(cli, "start an empty cluster, without the data in the backups", word)) return word;
  say(cli, flags, [["not confirmed, nothing was changed"]]);
  throw new Exit(EXIT.failed);
}
