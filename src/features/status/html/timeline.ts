/**
 * The history of a service on the status page: a chart with a list of its incidents, and a timeline that has a closer chart of
 * each incident. An outage of seconds is only a line in the chart of a day, so its times are always written out.
 *
 * @module
 */
import { duration } from "../../../model/duration.ts";
import { count } from "../../../report/format.ts";
import { escaped, spanHtml, withCode } from "../../../report/html.ts";
import type { Entry, History, Incident, Period } from "../../history/types.ts";
import { chartHtml, clockOf, dayOf, legendHtml, overlaps, periodText, signHtml, timeOf } from "./chart.ts";
import { gridHtml } from "./table.ts";

export const DAY_MS = 86_400_000;
/** The page keeps its size however much has happened. It says what it leaves out. */
const INCIDENTS = 12;
const LINES = 40;

/** Stops that Quorate has planned are lines of the timeline, and no incidents on the page. */
export const faultsIn = (history: History, period: Period = history): readonly Incident[] =>
  history.incidents.filter((one) => !one.planned && overlaps(one, period));

/** The incidents that the page shows, and a period that covers them and the last day. */
function shownOf(history: History): { readonly incidents: readonly Incident[]; readonly period: Period } {
  const incidents = faultsIn(history).slice(-INCIDENTS);
  const { toMs } = history;
  const firstMs = incidents[0]?.fromMs ?? toMs;
  const fromMs = Math.max(history.fromMs, Math.min(toMs - DAY_MS, firstMs - (toMs - firstMs) / 20));
  return { incidents, period: { fromMs: Math.round(fromMs), toMs } };
}

const anchorOf = ({ service, id }: Incident): string => `incident-${service}-${id}`;
const lasted = ({ fromMs, toMs, ongoing }: Incident): string =>
  `${duration(toMs - fromMs)}${ongoing ? " so far" : ""}`;

function impactHtml({ lostMs, reducedMs, unknownMs, unstable }: Incident): string {
  const parts = [
    lostMs > 0 ? `<b class="red">quorum lost for ${duration(lostMs)}</b>` : "",
    unstable ? "<span>unstable</span>" : "",
    reducedMs > 0 ? `<span>margin reduced for ${duration(reducedMs)}</span>` : "",
    unknownMs > 0 ? `<span>unknown for ${duration(unknownMs)}</span>` : "",
  ];
  return `<span class="impact">${parts.filter((part) => part !== "").join(", ")}</span>`;
}

const PRECISION =
  `<p class="dim note">Times are those of checks. A fault may have begun or ended at any time since the check before.</p>\n`;

/** The chart of the whole period, and one row for each incident. */
export function historyHtml(history: History | undefined): string {
  if (history === undefined) return "";
  if (history.quorum.length === 0) {
    return `<h3>History</h3>\n<p class="dim">${
      withCode("Nothing is recorded yet. `quorate apply` and `quorate watch` record the history.")
    }</p>\n`;
  }
  const { incidents, period } = shownOf(history);
  const earlier = faultsIn(history).length - incidents.length;
  const flags = incidents.map((one, i) => ({ atMs: one.fromMs, number: i + 1, anchor: anchorOf(one) }));
  const rows = incidents.map((one, index) => [
    `<a class="number" href="#${escaped(anchorOf(one))}">${index + 1}</a>`,
    timeOf(one.fromMs),
    lasted(one),
    impactHtml(one),
    escaped(one.cause),
  ]);
  return [
    `<h3>History <small>${periodText(period)} UTC</small></h3>\n`,
    chartHtml(history, period, flags),
    legendHtml(history, period),
    rows.length === 0
      ? `<p class="dim">No incident was recorded in this period.</p>\n`
      : gridHtml("incidents", ["", "BEGAN", "LASTED", "EFFECT", "CAUSE"], rows) + PRECISION,
    earlier === 0 ? "" : omittedHtml(`${count(earlier, "earlier incident")}`, "quorate journal"),
  ].join("");
}

const omittedHtml = (what: string, command: string): string =>
  `<p class="dim">Not shown: ${what}. Run <code>${escaped(command)}</code>.</p>\n`;

const isRoutine = (entry: Entry | undefined): boolean => entry?.kind === "backup" && !entry.failed;

