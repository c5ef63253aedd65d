/**
 * `quorate status` shows the members and the health of each service.
 *
 * @module
 */
import { resolve } from "node:path";
import { worstExit } from "../../model/exit_codes.ts";
import { fleetText } from "../../report/status_many_services.ts";
import { blank, type Span } from "../../report/lines.ts";
import { checkCode, type Looked, statusDocument } from "../../report/status_json.ts";
import { labelled } from "../../report/status_text.ts";
import { compose } from "../../manager/compose.ts";
import {
  type Cli,
  errorLine,
  EXIT,
  type GlobalFlags,
  isVerbose,
  print,
  printDocument,
  say,
  stateDir,
  viaSsh,
} from "../cli.ts";
import { command } from "../command.ts";
import { selectServices, withBroken } from "../config.ts";
import { output, services, toggle } from "../flags.ts";
import { glanceAt, renderStatusPage } from "../status_facts.ts";
import { timerState } from "../installed_timer.ts";

type StatusFlags = GlobalFlags & {
  readonly output: "text" | "json" | "yaml" | "html";
  readonly check: boolean;
};

export default command("status", status, {
  flags: {
    output: output(["text", "json", "yaml", "html"]),
    check: toggle("Exit with 3 if an operator is needed, 4 if the quorum is lost, 5 if changes are pending"),
  },
  positional: services,
});

async function status(cli: Cli, flags: StatusFlags, ...names: string[]): Promise<number> {
  const read = await selectServices(cli, flags, names, false);
  const dir = stateDir(cli, flags);
  await using composed = compose(read.services, dir, cli, viaSsh(cli, flags));
  const glances = await Promise.all(composed.runs().map((run) => glanceAt(run, dir, "current")));
  const looked = glances.filter((one): one is Looked => "verdict" in one);
  const failed = glances.flatMap((one) => "failed" in one ? [one] : []);
  const timer = async (): Promise<readonly [string, Span]> => {
    const { text, stopped } = await timerState(resolve(cli.cwd, read.path));
    return ["timer", stopped ? ["red", text] : text];
  };
  if (flags.output === "text") {
    print(cli, flags, [...fleetText(glances, isVerbose(flags)), blank, labelled(await timer())]);
  } else if (flags.output === "html") {
    cli.out.write(await renderStatusPage(glances, dir, { facts: [await timer()] }));
  } else {
    await printDocument(cli, flags, statusDocument(looked), () => []);
    say(cli, flags, failed.map((one) => errorLine(`${one.service}: ${one.failed}`)));
  }
  const codes = [...failed.map(() => EXIT.failed), ...(flags.check ? looked.map(checkCode) : [])];
  return withBroken(read, worstExit(codes));
}
