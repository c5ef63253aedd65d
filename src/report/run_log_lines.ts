/**
 * Events as plain lines: for logs, for mail from cron, for a terminal that can do no more. Without `verbose` a run
 * that had nothing to do says nothing.
 *
 * @module
 */
import { changeTitle, type NamedChange } from "../model/change.ts";
import type { Event, StepName } from "../model/event.ts";
import { diagnosisSummary } from "./diagnosis_text.ts";
import { headlineOf, isRecovery, problemText } from "./headline.ts";
import { type Course, lastLine } from "./last_line.ts";
import { failureBlock, refusalBlock } from "./refusal_text.ts";
import { hang, type Line } from "./lines.ts";
import { count, placeText, quorumLine } from "./format.ts";
import { progressText } from "./progress.ts";
import { duration } from "../model/duration.ts";

interface Loudness {
  /** Only what went wrong. */
  readonly quiet: boolean;
  /** Also what was seen, each command, and that there was nothing to do. */
  readonly verbose: boolean;
  /** Name steps and changes by their ids, not by their titles. Default: `verbose`. */
  readonly ids?: boolean;
}

/** A log gets the progress of a step only at this interval. */
const PROGRESS_MS = 15_000;

/** The progress of one run. */
interface At {
  change: string;
  /** Step id → the node that it runs on: several may run at once. */
  readonly on: Map<string, string>;
  /** Step id → the time of its start, or of its last line of progress. */
  readonly reportedAt: Map<string, number>;
  waiting: string;
  seen: string;
  /** Steps run side by side, so their progress is counted, not numbered. */
  readonly finished: Set<string>;
  readonly titles: Map<string, string>;
  /** Why the run ends as it does was told already. */
  told: boolean;
  hasOnlyTasks: boolean;
  course: Course;
}

/** The title of a step already says what it waits for, but its id does not. */
function waitingText(why: string, ids: boolean): string {
  const detail = why.replace(ids ? /^waiting: / : /^(waiting: )?(until [^;]*(; )?)?/, "");
  return detail === "" ? "waiting" : `waiting: ${detail}`;
}

