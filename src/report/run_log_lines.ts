/**
 * Renders events as plain lines, for logs, for mail from cron, and for simple terminals. Without `verbose`, a run that
 * had nothing to do prints nothing.
 *
 * @module
 */
import { changeTitle, type NamedChange } from "../model/runs/change.ts";
import { type Deleting, type Event, isRoutineDeletion, type StepName } from "../model/runs/event.ts";
import { diagnosisSummary } from "./diagnosis_text.ts";
import { headlineOf, isRecovery, problemText } from "./headline.ts";
import { type Course, lastLine } from "./last_line.ts";
import { failureBlock, refusalBlock } from "./refusal_text.ts";
import { hang, type Line } from "./lines.ts";
import { count, placeText, quorumLine } from "./format.ts";
import { progressText } from "./progress.ts";
import { duration } from "../model/text/duration.ts";

interface Loudness {
  /** Prints only what went wrong. */
  readonly quiet: boolean;
  /** Also prints each observation, each command, and that there was nothing to do. */
  readonly verbose: boolean;
  /** Name steps and changes by their ids, not by their titles. Default: `verbose`. */
  readonly ids?: boolean;
}

/** A log gets the progress of a step only at this interval. */
const PROGRESS_MS = 15_000;

const WHY_DELETED: Readonly<Record<Deleting["reason"], string>> = {
  expired: "it has expired",
  diskSpace: "the next backup needs its disk space",
  incomplete: "it is incomplete",
  damaged: "its snapshot is damaged",
};

/** The progress of one run. */
interface At {
  change: string;
  /** Step id → the node that it runs on: several may run at once. */
  readonly on: Map<string, string>;
  /** Step id → the time of its start, or of its last line of progress. */
  readonly reportedAt: Map<string, number>;
  waiting: string;
  seen: string;
  /** The ids of the finished steps. Steps run in parallel, so progress is shown as a count, not as the step's number. */
  readonly finished: Set<string>;
  readonly titles: Map<string, string>;
  /** True if an earlier line has already said why the run ends this way. */
  told: boolean;
  course: Course;
}

/**
 * Shortens the reason for a wait. A step's title already says what it waits for, so that part is kept only if ids are
 * shown instead.
 */
function waitingText(why: string, ids: boolean): string {
  const detail = why.replace(ids ? /^waiting: / : /^(waiting: )?(until [^;]*(; )?)?/, "");
  return detail === "" ? "waiting" : `waiting: ${detail}`;
}

