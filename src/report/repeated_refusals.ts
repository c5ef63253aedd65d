/**
 * Lets `watch` print a blocked change once, and again when its reason changes.
 *
 * @module
 */
import type { Event } from "../model/runs/event.ts";
import { lasting } from "./format.ts";
import type { Line } from "./lines.ts";

/** What one run has printed so far, or would have. */
interface Pass {
  readonly subjects: Set<string>;
  /** The lines that are held back while the run only repeats the last one. Undefined once it has differed. */
  held: Line[] | undefined;
  hasChecked: boolean;
}

/** Makes a filter for the lines of each event. It drops all lines of a run that only repeats the blocked run before it. */
export function withoutRepeats(): (event: Event, lines: readonly Line[]) => readonly Line[] {
  /** By service: the subjects of its last run, if that has changed nothing. */
  const blocked = new Map<string, ReadonlySet<string>>();
  const passes = new Map<string, Pass>();
  return (event, lines) => {
    const key = `${event.service} ${event.run}`;
    const pass = passes.getOrInsert(key, { subjects: new Set(), held: [], hasChecked: false });
    const subject = subjectOf(event);
    if (subject !== undefined) pass.subjects.add(subject);
    const isRepeated = subject === undefined || blocked.get(event.service)?.has(subject) === true;
    pass.hasChecked ||= event.event === "observed" || event.event === "refused";
    if (event.event === "runEnded") {
      passes.delete(key);
      // A backup is a separate run, which says nothing about the blocked change.
      if (pass.hasChecked && event.outcome !== "yielded") {
        blocked.set(
          event.service,
          event.changed === 0 && event.outcome !== "failed" ? pass.subjects : new Set(),
        );
      }
    }
    const { held } = pass;
    if (held === undefined) return lines;
    held.push(...lines);
    if (isRepeated) return [];
    pass.held = undefined;
    return held;
  };
}

/** What an event reports, without the times and counts that differ in every run. Undefined for mere progress. */
function subjectOf(event: Event): string | undefined {
  switch (event.event) {
    case "changeStarted":
    case "changeDone":
      return `${event.event} ${event.case} ${event.subject}`;
    case "stepStarted":
    case "stepFailed":
      return `${event.event} ${event.step.id}`;
    case "warned":
      return lasting(event.text);
    case "refused":
      return event.refusals.map(({ evidence }) => lasting(evidence)).join("\n");
    case "quorumLost":
      return lasting(event.refusal.evidence);
    case "runEnded":
      return `${event.outcome} ${lasting(event.why ?? "")}`;
    default:
      return undefined;
  }
}
