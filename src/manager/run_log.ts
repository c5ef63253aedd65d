/**
 * Writes what one run leaves in the state directory: its events in the journal, and its checks in the history.
 *
 * @module
 */
import { origin } from "../features/history/origin.ts";
import { HistoryRecorder } from "../features/history/recorder.ts";
import type { JobPass } from "../features/job.ts";
import type { Event, Happening } from "../model/runs/event.ts";
import { fileJournal, recorder } from "../state/journal.ts";
import { messageOf, reasonOf } from "../state/state_error.ts";
import { clock, type Composition } from "./compose.ts";

interface RunLog {
  /** The run, wrapped so that it records each of its checks. */
  readonly run: Composition;
  /** The first event of the run. */
  started(): Happening;
  record(event: Event): void;
}

/**
 * Creates the log of one run. A full disk or a missing permission causes only a warning, because it must not interrupt
 * a change. If `isTentative`, the history gets nothing unless the run begins a change.
 */
export function runLog(
  run: Composition,
  id: string,
  { dir, version, warn }: Pick<JobPass, "dir" | "version" | "warn">,
  isTentative = false,
): RunLog {
  const journal = recorder(fileJournal(dir));
  const starter = origin();
  const history = new HistoryRecorder({
    target: run.target,
    config: run.config,
    dir: run.stateDir ?? dir,
    id,
    origin: starter,
    wall: clock.wall,
    onError: (error) => warn(`the history in ${dir} could not be written: ${reasonOf(error)}`),
  });
  let postponed: (() => void)[] | undefined = isTentative ? [() => history.started()] : undefined;
  const toHistory = (write: () => void): void =>
    void (postponed === undefined ? write() : postponed.push(write));
  let change: string | undefined;
  return {
    run: {
      ...run,
      outside: {
        ...run.outside,
        describeRun: () => ({ id, user: starter.user, change }),
        onChecked: (seen, outage) => toHistory(() => history.checked(seen, outage)),
        onLateDisturbances: (added) => toHistory(() => history.disturbed(added)),
      },
    },
    started() {
      const configChanges = isTentative ? [] : history.started();
      const edits = configChanges.length > 0 && { configChanges };
      return { event: "runStarted", config: run.configPath, version, ...starter, ...edits };
    },
    record(event) {
      if (event.event === "changeDone") change = undefined;
      if (event.event === "changeStarted") {
        change = `${event.case} ${event.subject}`;
        postponed?.forEach((write) => write());
        postponed = undefined;
      }
      if (postponed === undefined) history.onEvent(event);
      try {
        journal(event);
      } catch (error) {
        warn(`the journal in ${dir} could not be written: ${messageOf(error)}`);
      }
    },
  };
}
