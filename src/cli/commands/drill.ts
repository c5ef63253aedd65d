/**
 * `quorate drill` tests the copies, the spares, the CA and the alerts of a running cluster, and writes a report.
 *
 * @module
 */
import { dirname, resolve } from "node:path";
import { alertTest } from "../../features/drill/alerts.ts";
import { testLive } from "../../features/drill/live.ts";
import { compose } from "../../manager/compose.ts";
import { concludeDrill, drillWork } from "../../features/drill/run.ts";
import { requesterOf } from "../../manager/requests.ts";
import type { Drill } from "../../model/policy/drill.ts";
import type { Event } from "../../model/runs/event.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import { type DrillReport, drillReport, drillText } from "../../features/drill/report.ts";
import { jsonText } from "../../report/json.ts";
import { ink } from "../../report/lines.ts";
import { reasonOf } from "../../state/state_error.ts";
import { type Cli, EXIT, Exit, printDocument, stateDir, UsageError, viaSsh } from "../cli.ts";
import { receiversOf } from "../../config/receivers.ts";
import { command } from "../command.ts";
import { type Selection, selectServices, withBroken } from "../config.ts";
import { anyText, output, services, toggle } from "../flags.ts";
import type { RunFlags } from "../reporter.ts";
import { managerOf, openSession } from "../session.ts";
import { VERSION } from "../version.ts";
import { launcher } from "./alert.ts";

type DrillFlags = RunFlags & { readonly identity?: string; readonly report?: string; readonly live: boolean };

export default command("drill", drill, {
  flags: {
    output: output(["text", "json"]),
    identity: {
      ...anyText,
      placeholder: "FILE",
      brief: "The private age key for encrypted backup copies [default: policy.drill.identity]",
    },
    report: {
      ...anyText,
      placeholder: "FILE",
      brief: "Also write the report to this file; as JSON if it ends in .json",
    },
    live: toggle("Also transfer leadership and rebuild one follower, if all members are healthy"),
  },
  positional: services,
});

const CODES: Readonly<Record<DrillReport["result"], number>> = {
  passed: EXIT.ok,
  failed: EXIT.failed,
  refused: EXIT.refused,
  unproven: exitCodeOf.unfinished,
};

async function drill(cli: Cli, flags: DrillFlags, ...names: string[]): Promise<number> {
  if (flags.live && names.length === 0) {
    throw new UsageError("--live rebuilds a member, so name the service: `quorate drill SERVICE --live`");
  }
  const [identity, file] = [flags.identity, flags.report].map((path) =>
    path === undefined ? path : resolve(cli.cwd, path)
  );
  const isFolder = (path: string) => Deno.stat(path).then(({ isDirectory }) => isDirectory, () => undefined);
  // The message does not repeat the value, because the operator may have pasted the key itself.
  if (identity !== undefined && await isFolder(identity) !== false) {
    throw new UsageError("--identity must name a file with a private age key, and there is no such file");
  }
  if (file !== undefined && (await isFolder(file) || !await isFolder(dirname(file)))) {
    throw new UsageError(`--report must name a file in an existing folder, and ${file} is none`);
  }
  const selection = await selectServices(cli, flags, names, false);
  const { drills, code } = await runDrills(cli, flags, selection, identity);
  if (drills.length < selection.services.length) {
    throw new Exit(code || exitCodeOf.unfinished, "the drill did not run to its end, so there is no report");
  }
  const report = drillReport(drills, VERSION, Deno.hostname());
  if (!flags.quiet || flags.output === "json" || report.result !== "passed") {
    await printDocument(cli, flags, report, () => drillText(report));
  }
  if (file !== undefined) {
    await Deno.writeTextFile(file, file.endsWith(".json") ? jsonText(report) : ink(drillText(report), false))
      .catch((error) => {
        throw new Exit(EXIT.failed, `the report cannot be written to ${file}: ${reasonOf(error)}`);
      });
  }
  return withBroken(selection, code || CODES[report.result]);
}

/** Runs the drills, and returns them with the exit code. Progress goes to stderr, even with `-o json`. */
async function runDrills(
  cli: Cli,
  flags: DrillFlags,
  selection: Selection,
  identity: string | undefined,
): Promise<{ readonly drills: readonly Drill[]; readonly code: number }> {
  const dir = stateDir(cli, flags);
  const { services } = selection;
  const timeouts = services.flatMap(({ config: { alerts } }) =>
    receiversOf(alerts).flatMap(({ command, timeoutMs }) => command ? timeoutMs : [])
  );
  const launch = timeouts.length === 0
    ? undefined
    : await launcher(cli, flags, selection.path, Math.max(...timeouts));
  await using composed = compose(services, dir, cli, viaSsh(cli, flags));
  using session = openSession(cli, { ...flags, output: "text" });
  const { warn, onEvent } = session.report;
  const stop = session.stop.signal;
  const events: Event[] = [];
  const manager = managerOf(composed, dir, {
    warn,
    onEvent(event) {
      events.push(event);
      onEvent(event);
    },
  });
  const requester = requesterOf(manager, stop, { warn, note: (text) => session.report.say([[text]]) });
  const job = { services, identity, stop, testAlerts: alertTest(services, dir, launch) };
  const drills: Drill[] = [];
  let code = 0;
  for (const { service: { name } } of services) {
    const pass = { stop, only: new Set([name]) };
    const passCode = await manager.pass(
      drillWork(manager.settings, { ...job, onDrill: (result) => drills.push(result) }),
      pass,
    );
    code ||= passCode;
    const basicDrill = drills.at(-1);
    if (!flags.live || basicDrill?.service !== name) continue;
    const liveChecks = await testLive({
      stop,
      fresh() {
        const run = composed.runs().find(({ service }) => service.name === name);
        if (run === undefined) throw new TypeError(`Cannot drill ${name}: it was not composed`);
        return run;
      },
      async perform(request) {
        const from = events.length;
        await requester.perform(name, request);
        return events.slice(from);
      },
    }, basicDrill.checks);
    const fullDrill = {
      ...basicDrill,
      endedAt: new Date().toISOString(),
      checks: [...basicDrill.checks, ...liveChecks],
    };
    drills.splice(-1, 1, fullDrill);
    // Record the result even after a signal, because the drill may have changed something.
    const storeCode = await manager.pass(
      ({ stateDir = dir }, emit) => concludeDrill({ ...manager.settings, dir: stateDir }, fullDrill, emit),
      { ...pass, stop: new AbortController().signal },
    );
    code ||= storeCode;
  }
  return { drills, code };
}
