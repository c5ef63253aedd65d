/**
 * The history as text for a terminal, and one incident as Markdown.
 *
 * @module
 */
import { count } from "../../report/format.ts";
import { blank, type Line, type Style } from "../../report/lines.ts";
import { wrap } from "../../report/wrap.ts";
import { lengthText, timeText, UNCHECKED } from "./entries.ts";
import { incidentLength } from "./incident_length.ts";
import type { History, Incident, Period, TimelineEntry } from "./types.ts";

/** In a list, an incident with more entries than this is shown with only its first and its last entries. */
const MOST_ENTRIES = 30;

/** Formats `toMs`, and omits the date if it is the same as that of `fromMs`. */
function laterTime(fromMs: number, toMs: number): string {
  const [date] = timeText(fromMs).split(" ");
  return timeText(toMs).replace(`${date} `, "");
}

function kindOf({ planned, unstable, lostMs, reducedMs, entries }: Incident): string {
  if (planned) return "planned change";
  if (lostMs > 0 || entries.some(({ kind, failed }) => kind === "quorum" && failed)) return "quorum lost";
  if (unstable) return "unstable";
  return reducedMs > 0 ? "fault tolerance reduced" : "quorum unknown";
}

function factsOf(incident: Incident): readonly (readonly [string, string])[] {
  const { fromMs, toMs, ongoing, lastHealthyMs, cause, reducedMs, lostMs, unknownMs } = incident;
  const before = lastHealthyMs === undefined
    ? ""
    : `; last seen healthy at ${laterTime(fromMs, lastHealthyMs)}`;
  const noLoss = unknownMs > 0 || incident.unstable ? "no loss of quorum seen" : "quorum held";
  const impact = [
    lostMs > 0 ? `quorum lost for ${lengthText(lostMs)}` : noLoss,
    ...reducedMs > 0 ? [`fault tolerance reduced for ${lengthText(reducedMs)}`] : [],
    ...unknownMs > 0 ? [`unknown for ${lengthText(unknownMs)}`] : [],
  ];
  return [
    ["Began", `${timeText(fromMs)} UTC (first seen${before})`],
    [
      "Ended",
      ongoing
        ? "not by the last check"
        : `${laterTime(fromMs, toMs)}, after ${incidentLength(incident, lengthText)}`,
    ],
    ["Cause", cause],
    ["Impact", impact.join(", ")],
  ];
}

/** Wraps `text` behind `head`. A word that is longer than a line is broken. */
function hanging(head: string, text: string, width: number, style?: Style): readonly Line[] {
  const room = Math.max(width - head.length, 16);
  const pieces = (line: string): readonly string[] =>
    line.length <= room ? [line] : line.match(new RegExp(`.{1,${room}}`, "gu")) ?? [];
  return wrap(text, room).flatMap(pieces).map((line, at) => [
    at === 0 ? ["dim", head] : " ".repeat(head.length),
    style === undefined ? line : [style, line],
  ]);
}

const withRun = ({ text, run, kind }: TimelineEntry): string =>
  run !== undefined && kind === "change" && text.startsWith("`") ? `${text} (run ${run})` : text;

const styleOf = ({ failed }: TimelineEntry): Style | undefined => failed ? "red" : undefined;

export function incidentText(incident: Incident, width: number, isWhole = true): readonly Line[] {
  const { id, service, fromMs, entries } = incident;
  const omitted = isWhole ? 0 : entries.length - MOST_ENTRIES;
  const lines = (some: readonly TimelineEntry[]): readonly Line[] =>
    some.flatMap((item) =>
      hanging(`  ${laterTime(fromMs, item.atMs)}  `, withRun(item), width, styleOf(item))
    );
  return [
    ...hanging("", `Incident ${id} of service ${service}: ${kindOf(incident)}`, width, "bold"),
    ...factsOf(incident).flatMap(([label, text]) => hanging(`  ${label.padEnd(10)}`, text, width)),
    ...omitted <= 1 ? lines(entries) : [
      ...lines(entries.slice(0, MOST_ENTRIES / 2)),
      ...hanging("  …         ", `${omitted} more lines: \`quorate journal ${id}\``, width, "dim"),
      ...lines(entries.slice(-MOST_ENTRIES / 2)),
    ],
  ];
}

/**
 * The newest `most` incidents of the services, and five times as many other events, the oldest first. Planned changes are shown as events,
 * and backups only if they failed. Empty if Quorate has never seen a cluster.
 */
