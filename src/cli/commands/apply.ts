/**
 * `quorate apply` brings the services in line with the config.
 *
 * @module
 */
import { resolve } from "node:path";
import type { Config } from "../../config/config.ts";
import { applyWithJobs } from "../../manager/jobs.ts";
import { inTurn, otherRunText, type Patience } from "../../engine/locks/lock_wait.ts";
import { checkWithoutWaiting } from "../../engine/decision/read_only_check.ts";
import type { Happening } from "../../model/runs/event.ts";
import { exitCodeOf, worstExit } from "../../model/problems/exit_codes.ts";
import { duration } from "../../model/text/duration.ts";
import { type Cli, EXIT, isVerbose, stateDir, viaSshLine } from "../cli.ts";
import { clock, compose, type Composition } from "../../manager/compose.ts";
import {
  readFiles,
  requireNode,
  selectCheckable,
  type Selection,
  selectValid,
  withBroken,
} from "../config.ts";
import { acceptFiles } from "../config_acceptance.ts";
import { ConfigSignals, withSignals } from "../config_signals.ts";
import { noteUnattendedStart } from "../unattended_start.ts";
import { type ApplyWait, applyWaits, whyBusy } from "../wait_for_other_run.ts";
import type { Reporter, RunFlags } from "../reporter.ts";
import { screenOptions } from "../screen_options.ts";
import { hostJobsFor, managerOf, openSession } from "../session.ts";
import { whileRepairing } from "../../manager/while_repairing.ts";
import { changeWatch } from "../../state/file_stamp.ts";
import { atLeastOne, output, services, time, toggle } from "../flags.ts";
import { type AcceptFlag, acceptFlag, operatorFor } from "../accept_flag.ts";
import { passAccepting } from "../../manager/accepted_risks.ts";
import { type AllowFlag, allowFlag, withApproved } from "../allow_flag.ts";
import { type PlanFlag, planFlag, withPlanId } from "../plan_flag.ts";
import { command } from "../command.ts";
import type { Work } from "../../features/job.ts";
import { type Request, toRebuild } from "../../model/runs/request.ts";

type ApplyFlags = RunFlags & AllowFlag & PlanFlag & AcceptFlag & {
  /** `jitter` and `deadline` are in milliseconds. */
  readonly jitter?: number;
  readonly deadline?: number;
  readonly parallel?: number;
  readonly wait: boolean;
  readonly clientsUpdated?: boolean;
  readonly dismissHooks?: boolean;
  readonly configComplete?: boolean;
};

export default command("apply", apply, {
  flags: {
    output: output(["text", "json"]),
    jitter: { ...time, brief: "Before starting, wait for a random time up to this duration" },
    parallel: {
      kind: "parsed",
      parse: atLeastOne,
      optional: true,
      placeholder: "N",
      brief: "Work on at most N services at a time [default: all]",
    },
    deadline: { ...time, brief: "Start no new step after this much time; the next run continues the work" },
    wait: toggle("If another run is working on the service, wait for that run to end"),
    retry: toggle("Try failed changes and hooks again at once, without the usual wait"),
    dismissHooks: toggle("Stop reporting the hooks that have failed, and do not run them"),
    clientsUpdated: toggle(
      "Confirm that the clients have the new addresses, and forget those that are missing",
    ),
    configComplete: toggle("Confirm that you have deleted the last lines of the config on purpose"),
    allow: allowFlag,
    plan: planFlag,
    recordOnly: toggle("With --plan: only record the approval; the scheduler does the work, in its window"),
    withdraw: toggle("With --plan: withdraw that approval"),
    accept: acceptFlag,
  },
  positional: services,
});

async function apply(
  cli: Cli,
  flags: ApplyFlags & {
    readonly retry: boolean;
    readonly dismissHooks: boolean;
    readonly clientsUpdated: boolean;
    readonly configComplete: boolean;
    readonly recordOnly: boolean;
    readonly withdraw: boolean;
  },
  ...names: string[]
): Promise<number> {
  if (flags.recordOnly || flags.withdraw) {
    return await (await import("../plan_request.ts")).requestForPlan(cli, flags, names);
  }
  return await applyTo(cli, flags, names, flags.retry ? { do: "retry" } : undefined);
}

