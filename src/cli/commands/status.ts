/**
 * `quorate status` shows the members and the health of each service.
 *
 * @module
 */
import { worstExit } from "../../model/problems/exit_codes.ts";
import { fleetText } from "../../features/status/many_services.ts";
import { blank } from "../../report/lines.ts";
import { checkCode, type CheckedService, statusDocument } from "../../features/status/json_and_exit_code.ts";
import { labelled } from "../../features/status/text.ts";
import { schedulerFacts } from "../../features/status/protections.ts";
import { localMachine } from "../../features/schedule/protection.ts";
import { here } from "../../manager/local_exec.ts";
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
import { readFiles, selectCheckable, withBroken } from "../config.ts";
import { firstAnswers, provisionalScreen } from "../first_answers.ts";
import { output, services, toggle } from "../flags.ts";
import { screenOptions } from "../screen_options.ts";
import { STATUS_TABLES, statusOf } from "../status_results.ts";
import { examine } from "../../manager/examination/examine.ts";
import { asApplyWould } from "../../manager/own_cluster.ts";
import { VERSION } from "../version.ts";

type StatusFlags = GlobalFlags & {
  readonly output: "text" | "json" | "yaml" | "html";
  readonly check: boolean;
};

export default command("status", status, {
  flags: {
    output: output(["text", "json", "yaml", "html"]),
    check: toggle(
      "Exit with 3 if an operator is needed, 4 if clients are affected, 5 if changes are pending",
    ),
  },
  positional: services,
});

async function status(cli: Cli, flags: StatusFlags, ...names: string[]): Promise<number> {
  const read = selectCheckable(await readFiles(cli, flags, false), names);
  const dir = stateDir(cli, flags);
  await using composed = compose(read.services, dir, cli, viaSsh(cli, flags), {
    onSlowHosts: firstAnswers(cli, flags),
    onElectionWait: provisionalScreen(cli, flags),
  });
  const machine = localMachine(here);
  const runs = await Promise.all(composed.runs().map(asApplyWould));
  const shows = flags.output === "html" ? [...STATUS_TABLES, "hosts"] as const : STATUS_TABLES;
  // Only the short screen reuses passed readiness tests, because it does not say that they have passed.
  const isShort = flags.output === "text" && !flags.check && !isVerbose(flags);
  const reusesTestsOf = isShort ? VERSION : undefined;
  const all = await Promise.all(
    runs.map((run) => statusOf(run, examine(run, { depth: "report", shows, dir, machine, reusesTestsOf }))),
  );
  const results = all.map(({ result }) => result);
  const checked = results.filter((one): one is CheckedService => "assessment" in one);
  const failed = results.flatMap((one) => "failed" in one ? [one] : []);
  if (flags.output === "text") {
    print(cli, flags, [
      ...fleetText(results, screenOptions(flags, cli.out)),
      ...schedulerFacts(checked, isVerbose(flags)).flatMap((one) => [blank, labelled(one)]),
    ]);
  } else if (flags.output === "html") {
    const audits = (await import("../auditor.ts")).pageAudits(all, dir, false);
    const { renderStatusPage } = await import("../status_page.ts");
    cli.out.write(await renderStatusPage(results, dir, runs, { audits }));
  } else {
    await printDocument(cli, flags, statusDocument(checked), () => []);
    say(cli, flags, failed.map((one) => errorLine(`${one.service}: ${one.failed}`)));
  }
  const codes = [...failed.map(() => EXIT.failed), ...(flags.check ? checked.map(checkCode) : [])];
  return withBroken(read, worstExit(codes));
}
