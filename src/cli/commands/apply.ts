/**
 * `quorate apply` brings the services in line with the config.
 *
 * @module
 */
import { resolve } from "node:path";
import { applyService } from "../../engine/mod.ts";
import { fileJournal, recorder } from "../../state/journal.ts";
import { shuffled, sideBySide } from "../../run/parallel.ts";
import { StateError } from "../../state/store.ts";
import { inTurn, otherRunText, type Patience } from "../../engine/lock_wait.ts";
import { type Event, exitCodeOf, type Happening, worstExit } from "../../model/event.ts";
import { duration } from "../../report/format.ts";
import { type Cli, EXIT, type GlobalFlags, isVerbose, stateDir, viaSshLine } from "../cli.ts";
import { clock, compose, type Composition } from "../../run/compose.ts";
import { chosen, isNodeOf, readConfigs, withBroken } from "../config.ts";
import { type ApplyWait, applyWaits, changeWatch, whyBusy } from "../apply_wait.ts";
import { type Reporter, reporter } from "../reporter.ts";
import { whyStopped } from "../../engine/steps/step_context.ts";
import { stopSignals } from "../signals.ts";
import { VERSION } from "../version.ts";
import { atLeastOne, globalFlags, output, services, time, toggle, withOutput } from "../flags.ts";
import { command } from "../command.ts";

export type ApplyFlags = GlobalFlags & {
  readonly output: "text" | "json";
  /** Milliseconds, as the next. */
  readonly jitter?: number;
  readonly deadline?: number;
  readonly parallel?: number;
  readonly wait?: boolean;
};

export default command<ApplyFlags & { readonly wait: boolean }, string[]>("apply", apply, {
  flags: {
    output: output(["text", "json"]),
    jitter: { ...time, brief: "First wait for a random time of at most this long" },
    parallel: {
      kind: "parsed",
      parse: atLeastOne,
      optional: true,
      placeholder: "N",
      brief: "Run at most N services at a time [default: all]",
    },
    deadline: { ...time, brief: "Start no new step after this time; the next run continues" },
    wait: toggle("If another run has the service, wait until it ends"),
    ...globalFlags,
  },
  aliases: withOutput,
  positional: services,
});

export function apply(cli: Cli, flags: ApplyFlags, ...names: string[]): Promise<number> {
  return applyTo(cli, flags, names);
}