/** Applies the named services, optionally with an operator's request. */
export async function applyTo(
  cli: Cli,
  flags: ApplyFlags,
  names: readonly string[],
  request?: Request,
): Promise<number> {
  // The connections are closed last, when the live list is gone and signals end the process again.
  await using connections = new AsyncDisposableStack();
  // End with the first screen only for a plain `apply`, because its next action leads to `apply`, and not back to a
  // request such as `restart`.
  const isApply = request === undefined || request.do === "retry";
  using session = openSession(cli, flags, isApply ? screenOptions(flags, cli.err) : undefined);
  const { report, stop } = session;
  if (flags.jitter !== undefined) {
    const waitMs = Math.random() * flags.jitter;
    if (isVerbose(flags)) report.say([[`quorate: waiting ${duration(waitMs)}, as --jitter asks`]]);
    await clock.sleep(waitMs, stop.signal);
  }
  // Nothing has started yet, so an interruption is not a failure.
  if (stop.signal.aborted) return EXIT.ok;
  if (flags.deadline !== undefined) stop.deadline(flags.deadline);
  const dir = stateDir(cli, flags);
  const isComplete = ({ services }: Config): boolean =>
    flags.configComplete === true &&
    (names.length === 0 || services.some(({ name }) => names.includes(name)));
  const files = await readFiles(cli, { ...flags, isComplete }, false);
  const isPlain = request === undefined;
  // Send no alert about config errors from a terminal. The operator has just seen them, and may be trying a draft whose
  // incident no later run would resolve.
  const reportsConfig = isApply && !(cli.err.terminal && files.files.some(({ errors }) => errors.length > 0));
  const signalsFor = (services: readonly string[]): ConfigSignals =>
    new ConfigSignals(files, services, { cwd: cli.cwd, dir, warn: report.warn });
  let read: Selection;
  try {
    read = isApply ? selectCheckable(files, names) : selectValid(files, names);
  } catch (error) {
    if (reportsConfig) await signalsFor([]).report();
    throw error;
  }
  // A shrink takes several runs (S9), so its approval lasts as long as `members:` stays the same.
  const shrinking = flags.allow?.includes("remove") ? read.services.map(({ service }) => service.name) : [];
  await acceptFiles(cli, flags, files, shrinking);
  const rebuild = toRebuild(request);
  if (rebuild !== undefined) read.services.forEach((one) => requireNode(one, rebuild));

  using _unattended = isApply ? await noteUnattendedStart(cli, flags, read, names) : undefined;
  const composed = compose(
    withPlanId(cli, withApproved(read.services, flags), flags),
    dir,
    cli,
    (host, why) => {
      if (isVerbose(flags)) report.say([viaSshLine(host, why)]);
    },
  );
  const signals = signalsFor(read.services.map(({ service }) => service.name));
  const manager = managerOf(connections.use(composed), dir, withSignals(report, signals), read);

  const { wait, clientsUpdated } = flags;
  const host = flags.state === undefined && !cli.env["QUORATE_STATE"] ? Deno.hostname() : undefined;
  const watches = new Map(read.configs.map(({ path }) => [path, changeWatch([resolve(cli.cwd, path)])]));
  const waitOf = (run: Composition): ApplyWait => ({
    toTheEnd: wait,
    host,
    stop: stop.signal,
    configChanged: () => watches.get(run.configPath)?.() === true,
    // A request cannot be left to another manager, which does not know of it.
    hasNothingToDo: async () =>
      isApply && !clientsUpdated && !flags.dismissHooks &&
      (await checkWithoutWaiting(run)).verdict.kind === "steady",
  });

  const reportsWaiting = isVerbose(flags) || (wait && !flags.quiet);
  const work: Work = (one, emit) =>
    applyInTurn(
      { ...one, dismissesHooks: flags.dismissHooks, clientsUpdated },
      waitOf(one),
      report,
      emit,
      reportsWaiting,
    );
  const pass = { stop: stop.signal, parallel: flags.parallel };
  const operator = operatorFor(cli, flags, report, read.services);
  const ended = new AbortController();
  const reported = reportsConfig ? signals.report(ended.signal) : undefined;
  const code = await passAccepting(manager, work, { ...pass, request, repairsMeanwhile: isPlain }, operator)
    .finally(() => ended.abort());
  const isWholePass = isPlain && reportsConfig && !stop.signal.aborted;
  const heartbeat = isWholePass &&
    signals.heartbeat(read.services.map(({ config }) => config), manager);
  const hostJobs = isPlain ? hostJobsFor(read) : undefined;
  const afterPass = Promise.all([hostJobs?.(manager, stop.signal), heartbeat, reported]);
  const [onHosts] =
    await (isPlain ? whileRepairing(afterPass, () => manager.repair(pass), stop.signal) : afterPass);
  return withBroken(read, worstExit([code, onHosts || 0]));
}

/**
 * Applies one service as soon as no other run holds its locks, and returns the exit code. A run that stops waiting has
 * the outcome `yielded` whatever its exit code is, so it starts and ends no incident, and leaves nothing in the
 * journal.
 */
async function applyInTurn(
  run: Composition,
  wait: ApplyWait,
  report: Reporter,
  emit: (happening: Happening) => void,
  reportsWaiting: boolean,
): Promise<number> {
  const { name } = run.service;
  let silent = !reportsWaiting;
  let busy = false;
  const patience: Patience = {
    waits(other, waitedMs) {
      if (!applyWaits(wait, other, waitedMs)) return false;
      if (!silent) report.say([[`${name}: waiting for another run (${otherRunText(other)})`]]);
      silent = true;
      return true;
    },
    async why(other, waitedMs) {
      const why = await whyBusy(wait, other, waitedMs);
      busy = why !== undefined;
      if (why !== undefined) report.busy(name, why);
      return why;
    },
  };
  const { stop } = wait;
  const { outcome, waiting } = await inTurn(
    run,
    patience,
    emit,
    stop,
    (emit) => applyWithJobs(run, emit, stop),
  );
  // A request such as `rebuild` is done, whatever planned work waits beside it.
  const asksForPlannedWork = [undefined, "retry", "failback"].includes(run.request?.do);
  return exitCodeOf[busy || (waiting && asksForPlannedWork) ? "unfinished" : outcome];
}
