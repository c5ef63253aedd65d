/**
 * The history of a service on the status page: a chart with a list of its incidents, and a timeline that has a
 * zoomed-in chart of each incident. An outage of seconds is only a line in the chart of a day, so its times are always
 * written out.
 *
 * @module
 */
import { duration } from "../../../model/text/duration.ts";
import { incidentLength } from "../../history/incident_length.ts";
import { count } from "../../../report/format.ts";
import { escaped, spanHtml, withCode } from "../../../report/html.ts";
import type { History, Incident, Period, TimelineEntry } from "../../history/types.ts";
import { chartHtml, clockOf, dayOf, legendHtml, overlaps, periodText, signHtml, timeOf } from "./chart.ts";
import { gridHtml } from "./table.ts";

export const DAY_MS = 86_400_000;
/** Limits on the size of the page, however much has happened. The page says what it leaves out. */
const MOST_INCIDENTS = 12;
const MOST_LINES = 40;

/** The unplanned incidents in a period. Stops that Quorate has planned appear only as lines of the timeline. */
export const faultsIn = (history: History, period: Period = history): readonly Incident[] =>
  history.incidents.filter((incident) => !incident.planned && overlaps(incident, period));

/** The incidents that the page shows, and a period that covers them and the last day. */
function shownOf(history: History): { readonly incidents: readonly Incident[]; readonly period: Period } {
  const incidents = faultsIn(history).slice(-MOST_INCIDENTS);
  const { toMs } = history;
  const firstMs = incidents[0]?.fromMs ?? toMs;
  const fromMs = Math.max(history.fromMs, Math.min(toMs - DAY_MS, firstMs - (toMs - firstMs) / 20));
  return { incidents, period: { fromMs: Math.round(fromMs), toMs } };
}

const anchorOf = ({ service, id }: Incident): string => `incident-${service}-${id}`;
const lasted = (incident: Incident): string =>
  `${incidentLength(incident, duration)}${incident.ongoing ? " so far" : ""}`;

function impactHtml({ lostMs, reducedMs, unknownMs, unstable }: Incident): string {
  const parts = [
    lostMs > 0 ? `<b class="red">quorum lost for ${duration(lostMs)}</b>` : "",
    unstable ? "<span>unstable</span>" : "",
    reducedMs > 0 ? `<span>fault tolerance reduced for ${duration(reducedMs)}</span>` : "",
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
  const flags = incidents.map((incident, index) => ({
    atMs: incident.fromMs,
    number: index + 1,
    anchor: anchorOf(incident),
  }));
  const rows = incidents.map((incident, index) => [
    `<a class="number" href="#${escaped(anchorOf(incident))}">${index + 1}</a>`,
    timeOf(incident.fromMs),
    lasted(incident),
    impactHtml(incident),
    escaped(incident.cause),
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

const isRoutine = (entry: TimelineEntry): boolean => entry.kind === "backup" && !entry.failed;

/** Drops repeated entries, because hourly backups would bury the other lines. */
function withoutRepeats(entries: readonly TimelineEntry[]): readonly TimelineEntry[] {
  const groups: [TimelineEntry, ...TimelineEntry[]][] = [];
  for (const entry of entries) {
    const group = groups.at(-1);
    if (group !== undefined && isRoutine(group[0]) && isRoutine(entry)) group.push(entry);
    else groups.push([entry]);
  }
  return groups.map(([first, ...repeats]) => {
    const last = repeats.at(-1);
    if (last === undefined) return first;
    return { ...first, text: `${repeats.length + 1} backups, the last at ${timeOf(last.atMs)}` };
  });
}

/**
 * Renders timeline entries. A line shows its date only if that differs from the line before it. `day` is the date that
 * the reader has already seen.
 */
function linesHtml(entries: readonly TimelineEntry[], day?: string): string {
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
  const heading = ongoing ? `Since ${timeOf(fromMs)}` : periodText(incident);
  const length = spanHtml(ongoing ? ["red", `ongoing, ${lasted(incident)}`] : ["dim", lasted(incident)]);
  const start = lastHealthyMs === undefined ? "" : `It began after the check at ${timeOf(lastHealthyMs)}. `;
  const half = MOST_LINES / 2;
  const command = `quorate journal ${id}`;
  return [
    `<article class="incident${incident.lostMs > 0 ? " outage" : ""}" id="${escaped(anchorOf(incident))}">\n`,
    `<h4><span class="number">${number}</span> ${heading} ${length}</h4>\n`,
    `<p>${impactHtml(incident)}</p>\n<p><b>Cause:</b> ${escaped(incident.cause)}</p>\n`,
    chartHtml(history, closer),
    entries.length <= MOST_LINES ? linesHtml(entries, dayOf(fromMs)) : [
      linesHtml(entries.slice(0, half), dayOf(fromMs)),
      omittedHtml(count(entries.length - MOST_LINES, "line"), command),
      linesHtml(entries.slice(-half)),
    ].join(""),
    `<p class="dim note">${start}Full report: <code>${escaped(command)}</code></p>\n</article>\n`,
  ].join("");
}

/** The incidents in full, and what happened between them, the oldest first. */
export function timelineHtml(history: History | undefined): string {
  if (history === undefined) return "";
  const { incidents, period } = shownOf(history);
  const key = ({ atMs, text }: TimelineEntry): string => `${atMs} ${text}`;
  const listed = new Set(incidents.flatMap(({ entries }) => entries.map(key)));
  const others = history.entries.filter((entry) => entry.atMs >= period.fromMs && !listed.has(key(entry)));
  if (others.length + incidents.length === 0) return "";
  // Group the other entries by the index of the incident that follows them.
  const gaps = Map.groupBy(others, ({ atMs }) => incidents.filter(({ fromMs }) => fromMs <= atMs).length);
  const gapHtml = (index: number): string => {
    const lines = withoutRepeats(gaps.get(index) ?? []);
    const before = incidents[index - 1];
    return lines.length <= MOST_LINES
      ? linesHtml(lines, before && dayOf(before.toMs))
      : omittedHtml(count(lines.length - MOST_LINES, "line"), "quorate journal") +
        linesHtml(lines.slice(-MOST_LINES));
  };
  return `<h3>Timeline <small>oldest first, UTC</small></h3>\n${gapHtml(0)}${
    incidents.map((incident, index) => incidentHtml(history, incident, index + 1) + gapHtml(index + 1)).join(
      "",
    )
  }`;
}
