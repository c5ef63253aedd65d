/**
 * Reads the last runs of a service from the journal, as far as their results still apply.
 *
 * @module
 */
import { resolve } from "node:path";
import { type FailedRuns, failedRunsIn, lastRefusalsIn } from "../../classify/assessment/failed_runs.ts";
import { configChanges, configValues } from "../../features/history/config_changes.ts";
import { readLastCheck } from "../../features/history/files.ts";
import { waitingText } from "../../model/policy/deferral.ts";
import type { Event } from "../../model/runs/event.ts";
import { stampOf } from "../../state/file_stamp.ts";
import { type JournalRun, readJournal } from "../../state/journal_reader.ts";
import { lockFile } from "../../state/lock_file.ts";
import { servicePaths, statePaths } from "../../state/paths.ts";
import { StateError } from "../../state/state_error.ts";
import type { Composition } from "../compose.ts";
import { type ManagedHere, scheduledDirOf } from "./obstacles.ts";
import type { CheckResult } from "../../model/runs/plan.ts";

export interface LastRuns {
  readonly failedRuns: FailedRuns | undefined;
  /** What has blocked the last scheduled run, which may lack what an operator's shell has, such as an SSH agent. */
  readonly lastRefusals: ReturnType<typeof lastRefusalsIn>;
}

interface Asked extends ManagedHere {
  readonly run: Composition;
  readonly clusterDir: string | undefined;
  readonly checked: Promise<CheckResult>;
}

export async function lastRunsOf(inquiry: Asked): Promise<LastRuns | undefined> {
  const { run, dir, clusterDir } = inquiry;
  if (dir === undefined || clusterDir === undefined) return undefined;
  const scheduledDir = scheduledDirOf(inquiry);
  const { verdict, wallMs } = await inquiry.checked;
  const isWaiting = waitingText(verdict) !== undefined;
  const own = await runsIn(run, dir, clusterDir, isWaiting);
  const isElsewhere = scheduledDir !== undefined && scheduledDir !== dir;
  const others = isElsewhere ? await runsIn(run, scheduledDir, scheduledDir, isWaiting) : [];
  const all = [...own, ...others].sort((one, other) => endedMs(one) - endedMs(other));
  return {
    failedRuns: failedRunsIn(all, verdict),
    lastRefusals: scheduledDir === undefined ? [] : lastRefusalsIn(isElsewhere ? others : own, wallMs),
  };
}

const endedMs = (events: readonly Event[] = []): number => Date.parse(events.at(-1)?.time ?? "");

/**
 * The tolerance when the lock file's time is compared with the journal. A run writes to its lock file just before it
 * reports its end.
 */
const LOCK_SLACK_MS = 1_000;

/** The events of each run with the present config and playbook, the oldest run first. */
async function runsIn(
  run: Composition,
  dir: string,
  clusterDir: string,
  isWaiting: boolean,
): Promise<readonly (readonly Event[])[]> {
  const { service: { name }, configPath, config } = run;
  // A run with nothing to do is not in the journal, so the time of the lock file shows whether such a run has followed.
  // That time says nothing while the lock is held, or while a change waits, which also leaves a run nothing to do.
  const { lock } = servicePaths(clusterDir, name);
  const sinceMs = !isWaiting && lockFile(lock).note() === undefined
    ? await writtenMs(lock) - LOCK_SLACK_MS
    : 0;
  if (await writtenMs(statePaths(dir).journal) < Math.max(sinceMs, 1) || isEdited(run, clusterDir)) return [];

  const playbook = config?.services.find((service) => service.name === name)?.playbook;
  const playbookMs = playbook === undefined ? 0 : await writtenMs(playbook.path);
  // Ignore a time in the future, which would hide every run.
  const editedMs = playbookMs > run.outside.clock.wall() ? 0 : playbookMs;
  // Another config may have a service of the same name.
  const isCurrent = ({ service, events: [start] }: JournalRun): boolean =>
    service === name && start?.event === "runStarted" && resolve(start.config) === resolve(configPath) &&
    Date.parse(start.time) >= editedMs;
  const runs = (await newestRuns(dir)).filter(isCurrent).map(({ events }) => events);
  return endedMs(runs.at(-1)) >= sinceMs ? runs : [];
}

/** Whether the config of the service has changed since its last run. That edit may be the cure. */
function isEdited({ config, target: { service, desired, spares = [] } }: Composition, dir: string): boolean {
  const last = readLastCheck(dir, service).config;
  if (config === undefined || last === undefined) return false;
  const values = configValues(config, service, [...desired, ...spares].map(({ name }) => name));
  return configChanges(last, values).some(({ key }) => !/^(alerts|metrics)\./.test(key));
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