export function historyText(histories: readonly History[], most: number, width: number): readonly Line[] {
  const seen = histories.filter(({ lanes, incidents }) => lanes.length + incidents.length > 0);
  const incidents = seen.flatMap((item) => item.incidents).filter(({ planned }) => !planned)
    .toSorted((a, b) => a.fromMs - b.fromMs);
  const inIncidents = new Set(incidents.flatMap(({ entries }) => entries));
  const events = seen.flatMap(({ service, entries }) =>
    entries.filter((item) => !inIncidents.has(item) && (item.kind !== "backup" || item.failed))
      .map((item) => seen.length > 1 ? { ...item, text: `${service}: ${withRun(item)}` } : item)
  ).toSorted((a, b) => a.atMs - b.atMs);
  if (incidents.length + events.length === 0) return [];
  const shown = [...incidents.slice(-most), ...events.slice(-5 * most)];
  const timeOf = (item: Incident | TimelineEntry): number => "id" in item ? item.fromMs : item.atMs;
  // An event at the start of an incident, such as the end of an unchecked time, comes before it.
  const items = shown.toSorted((a, b) => timeOf(a) - timeOf(b) || Number("id" in a) - Number("id" in b));
  const omission = shown.length < incidents.length + events.length
    ? " Older entries are left out; --since or -n shows them."
    : "";
  return [
    ...hanging("", summaryOf(seen, incidents) + omission, width),
    ...items.flatMap((item, at) => {
      if ("id" in item) return [blank, ...incidentText(item, width, false)];
      const isAfterEvent = at > 0 && !("id" in (items[at - 1] ?? {}));
      return [
        ...isAfterEvent ? [] : [blank],
        ...hanging(`${timeText(item.atMs)}  `, withRun(item), width, styleOf(item)),
      ];
    }),
    blank,
    ...seen.flatMap(({ service, lastCheck }) =>
      lastCheck === undefined
        ? []
        : hanging(`${timeText(lastCheck.atMs)}  `, `last check of ${service}: ${lastCheck.text}`, width)
    ),
  ];
}

function summaryOf(histories: readonly History[], incidents: readonly Incident[]): string {
  const total = (spans: (history: History) => readonly Period[]): number =>
    histories.flatMap(spans).reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  const lostMs = total(({ quorum }) => quorum.filter(({ state }) => state === "lost"));
  const uncheckedMs = total(({ quorum }) => quorum.filter(({ evidence }) => evidence === UNCHECKED));
  const boots = histories.flatMap(({ marks }) => marks).filter(({ kind }) => kind === "boot").length;
  const facts = [
    count(incidents.length, "incident"),
    ...lostMs > 0 ? [`about ${lengthText(lostMs)} without a quorum`] : [],
    ...boots > 0 ? [count(boots, "host reboot")] : [],
    ...uncheckedMs > 0 ? [`${lengthText(uncheckedMs)} unchecked`] : [],
  ];
  const since = timeText(Math.min(...histories.map(({ fromMs }) => fromMs)));
  const scope = histories.length > 1 ? `, summed over ${histories.length} services` : "";
  return `Since ${since}${scope}: ${
    facts.join(", ")
  }. Times are in UTC; an event may be earlier than the check that saw it.`;
}

/** GitHub links a URL or a mail address even if it is escaped, but not in a code span. */
const AUTOLINK = /:\/\/|www\.|@/i;

/** Escapes text from hosts for Markdown, so that it cannot open a link, a tag, a code span or a table cell. */
const escaped = (text: string): string =>
  text.replaceAll(/[\s\p{Cc}\p{Cf}]+/gu, " ").split(/([ \\`|])/)
    .map((word) => AUTOLINK.test(word) ? `\`${word}\`` : word.replaceAll(/[\\`*_[\]<>|&~$]/g, "\\$&")).join(
      "",
    );

/** Escapes text for Markdown, but keeps each `quorate` command as a code span. */
const markdown = (text: string): string =>
  text.split(/(`quorate [\w ./=,:-]*`)/).map((part, at) => at % 2 === 1 ? part : escaped(part)).join("");

export function incidentMarkdown(incident: Incident): string {
  const { id, service, fromMs, entries } = incident;
  return [
    `# Incident ${id} of service ${escaped(service)}: ${kindOf(incident)}`,
    "",
    ...factsOf(incident).map(([label, text]) => `- **${label}:** ${markdown(text)}`),
    "",
    "## Timeline",
    "",
    "| Time (UTC) | Event |",
    "| --- | --- |",
    ...entries.map((item) => `| ${laterTime(fromMs, item.atMs)} | ${markdown(withRun(item))} |`),
    "",
    "Each time is that of the check that first saw the event. `quorate journal RUN` shows the steps of a run.",
    "",
  ].join("\n");
}