/** Makes a renderer: it remembers what each service is at, so events are given to it in their order. */
export function plain({ quiet, verbose, ids = verbose }: Loudness): (event: Event) => readonly Line[] {
  /** The services whose last run has converged. */
  const converged = new Set<string>();
  const at = new Map<string, At>();
  const nameOf = (change: NamedChange): string =>
    ids ? `${change.case} ${change.subject}` : changeTitle(change);
  return (e) => {
    // Under `watch`, a backup goes on beside later runs of its service.
    const key = `${e.service} ${e.run}`;
    const now: At = (e.event === "runStarted" ? undefined : at.get(key)) ?? {
      change: "",
      on: new Map(),
      reportedAt: new Map(),
      waiting: "",
      seen: "",
      finished: new Set(),
      titles: new Map(),
      told: false,
      hasOnlyTasks: true,
      course: { refusals: [], recovered: false },
    };
    if (e.event === "runEnded") at.delete(key);
    else at.set(key, now);
    const loud = (...lines: readonly Line[]): readonly Line[] => verbose && !quiet ? lines : [];
    const normal = (...lines: readonly Line[]): readonly Line[] => quiet ? [] : lines;
    const stepInChange = ({ id, title, index, total }: StepName): string =>
      `${e.service}: ${now.change} — ${
        ids ? `step ${index}/${total} ${id}${placeText(now.on.get(id), id)}` : title
      }`;
    /** The change has a line of its own above its steps. */
    const step = (name: StepName): string => ids ? stepInChange(name) : `${e.service}:   ${name.title}`;
    /** The end of the line of a finished step. */
    const progress = ({ id }: StepName): string => {
      // A member may be started beside the steps of a change.
      if (now.titles.size > 0 && !now.titles.has(id)) return "";
      if (now.finished.has(id)) return " (again)";
      now.finished.add(id);
      return ids ? "" : ` (${now.finished.size}/${now.titles.size})`;
    };

    switch (e.event) {
      case "runStarted":
        return loud([`${e.service}: checking the hosts of ${e.config}`]);
      case "observed": {
        now.course = { ...now.course, seen: e };
        // Members that run and cannot be read are no proof of a lost quorum (S24): the end of the run says what it is.
        const state = e.state === "lost" ? "no quorum seen" : e.state;
        const seen = `${e.service}: observed ${e.case} (${quorumLine(state, e.quorum)})`;
        if (now.seen === seen) return [];
        now.seen = seen;
        return loud([`${seen} in ${duration(e.ms)}`]);
      }
      case "changeStarted":
        now.change = nameOf(e);
        now.hasOnlyTasks &&= e.case === "task";
        // The margin that was observed before a change does not hold during it.
        now.course = { refusals: [], recovered: now.course.recovered };
        now.on.clear();
        now.finished.clear();
        now.titles.clear();
        e.steps.forEach(({ id, title }) => now.titles.set(id, title));
        return normal([`${e.service}: ${now.change} — ${count(e.steps.length, "step")}`]);
      case "stepStarted":
        now.on.set(e.step.id, e.on);
        now.reportedAt.set(e.step.id, Date.parse(e.time));
        now.waiting = "";
        return loud(
          [`${step(e.step)} … started${ids ? `: ${e.step.title}` : ""}`],
          ...(e.command === undefined ? [] : hang("  $ ", e.command, "dim")),
        );
      case "stepSkipped":
        return normal([`${step(e.step)} … ${ids ? `skipped: ${e.why}` : "not needed"}${progress(e.step)}`]);
      case "stepProgress":
        if (Date.parse(e.time) - (now.reportedAt.get(e.step.id) ?? 0) < PROGRESS_MS) return [];
        now.reportedAt.set(e.step.id, Date.parse(e.time));
        return normal([`${step(e.step)} … ${progressText(e)}`]);
      case "stepWaiting":
        if (now.waiting === e.why) return [];
        now.waiting = e.why;
        return normal([`${step(e.step)} … ${waitingText(e.why, ids)}`]);
      case "stepDone":
        return [
          ...normal([`${step(e.step)} … done in ${duration(e.ms)}${progress(e.step)}`]),
          ...(e.output?.trim() ? loud(...hang("  | ", e.output, "dim")) : []),
        ];
      case "stepFailed":
        now.on.set(e.step.id, e.failure.on);
        now.told = true;
        return [
          [["red", `${stepInChange(e.step)} … failed after ${duration(e.ms)}`]],
          ...failureBlock(e.failure),
        ];
      case "undone": {
        const what = ids ? e.step : `"${now.titles.get(e.step) ?? e.step}"`;
        return e.ok
          ? normal([`${e.service}: ${now.change} — undid ${what}: ${e.detail}`])
          : [[["red", `${e.service}: ${now.change} — could not undo ${what}: ${e.detail}`]]];
      }
      case "changeDone":
        if (isRecovery(e)) now.course = { ...now.course, recovered: true };
        return normal([`${e.service}: ${nameOf(e)} … done in ${duration(e.ms)}`]);
      case "warned":
        return [[["yellow", `${e.service}: warning: `], e.text]];
      case "stabilizing":
        return loud([`${e.service}: waiting until all members have been healthy for ${duration(e.ms)}`]);
      case "refused": {
        now.told = true;
        now.course = { ...now.course, refusals: e.refusals };
        const problem = now.course.recovered
          ? headlineOf(e.refusals) ?? "the next change has to wait"
          : problemText(e.refusals);
        return [[["yellow", `${e.service}: ${problem}`]], ...refusalBlock(e.refusals)];
      }
      case "quorumLost":
        now.told = true;
        now.course = { ...now.course, refusals: [e.refusal] };
        return [[["red", `${e.service}: the quorum is lost`]], ...refusalBlock([e.refusal])];
      case "leased":
        return loud([`${e.service}: has its lease, token ${e.token}`]);
      case "leaseless":
        return loud([
          `${e.service}: this service stores the leases and is down, so only the node locks are used: ${e.why}`,
        ]);
      case "yielded":
        now.told = true;
        return loud([
          `${e.service}: another run is changing this service (${e.holder}); to watch that run: quorate journal --follow`,
        ]);
      case "runEnded": {
        // A backup is a run of its own. Its changes have their lines, and the run before has said "converged".
        const followsConverged = converged.delete(e.service);
        if (e.outcome === "converged") {
          converged.add(e.service);
          if (followsConverged && now.hasOnlyTasks && e.why === undefined) return [];
        }
        const line = lastLine(e, now.course, now.told);
        if (e.outcome === "steady" && e.why !== undefined) {
          return [[["yellow", `${e.service}: nothing to do, but ${e.why}`]]];
        }
        if (e.outcome === "steady") return loud(line);
        if (e.outcome === "yielded") return now.told ? [] : loud(line);
        return e.outcome === "converged" && !now.course.recovered
          ? normal(line)
          : [...(e.diagnoses ?? []).flatMap(diagnosisSummary), line];
      }
      default: // of a newer version, in a journal
        return [];
    }
  };
}