/** The same; `rebuild` names a node whose member is rebuilt first. */
export async function applyTo(
  cli: Cli,
  flags: ApplyFlags,
  names: readonly string[],
  rebuild?: string,
): Promise<number> {
  const report = reporter(cli, flags);
  const stop = stopSignals(cli.signals, (text) => report.say([[["yellow", `quorate: ${text}`]]]));
  const leave = (code: number): number => {
    report.close();
    stop.close();
    return code;
  };
  if (flags.jitter !== undefined) {
    const waitMs = Math.random() * flags.jitter;
    if (isVerbose(flags)) report.say([[`quorate: waiting ${duration(waitMs)}, as --jitter asks`]]);
    await clock.sleep(waitMs, stop.signal);
  }
  // Nothing was begun, and the next run is as good.
  if (stop.signal.aborted) return leave(EXIT.ok);
  if (flags.deadline !== undefined) stop.deadline(flags.deadline);
  const read = await readConfigs(cli, flags, false);
  if (read === undefined) return leave(EXIT.config);
  const services = chosen(cli, flags, read, names);
  if (typeof services === "number") return leave(services);
  if (rebuild !== undefined && !isNodeOf(cli, flags, services, rebuild)) return leave(EXIT.usage);

  const dir = stateDir(cli, flags);
  const composed = compose(services, dir, cli, (host, why) => {
    if (isVerbose(flags)) report.say([viaSshLine(host, why)]);
  });
  const run = crypto.randomUUID();
  const journal = fileJournal(dir);
  const told = read.configs.every((one) => one.alerts === undefined && one.metrics === undefined)
    ? undefined
    : (await import("../../alerts/notifier.ts")).signals(read.configs, {
      dir,
      host: Deno.hostname(),
      version: VERSION,
      warn: report.warn,
      torn: read.broken > 0,
    });

  const { wait = false } = flags;
  const host = flags.state === undefined && !cli.env["QUORATE_STATE"] ? Deno.hostname() : undefined;
  const watches = new Map(read.configs.map(({ path }) => [path, changeWatch(resolve(cli.cwd, path))]));
  const waitOf = ({ configPath }: Composition): ApplyWait => ({
    toTheEnd: wait,
    host,
    stop: stop.signal,
    configChanged: () => watches.get(configPath)?.() === true,
  });

  const applyOne = async (one: Composition): Promise<number> => {
    const record = recorder(journal);
    const tell = (happening: Happening): Event => {
      const event: Event = { time: new Date().toISOString(), run, service: one.service.name, ...happening };
      report.onEvent(event);
      told?.onEvent(event);
      return event;
    };
    const emit = (happening: Happening): void => {
      const event = tell(happening);
      try {
        record(event);
      } catch (error) {
        // Neither a full disk nor a missing right may end a change halfway.
        report.warn(
          `the journal in ${dir} could not be written: ${error instanceof Error ? error.message : error}`,
        );
      }
    };
    emit({ event: "runStarted", config: one.configPath, version: VERSION });
    // A deadline that has passed while others were at work is heard before this one begins.
    await clock.sleep(0);
    if (stop.signal.aborted) {
      // Nothing that the journal should keep: with a deadline that is too short it would hold nothing else.
      tell({
        event: "runEnded",
        outcome: "unfinished",
        changed: 0,
        ms: 0,
        why: `not begun: ${whyStopped(stop.signal)}`,
      });
      return exitCodeOf.unfinished;
    }
    try {
      return await applyInTurn(
        { ...one, ...(rebuild !== undefined && { rebuild }) },
        waitOf(one),
        report,
        emit,
        isVerbose(flags) || (wait && !flags.quiet),
      );
    } catch (error) {
      const known = error instanceof StateError;
      const why = error instanceof Error ? error.message : String(error);
      emit({
        event: "runEnded",
        outcome: "failed",
        changed: 0,
        ms: 0,
        why: known ? why : `a defect: ${why}`,
      });
      if (!known) throw error;
      return EXIT.failed;
    } finally {
      await told?.ended(one.service.name);
    }
  };
  try {
    // A defect in one service must not cut off another in the middle of a change.
    const atATime = flags.parallel ?? composed.runs.length;
    const ends = await sideBySide(shuffled(composed.runs), atATime, clock, applyOne);
    const broken = ends.find((end) => end.status === "rejected");
    if (broken !== undefined) throw broken.reason;
    const worst = worstExit(ends.flatMap((end) => end.status === "fulfilled" ? [end.value] : []));
    return withBroken(read, worst);
  } finally {
    await told?.close();
    report.close();
    stop.close();
    await composed.close();
  }
}

/**
 * Applies one service when no other run has it, and returns the exit code. A run that stops waiting has the outcome
 * `yielded` whatever its exit code is, so it starts and ends no incident, and leaves nothing in the journal.
 */
async function applyInTurn(
  run: Composition,
  wait: ApplyWait,
  report: Reporter,
  emit: (h: Happening) => void,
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
    why(other, waitedMs) {
      const why = whyBusy(wait, other, waitedMs);
      busy = why !== undefined;
      if (why !== undefined) report.busy(name, why);
      return why;
    },
  };
  const { outcome } = await inTurn(
    run,
    patience,
    emit,
    wait.stop,
    (emit) => applyService(run, emit, wait.stop),
  );
  if (run.rebuild !== undefined && outcome === "yielded" && !busy) {
    // A timer may leave the work to another manager. That one does not know of this request.
    report.busy(name, "another manager is changing it; run the same command again when that has ended");
    return exitCodeOf.unfinished;
  }
  return exitCodeOf[busy ? "unfinished" : outcome];
}
