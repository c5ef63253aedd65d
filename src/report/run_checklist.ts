/**
 * The live list of a terminal as a pure state machine: events go in, lines come out. `onEvent` returns the lines that
 * stay on the screen permanently. `render` returns those that are drawn below them, and replaced at the next tick.
 *
 * @module
 */
import { changeTitle } from "../model/runs/change.ts";
import type { Event } from "../model/runs/event.ts";
import {
  asciiSigns,
  type ChecklistRow,
  type Frame,
  type Panel,
  panelLines,
  rowLine,
  unicodeSigns,
} from "./checklist_panels.ts";
import { isRecovery } from "./headline.ts";
import { type Course, resultOf } from "./last_line.ts";
import { progressText } from "./progress.ts";
import { plain } from "./run_log_lines.ts";
import type { Line } from "./lines.ts";
import { count } from "./format.ts";
import { duration } from "../model/text/duration.ts";

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export interface Live {
  onEvent(event: Event, nowMs: number): readonly Line[];
  render(nowMs: number, size: Size): readonly Line[];
}

/** Creates a live list. If `unicode` is false, it uses only ASCII symbols. */
export function liveList(options: { readonly verbose: boolean; readonly unicode: boolean }): Live {
  const signs = options.unicode ? unicodeSigns : asciiSigns;
  const log = plain({ quiet: false, verbose: true, ids: options.verbose });
  const courses = new Map<string, Course>();
  const panels = new Map<string, Panel>();
  const frameAt = (nowMs: number): Frame => ({ signs, verbose: options.verbose, nowMs });

  return {
    onEvent(event, nowMs) {
      // Pass every event to the log renderer, because it tracks the state of each service.
      const logLines = log(event);
      const verboseLines = options.verbose ? logLines : [];
      const panel = panels.get(event.service) ??
        { service: event.service, title: "checking", sinceMs: nowMs, rows: [] };
      const course = courses.get(event.service) ?? { refusals: [], recovered: false };
      const updatePanel = (change: Partial<Panel>): Panel => {
        const next = { ...panel, ...change };
        panels.set(event.service, next);
        return next;
      };
      // Find rows by step id, not by number, because a recovery runs its steps in two parts, and numbers each part from
      // 1.
      const updateRow = (id: string, change: Partial<ChecklistRow>): Panel =>
        updatePanel({ rows: panel.rows.map((row) => row.id === id ? { ...row, ...change } : row) });
      switch (event.event) {
        case "runStarted":
          updatePanel({ title: "checking", sinceMs: nowMs, rows: [] });
          return verboseLines;
        case "observed":
          updatePanel({});
          return verboseLines;
        case "changeStarted": {
          const open = { mark: "open", on: "", sinceMs: nowMs, ms: 0, why: "" } as const;
          const rows = event.steps.map(({ id, title }) => ({ id, title, ...open }));
          updatePanel({ title: changeTitle(event), sinceMs: nowMs, rows });
          return [];
        }
        case "stepStarted":
          updateRow(event.step.id, { mark: "active", on: event.on, sinceMs: nowMs });
          return verboseLines;
        case "stepWaiting":
          updateRow(event.step.id, { why: event.why });
          return [];
        case "stepProgress":
          updateRow(event.step.id, { why: progressText(event) });
          return [];
        case "stepSkipped":
          updateRow(event.step.id, {
            mark: "skipped",
            why: options.verbose || event.unfinished ? event.why : "not needed",
          });
          return [];
        case "stepDone":
          updateRow(event.step.id, { mark: "done", ms: event.ms, why: "" });
          return verboseLines;
        case "stepFailed": {
          const { rows } = updateRow(event.step.id, { mark: "failed", ms: event.ms, why: "" });
          updatePanel({ title: "stopping", rows: [] });
          return [...rows.map((row) => rowLine(row, frameAt(nowMs))), ...logLines];
        }
        case "changeDone":
          if (isRecovery(event)) courses.set(event.service, { refusals: [], recovered: true });
          updatePanel({ title: "checking again", sinceMs: nowMs, rows: [] });
          return [[
            signs.marks.done,
            ` ${event.service}: ${changeTitle(event)}`,
            // After a failed hook, the steps have been printed already.
            [
              "dim",
              `  ${panel.rows.length === 0 ? "" : `${count(panel.rows.length, "step")}, `}${
                duration(event.ms)
              }`,
            ],
          ]];
        case "stabilizing":
          updatePanel({
            title: `waiting until all members have been healthy for ${duration(event.ms)}`,
            sinceMs: nowMs,
            rows: [],
          });
          return [];
        case "runEnded": {
          panels.delete(event.service);
          courses.delete(event.service);
          const sign = signs.marks[resultOf(event, course)];
          return logLines.map((line, at) => at === logLines.length - 1 ? [sign, " ", ...line] : line);
        }
        case "refused":
          courses.set(event.service, { ...course, refusals: event.refusals });
          return logLines;
        default:
          return logLines;
      }
    },
    render: (nowMs, { rows }) => panelLines([...panels.values()], Math.max(rows - 1, 1), frameAt(nowMs)),
  };
}
