/**
 * Extends a read-only check so that it predicts what the next scheduled run would do.
 *
 * @module
 */
import { resolve } from "node:path";
import { assess } from "../classify/assess.ts";
import { playbookRefusal } from "../config/load_error.ts";
import type { ServiceRun } from "../engine/outside.ts";
import { withoutBackupTask } from "../features/backup/shown_in_plan.ts";
import { inputOf } from "../engine/read_only_check.ts";
import { cannotRecord } from "../engine/run_memory.ts";
import type { ManagementNode, ProtectedRun } from "../features/protection_sources.ts";
import { installedFor, localMachine, ownScheduleOf } from "../features/schedule/protection.ts";
import type { Assessment, Warning } from "../model/assessment.ts";
import type { CheckResult } from "../model/plan.ts";
import { spanText } from "../model/protection.ts";
import { isRefusal, keyOf, needsOperator, type Refusal } from "../model/refusal.ts";
import { BACKUP } from "../playbook/standard/backup.ts";
import { stampOf } from "../state/file_stamp.ts";
import { type JournalRun, readJournal } from "../state/journal_reader.ts";
import { servicePaths, statePaths } from "../state/paths.ts";
import { StateError } from "../state/state_error.ts";
import { whyUnwritable } from "../state/write_probe.ts";
import { withObstacles } from "./obstacles.ts";

/**
 * The service without its backup task. A real run takes a due backup after its repairs. As a pending change, that
 * backup would hide what the run finds, such as a dead member.
 */
export const asRunSeesIt = (run: ServiceRun): ServiceRun => ({
  ...run,
  service: withoutBackupTask(run.service),
});

/** Assesses the problems as a real run would, without the due backup. `plan` still lists that backup among its changes. */
function withProblemsBeforeBackup(run: ServiceRun, checked: CheckResult): CheckResult {
  const { verdict, seen, memory, assessment } = checked;
  const isBackup = verdict.kind === "change" && verdict.change.case === "task" &&
    verdict.change.task === BACKUP;
  if (!isBackup || !assessment?.problems.length) return checked;
  return { ...checked, assessment: assess(inputOf(asRunSeesIt(run), seen, memory, false)) };
}

/** Adds the obstacles that a scheduled run would meet to a check. `dir` is the state directory of this command. */
export async function asScheduled<Checked extends CheckResult>(
  run: ProtectedRun,
  checked: Checked,
  dir: string,
  machine: ManagementNode = localMachine(run.outside.here),
): Promise<Checked & { readonly assessment: Assessment }> {
  const installed = installedFor(resolve(run.configPath), machine);
  const ownDir = ownScheduleOf(run, dir)?.isActive ? dir : undefined;
  const scheduledDir = installed === undefined ? ownDir : `${machine.root}${installed.asked.state}`;
  const result = {
    ...checked,
    ...withObstacles(
      run,
      withProblemsBeforeBackup(run, checked),
      await obstaclesTo(run, [dir, scheduledDir ?? dir]),
    ),
  };
  if (scheduledDir === undefined) return result;
  const { assessment } = result;
  const known = new Set(assessment.problems.filter(isRefusal).map(keyOf));
  const last = await lastRefusals(
    run,
    scheduledDir,
    scheduledDir === dir ? run.stateDir ?? dir : scheduledDir,
  );
  const warnings = last?.refusals.filter((refusal) => !known.has(keyOf(refusal))).map((
    { evidence, unblock },
  ): Warning => ({
    code: "tool",
    nodes: [],
    evidence: `the last run, ${spanText(checked.wallMs - last.endedMs)} ago, was blocked: ${evidence}`,
    unblock,
  }));
  return { ...result, assessment: { ...assessment, warnings: [...warnings ?? [], ...assessment.warnings] } };
}

/** What would keep a run from making changes. `dirs` are the state directories of this command and of the scheduler. */
async function obstaclesTo(run: ProtectedRun, dirs: readonly string[]): Promise<readonly Refusal[]> {
  const unwritable = await Promise.all([...new Set(dirs)].map(whyUnwritable));
  const obstacles = [
    playbookRefusal(run.config, run.service.name),
    ...unwritable.map((why) => why && cannotRecord(why)),
  ];
  return obstacles.filter((obstacle) => typeof obstacle === "object");
}

/**
 * The tolerance when the lock file's time is compared with the journal. A run writes to its lock file just before it
 * reports its end.
 */
const LOCK_SLACK_MS = 1_000;

/**
 * Why the newest run was refused, if it was. A scheduled run may lack what an operator's shell has, such as an SSH
 * agent. A run with nothing to do is not in the journal, so the time of the lock file shows whether such a run has
 * followed.
 */
async function lastRefusals(
  { service: { name: service }, configPath }: ProtectedRun,
  dir: string,
  clusterDir: string,
): Promise<{ readonly refusals: readonly Refusal[]; readonly endedMs: number } | undefined> {
  const sinceMs = await writtenMs(servicePaths(clusterDir, service).lock) - LOCK_SLACK_MS;
  if (await writtenMs(statePaths(dir).journal) < Math.max(sinceMs, 1)) return undefined;
  // Another config may have a service of the same name.
  const isOfConfig = ({ events: [start] }: JournalRun): boolean =>
    start?.event === "runStarted" && resolve(start.config) === resolve(configPath);
  const { events = [] } =
    (await newestRuns(dir)).findLast((run) => run.service === service && isOfConfig(run)) ?? {};
  const end = events.at(-1);
  const refused = events.findLast((event) => event.event === "refused");
  if (end?.event !== "runEnded" || refused === undefined || Date.parse(end.time) < sinceMs) return undefined;
  return { refusals: refused.refusals.filter(needsOperator), endedMs: Date.parse(end.time) };
}

const writtenMs = async (path: string): Promise<number> =>
  (await Deno.stat(path).catch(() => undefined))?.mtime?.getTime() ?? 0;

/** How many runs are read from the journal. That is more than one pass over the largest fleet writes. */
const NEWEST_RUNS = 1_000;

let reading: { readonly stamp: string; readonly runs: Promise<readonly JournalRun[]> } | undefined;

/** The newest runs in the journal. All services share one reading, because the journal may be 10 MiB. */
function newestRuns(dir: string): Promise<readonly JournalRun[]> {
  const stamp = `${dir} ${stampOf([statePaths(dir).journal])}`;
  if (reading?.stamp !== stamp) {
    const runs = readJournal(dir, { runs: NEWEST_RUNS }).then(({ runs }) => runs, (error) => {
      // Ignore an unreadable journal, because only root can read the scheduler's.
      if (error instanceof StateError) return [];
      throw error;
    });
    reading = { stamp, runs };
  }
  return reading.runs;
}
