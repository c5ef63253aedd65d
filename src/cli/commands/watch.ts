/**
 * `quorate watch` keeps its connections open, and runs the same pass as `apply` whenever something happens.
 *
 * @module
 */
import { dirname, join, resolve } from "node:path";
import { SHARED_FILE } from "../../config/shared_keys.ts";
import type { Config } from "../../config/config.ts";
import { acceptedConfigPath } from "../../manager/accepted_config.ts";
import { applyWithJobs } from "../../manager/jobs.ts";
import { inTurn } from "../../engine/locks/lock_wait.ts";
import { exitCodeOf } from "../../model/problems/exit_codes.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import { clock, compose } from "../../manager/compose.ts";
import type { Work } from "../../features/job.ts";
import { stampOf } from "../../state/file_stamp.ts";
import { type Address, addressOf } from "../../manager/watch/http.ts";
import { runPasses } from "../../manager/watch/passes.ts";
import { watchdog } from "../../manager/watch/watchdog.ts";
import { withoutRepeats } from "../../report/repeated_refusals.ts";
import { statePaths } from "../../state/paths.ts";
import { type Cli, errorLine, EXIT, Exit, isVerbose, say, stateDir, viaSsh, warningLine } from "../cli.ts";
import { command, orExitCode } from "../command.ts";
import { type ReadFiles, readFiles, selectCheckable } from "../config.ts";
import { acceptFiles } from "../config_acceptance.ts";
import { ConfigSignals, refusalOfFile, withSignals } from "../config_signals.ts";
import { output, services, time, toggle } from "../flags.ts";
import type { RunFlags } from "../reporter.ts";
import { hostJobsFor, managerOf, openSession } from "../session.ts";
import { type Served, serveStatus, withMetrics } from "../watch_server.ts";
import { reportFrozen, startUnderCron } from "../watch_under_cron.ts";

type WatchFlags = RunFlags & { readonly every?: number; readonly listen?: Address; readonly cron: boolean };

export default command("watch", watch, {
  flags: {
    output: output(["text", "json"]),
    every: { ...time, brief: "Check each service at least this often [default: 1m]" },
    listen: {
      kind: "parsed",
      parse: addressOf,
      optional: true,
      placeholder: "ADDRESS",
      brief: "Serve the status page, /metrics and /healthz; a port without a host listens on loopback",
    },
    cron: toggle(
      "For a crontab line that runs every minute: keep one watch running, until that line is deleted",
    ),
  },
  positional: services,
});

/** The minimum time between two heartbeats. Monitors limit their rate, and passes may follow each other within seconds. */
const HEARTBEAT_GAP_MS = 15_000;

async function watch(cli: Cli, flags: WatchFlags, ...names: string[]): Promise<number> {
  using tenure = flags.cron ? await startUnderCron(cli, flags, names) : undefined;
  if (flags.cron && tenure === undefined) return EXIT.ok;
  const dir = stateDir(cli, flags);
  const textfile = flags.listen && statePaths(dir).metrics;
  let files = await readFiles(cli, flags);
  const first = await orExitCode(cli, flags, () => Promise.resolve(selectCheckable(files, names)));
  if (typeof first === "number") {
    const warn = (text: string): void => say(cli, flags, [warningLine(text)]);
    await new ConfigSignals(files, [], { cwd: cli.cwd, dir, textfile, warn }).report();
    return first;
  }
  let read = first;
  /** Set while the config has no usable service: the reason. `read` is then the last usable config. */
  let refusal: Refusal | undefined;
  const state: Served = { isValid: true, configs: read.configs, dir };
  const server = flags.listen && serveStatus(flags.listen, state);
  if (server instanceof Error) {
    throw new Exit(EXIT.failed, `cannot listen there: ${server.message}; name another address`);
  }
  await using _server = server;
  using session = openSession(cli, flags, undefined, isVerbose(flags) ? undefined : withoutRepeats());
  const { report } = session;
  const stop = AbortSignal.any([session.stop.signal, ...tenure ? [tenure.ended] : []]);
  const intervalMs = flags.every ?? 60_000;
  // The alert must not delay the first pass, which may have a repair to finish.
  const alerted = tenure &&
    repeatedly(() => reportFrozen(cli, flags, read.configs, report.warn), intervalMs, stop);
  using _watchdog = watchdog();
  let hasChangedSinceRead = false;
  if (!flags.quiet && flags.output === "text") {
    report.say([[`quorate: watching the services in ${read.path}; only changes and problems are printed`]]);
  }
  for (;;) {
    const { path } = read;
    state.isValid = refusal === undefined && read.broken === 0;
    const configs = state.configs = flags.listen
      ? read.configs.map((one) => withMetrics(one, dir))
      : read.configs;
    await acceptFiles(cli, flags, files);
    // Another command may confirm the config.
    const records = files.files.map((file) => acceptedConfigPath(dir, resolve(cli.cwd, file.path)));
    const watched = [...await filesOf(cli, files, configs), ...records];
    const stamp = stampOf(watched);
    // While the config is invalid, also reread it periodically, because the fix may be in a file that is not watched
    // yet, such as a missing import.
    const rereadAt = state.isValid ? Infinity : clock.now() + intervalMs;
    const checked = refusal === undefined ? read.services : [];
    const signals = new ConfigSignals(files, checked.map(({ service }) => service.name), {
      cwd: cli.cwd,
      dir,
      textfile,
      warn: report.warn,
    });
    await using composed = compose(read.services, dir, cli, viaSsh(cli, flags));
    state.composed = composed;
    // While the config is unusable, it has its own incident, so turn off the services' alerts.
    const signalled = refusal === undefined
      ? { configs, broken: read.broken }
      : { configs: configs.map(withoutAlerts), broken: 1 };
    const manager = managerOf(composed, dir, withSignals(report, signals), signalled);
    const ended = new AbortController();
    const reporting = repeatedly(() => signals.report(ended.signal), intervalMs, ended.signal);
    await runPasses(manager, refusal === undefined ? apply : refuse(refusal), {
      intervalMs,
      stop,
      goesOn: (isIdle) =>
        !hasChangedSinceRead && stampOf(watched) === stamp && !(isIdle && clock.now() >= rereadAt),
      onCompleted: throttled(
        () => signals.heartbeat(checked.map(({ config }) => config), manager),
        Math.min(HEARTBEAT_GAP_MS, intervalMs / 2),
      ),
      regularly: state.isValid ? hostJobsFor(read) : undefined,
    }).finally(() => ended.abort());
    await reporting;
    if (stop.aborted) {
      await alerted;
      if (tenure?.ended.aborted) report.say([[`quorate: watch ends, because ${tenure.ended.reason}`]]);
      return EXIT.ok;
    }
    // Wait a moment, because an editor may still be writing the file.
    await clock.sleep(200);
    const { modules } = (await import("../../authoring/extensions.ts")).own;
    const before = stampOf(watched);
    if (hasChangedSinceRead || before !== stamp || modules.isOutdated()) modules.reload();
    files = await readFiles(cli, flags);
    hasChangedSinceRead = stampOf(watched) !== before;
    try {
      read = selectCheckable(files, names);
      refusal = undefined;
      if (!flags.quiet && read.broken === 0) report.say([[`quorate: read ${path} again`]]);
    } catch (error) {
      if (!(error instanceof Exit)) throw error;
      if (error.message !== "") report.say([errorLine(error.message)]);
      files = withError(files, error.message);
      refusal = files.files.map(refusalOfFile).find((one) => one !== undefined);
    }
  }
}

