/**
 * Renders one frame of the live list: a panel for each service, with a row for each step.
 *
 * @module
 */
import { duration } from "../model/text/duration.ts";
import { count, placeText } from "./format.ts";
import type { Line, Span } from "./lines.ts";

export interface ChecklistRow {
  readonly id: string;
  readonly title: string;
  readonly mark: "open" | "active" | "done" | "skipped" | "failed";
  readonly on: string;
  readonly sinceMs: number;
  /** How long the step took, once it has ended. */
  readonly ms: number;
  /** Why the step is waiting, or was skipped. */
  readonly why: string;
}

export interface Panel {
  readonly service: string;
  readonly title: string;
  readonly sinceMs: number;
  readonly rows: readonly ChecklistRow[];
}

interface Signs {
  readonly spin: readonly string[];
  readonly marks: Readonly<Record<Exclude<ChecklistRow["mark"], "active">, Span>>;
}
export const unicodeSigns: Signs = {
  spin: [..."⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏"],
  marks: { open: ["dim", "·"], done: ["green", "✓"], skipped: ["dim", "–"], failed: ["red", "✗"] },
};
export const asciiSigns: Signs = {
  spin: [..."|/-\\"],
  marks: { open: ["dim", "."], done: ["green", "+"], skipped: ["dim", "-"], failed: ["red", "x"] },
};
const FRAME_MS = 100;

export interface Frame {
  readonly signs: Signs;
  /** Rows show the ids of their steps instead of the titles. */
  readonly verbose: boolean;
  readonly nowMs: number;
}

/** Renders the panels in at most `height` lines. If they do not fit, each shrinks to one line. */
export function panelLines(panels: readonly Panel[], height: number, frame: Frame): readonly Line[] {
  const expanded = panels.flatMap((panel) => expandedLines(panel, frame));
  if (expanded.length <= height) return expanded;
  const collapsed = panels.map((panel) => collapsedLine(panel, frame));
  if (collapsed.length <= height) return collapsed;
  const shown = collapsed.slice(0, height - 1);
  return [...shown, [["dim", `… and ${count(panels.length - shown.length, "more service")}`]]];
}

const expandedLines = (panel: Panel, frame: Frame): readonly Line[] => [
  [...heading(panel, frame), ["dim", `  ${duration(frame.nowMs - panel.sinceMs)}`]],
  ...panel.rows.map((row) => rowLine(row, frame)),
];

function collapsedLine(panel: Panel, frame: Frame): Line {
  const index = panel.rows.findIndex(({ mark }) => mark === "active");
  const active = panel.rows[index];
  if (active === undefined) return heading(panel, frame);
  return [...heading(panel, frame), ` ${index + 1}/${panel.rows.length}`, ...rowText(active, frame)];
}

const heading = ({ service, title }: Panel, frame: Frame): Line => [spinner(frame), ` ${service}: ${title}`];

export function rowLine(row: ChecklistRow, frame: Frame): Line {
  const sign = row.mark === "active" ? spinner(frame) : frame.signs.marks[row.mark];
  return ["  ", sign, ...rowText(row, frame)];
}

function rowText(row: ChecklistRow, { verbose, nowMs }: Frame): Line {
  const label = verbose ? row.id + placeText(row.on, row.id) : row.title;
  const hasStarted = row.mark !== "open" && row.mark !== "skipped";
  const elapsedMs = row.mark === "active" ? nowMs - row.sinceMs : row.ms;
  return [
    " ",
    hasStarted ? label : ["dim", label],
    ["dim", hasStarted ? `  ${duration(elapsedMs)}` : ""],
    row.why === "" ? "" : ["dim", ` — ${row.why}`],
  ];
}

function spinner({ signs: { spin }, nowMs }: Frame): Span {
  return ["cyan", spin[Math.floor(nowMs / FRAME_MS) % spin.length] ?? ""];
}