/** Creates a renderer. It tracks the progress of each service, so it must get the events in order. */
export function plain({ quiet, verbose, ids = verbose }: Loudness): (event: Event) => readonly Line[] {
  /** The planned work that the last run of each service has left. */
  const waits = new Map<string, string | undefined>();
  const at = new Map<string, At>();
  const changeLabel = (change: NamedChange): string =>
    ids ? `${change.case} ${change.subject}` : changeTitle(change);
  return (event) => {
    // Track each run separately, because under `watch` a backup continues during later runs of its service.
    const key = `${event.service} ${event.run}`;
    const now: At = (event.event === "runStarted" ? undefined : at.get(key)) ?? {
      change: "",
      on: new Map(),
      reportedAt: new Map(),
      waiting: "",
      seen: "",
      finished: new Set(),
      titles: new Map(),
      told: false,
      course: { refusals: [], recovered: false },
    };
    if (event.event === "runEnded") at.delete(key);
    else at.set(key, now);
    const loud = (...lines: readonly Line[]): readonly Line[] => verbose && !quiet ? lines : [];
    const normal = (...lines: readonly Line[]): readonly Line[] => quiet ? [] : lines;
    const stepInChange = ({ id, title, index, total }: StepName): string =>
      `${event.service}: ${now.change} — ${
        ids ? `step ${index}/${total} ${id}${placeText(now.on.get(id), id)}` : title
      }`;
    /** A step's line does not name its change, which has its own line above the steps. */
    const step = (name: StepName): string => ids ? stepInChange(name) : `${event.service}:   ${name.title}`;
    /** The progress count at the end of a finished step's line, such as " (2/5)". */
    const progress = ({ id }: StepName): string => {
      // Show no count for a step outside the change, such as the start of a member that has stopped meanwhile.
      if (now.titles.size > 0 && !now.titles.has(id)) return "";
      if (now.finished.has(id)) return " (again)";
      now.finished.add(id);
      // Show no count without a change, because the hook `afterStart` may run outside any change.
      return ids || now.titles.size === 0 ? "" : ` (${now.finished.size}/${now.titles.size})`;
    };

    switch (event.event) {
      case "runStarted":
        return loud([`${event.service}: checking the hosts of ${event.config}`]);
      case "observed": {
        now.course = { ...now.course, seen: event };
        // Do not call the quorum lost yet: running members that cannot be queried prove nothing (S24). The end of the
        // run gives the verdict.
        const state = event.state === "lost" ? "no quorum seen" : event.state;
        const seen = `${event.service}: observed ${event.case} (${quorumLine(state, event.quorum)})`;
        if (now.seen === seen) return [];
        now.seen = seen;
        return loud([`${seen} in ${duration(event.ms)}`]);
      }
      case "changeStarted":
        now.change = changeLabel(event);
        // Forget the margin that was observed before the change, because it does not apply during the change.
        now.course = { refusals: [], recovered: now.course.recovered };
        now.on.clear();
        now.finished.clear();
        now.titles.clear();
        event.steps.forEach(({ id, title }) => now.titles.set(id, title));
        return normal([`${event.service}: ${now.change} — ${count(event.steps.length, "step")}`]);
      case "stepStarted":
        now.on.set(event.step.id, event.on);
        now.reportedAt.set(event.step.id, Date.parse(event.time));
        now.waiting = "";
        return loud(
          [`${step(event.step)} … started${ids ? `: ${event.step.title}` : ""}`],
          ...(event.command === undefined ? [] : hang("  $ ", event.command, "dim")),
        );
      case "stepSkipped":
        return normal([
          `${step(event.step)} … ${ids || event.unfinished ? `skipped: ${event.why}` : "not needed"}${
            progress(event.step)
          }`,
        ]);
      case "stepProgress":
        if (Date.parse(event.time) - (now.reportedAt.get(event.step.id) ?? 0) < PROGRESS_MS) return [];
        now.reportedAt.set(event.step.id, Date.parse(event.time));
        return normal([`${step(event.step)} … ${progressText(event)}`]);
      case "stepWaiting":
        if (now.waiting === event.why) return [];
        now.waiting = event.why;
        return normal([`${step(event.step)} … ${waitingText(event.why, ids)}`]);
      case "stepDone":
        return [
          ...normal([`${step(event.step)} … done in ${duration(event.ms)}${progress(event.step)}`]),
          ...(event.output?.trim() ? loud(...hang("  | ", event.output, "dim")) : []),
        ];
      case "stepFailed":
        now.on.set(event.step.id, event.failure.on);
        now.told = true;
        return [
          [["red", `${stepInChange(event.step)} … failed after ${duration(event.ms)}`]],
          ...failureBlock(event.failure),
        ];
      case "undone": {
        const what = ids ? event.step : `"${now.titles.get(event.step) ?? event.step}"`;
        return event.ok
          ? normal([`${event.service}: ${now.change} — undid ${what}: ${event.detail}`])
          : [[["red", `${event.service}: ${now.change} — could not undo ${what}: ${event.detail}`]]];
      }
      case "changeDone":
        if (isRecovery(event)) now.course = { ...now.course, recovered: true };
        return normal([`${event.service}: ${changeLabel(event)} … done in ${duration(event.ms)}`]);
      case "warned":
        return [[["yellow", `${event.service}: warning: `], event.text]];
      case "deleting": {
        const line = [`${event.service}: deleting ${event.path}, because ${WHY_DELETED[event.reason]}`];
        return isRoutineDeletion(event) ? loud(line) : normal(line);
      }
      case "stabilizing":
        return loud([
          `${event.service}: waiting until all members have been healthy for ${duration(event.ms)}`,
        ]);
      case "refused": {
        now.told = true;
        now.course = { ...now.course, refusals: event.refusals };
        const problem = now.course.recovered
          ? headlineOf(event.refusals) ?? "the next change has to wait"
          : problemText(event.refusals);
        return [[["yellow", `${event.service}: ${problem}`]], ...refusalBlock(event.refusals)];
      }
      case "quorumLost":
        now.told = true;
        now.course = { ...now.course, refusals: [event.refusal] };
        return [[["red", `${event.service}: the quorum is lost`]], ...refusalBlock([event.refusal])];
      case "leased":
        return loud([`${event.service}: has its lease, token ${event.token}`]);
      case "leaseless":
        return loud([
          `${event.service}: this service stores the leases and is down, so only the node locks are used: ${event.why}`,
        ]);
      case "yielded":
        now.told = true;
        return loud([
          `${event.service}: another run is changing this service (${event.holder}); to watch that run: quorate journal --follow`,
        ]);
      case "runEnded": {
        // A backup is a separate run. Its success must not read as the result of the run before it.
        if (event.isBackup && (event.outcome === "converged" || event.outcome === "steady")) return [];
        const line = lastLine(event, now.course, now.told);
        // `watch` finds the same wait in every pass.
        const isNewWait = event.waiting !== undefined && event.waiting !== waits.get(event.service);
        waits.set(event.service, event.waiting);
        if (isNewWait && event.why === undefined) return normal(line);
        if (event.outcome === "steady" && event.why !== undefined) {
          return [[["yellow", `${event.service}: nothing to do, but ${event.why}`]]];
        }
        if (event.outcome === "steady") return loud(line);
        if (event.outcome === "yielded") return now.told ? [] : loud(line);
        return event.outcome === "converged" && !now.course.recovered
          ? normal(line)
          : [...(event.diagnoses ?? []).flatMap(diagnosisSummary), line];
      }
      default: // of a newer version, in a journal
        return [];
    }
  };
}