const withoutAlerts = ({ alerts: _alerts, ...config }: Config): Config => config;

/**
 * Adds an error to the files that were read. A config without errors is still unusable if it has lost a service that
 * the command line names.
 */
function withError(read: ReadFiles, message: string): ReadFiles {
  const [first, ...others] = read.files;
  if (first === undefined || read.files.some(({ errors }) => errors.length > 0)) return read;
  const error = { severity: "error", path: read.path, line: 0, column: 0, message } as const;
  return { ...read, files: [{ ...first, errors: [error] }, ...others] };
}

/** Does the work now, and after each interval until `ended`, so that an undelivered alert is sent again. */
async function repeatedly(work: () => Promise<void>, intervalMs: number, ended: AbortSignal): Promise<void> {
  do {
    await work();
    await clock.sleep(intervalMs, ended);
  } while (!ended.aborted);
}

/** Returns a function that starts the work without waiting for it, unless the work has started within `gapMs`. */
function throttled(work: () => Promise<void>, gapMs: number): () => void {
  let startedAt = -Infinity;
  return () => {
    if (clock.now() - startedAt < gapMs) return;
    startedAt = clock.now();
    void work();
  };
}

/** A pass never waits for another run, because the next pass follows soon. */
const apply = (stop: AbortSignal): Work => async (run, emit) => {
  const impatient = { waits: () => false, why: () => undefined };
  const { outcome } = await inTurn(run, impatient, emit, stop, (emit) => applyWithJobs(run, emit, stop));
  return exitCodeOf[outcome === "yielded" ? "unfinished" : outcome];
};

/** The work while the config is unusable. It records a refusal in the journal and the metrics of the last usable config. */
const refuse = (refusal: Refusal) => (): Work => (_run, emit) => {
  emit({ event: "refused", refusals: [refusal] });
  emit({ event: "runEnded", outcome: "refused", changed: 0, ms: 0, why: refusal.evidence });
  return Promise.resolve(exitCodeOf.refused);
};

/** The files whose change makes `watch` reload. known_hosts is read again in every pass. */
async function filesOf(
  { cwd, env }: Cli,
  { path, files }: ReadFiles,
  configs: readonly Config[],
): Promise<readonly string[]> {
  const home = env["HOME"] ?? "";
  const custom = configs.flatMap((c) =>
    c.services.flatMap((s) => [s.own?.path, s.playbook?.path].flatMap((p) => p ?? []))
  );
  const keys = configs.flatMap((c) => c.nodes.flatMap((n) => n.ssh.identityFiles ?? []));
  const { modules } = custom.length === 0 ? {} : (await import("../../authoring/extensions.ts")).own;
  const imported = custom.flatMap((one) => [...modules?.reach(one) ?? []]).filter((one) =>
    one.endsWith(".ts")
  );
  const defaults = ["config", "id_ed25519", "id_ecdsa", "id_rsa"].map((name) => join(home, ".ssh", name));
  const withErrors = files.flatMap(({ errors }) => errors.map((error) => error.path));
  return [
    ...new Set([
      path,
      ...files.map((file) => join(dirname(file.path), SHARED_FILE)),
      ...imported,
      ...withErrors,
      ...keys.map((key) => key.replace(/^~/, home)),
      ...defaults,
    ]),
  ].map((
    one,
  ) => resolve(cwd, one));
}