/** Hourly backups would bury the other lines. */
function withoutRepeats(entries: readonly Entry[]): readonly Entry[] {
  let first = 0;
  return entries.flatMap((entry, index) => {
    if (!isRoutine(entry) || !isRoutine(entries[index - 1])) first = index;
    if (isRoutine(entry) && isRoutine(entries[index + 1])) return [];
    const start = entries[first] ?? entry;
    return first === index
      ? entry
      : { ...start, text: `${index - first + 1} backups, the last at ${timeOf(entry.atMs)}` };
  });
}

/** A line has its date if that differs from the line before it. `day` is the date that the reader has already seen. */
function linesHtml(entries: readonly Entry[], day?: string): string {
  const lines = entries.map((entry, index) => {
    const before = entries[index - 1];
    const today = dayOf(entry.atMs);
    const heading = today === (before === undefined ? day : dayOf(before.atMs))
      ? ""
      : `<li class="day">${today}</li>`;
    return `${heading}<li class="of-${entry.kind}"><time>${clockOf(entry.atMs)}</time><span>${
      signHtml(entry)
    }</span><span>${withCode(entry.text)}</span></li>\n`;
  });
  return lines.length === 0 ? "" : `<ol class="lines">\n${lines.join("")}</ol>\n`;
}

function incidentHtml(history: History, incident: Incident, number: number): string {
  const { fromMs, toMs, lastHealthyMs, ongoing, id } = incident;
  const margin = Math.max(2000, Math.round((toMs - fromMs) / 6));
  const closer = {
    fromMs: Math.max(history.fromMs, fromMs - margin),
    toMs: Math.min(history.toMs, toMs + margin),
  };
  const entries = withoutRepeats(incident.entries);
  const half = LINES / 2;
  const command = `quorate journal ${id}`;
  return [
    `<article class="incident${incident.lostMs > 0 ? " outage" : ""}" id="${escaped(anchorOf(incident))}">\n`,
    `<h4><span class="number">${number}</span> ${
      ongoing ? `Since ${timeOf(fromMs)}` : periodText(incident)
    } ${spanHtml(ongoing ? ["red", `ongoing, ${lasted(incident)}`] : ["dim", lasted(incident)])}</h4>\n`,
    `<p>${impactHtml(incident)}</p>\n<p><b>Cause:</b> ${escaped(incident.cause)}</p>\n`,
    chartHtml(history, closer),
    entries.length <= LINES ? linesHtml(entries, dayOf(fromMs)) : [
      linesHtml(entries.slice(0, half), dayOf(fromMs)),
      omittedHtml(count(entries.length - LINES, "line"), command),
      linesHtml(entries.slice(-half)),
    ].join(""),
    `<p class="dim note">${
      lastHealthyMs === undefined ? "" : `It began after the check at ${timeOf(lastHealthyMs)}. `
    }Full report: <code>${escaped(command)}</code></p>\n</article>\n`,
  ].join("");
}

/** The incidents in full, and what happened between them, the oldest first. */
export function timelineHtml(history: History | undefined): string {
  if (history === undefined) return "";
  const { incidents, period } = shownOf(history);
  const key = ({ atMs, text }: Entry): string => `${atMs} ${text}`;
  const listed = new Set(incidents.flatMap(({ entries }) => entries.map(key)));
  const others = history.entries.filter((entry) => entry.atMs >= period.fromMs && !listed.has(key(entry)));
  if (others.length + incidents.length === 0) return "";
  // The index of the incident that follows an entry.
  const gaps = Map.groupBy(others, ({ atMs }) => incidents.filter(({ fromMs }) => fromMs <= atMs).length);
  const gapHtml = (index: number): string => {
    const lines = withoutRepeats(gaps.get(index) ?? []);
    const before = incidents[index - 1];
    return lines.length <= LINES
      ? linesHtml(lines, before && dayOf(before.toMs))
      : omittedHtml(count(lines.length - LINES, "line"), "quorate journal") + linesHtml(lines.slice(-LINES));
  };
  return `<h3>Timeline <small>oldest first, UTC</small></h3>\n${gapHtml(0)}${
    incidents.map((one, i) => incidentHtml(history, one, i + 1) + gapHtml(i + 1)).join("")
  }`;
}
