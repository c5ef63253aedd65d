/**
 * Draws a period of a service's history: the quorum, one lane for each member, and marks. It is HTML with positions in percent,
 * because the text of an SVG would shrink with the screen. Each state has its own shape or pattern.
 *
 * @module
 */
import { scaleUtc } from "d3-scale";
import { duration } from "../../../model/text/duration.ts";
import { escaped } from "../../../report/html.ts";
import type { History, MemberSpan, Period, QuorumSpan, TimelineMark } from "../../history/types.ts";

/** Formats the date in UTC, such as "2026-01-31". */
export const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);
/** Formats the time of day in UTC, such as "14:05:02". */
export const clockOf = (ms: number): string => new Date(ms).toISOString().slice(11, 19);
/** Formats a time in UTC, such as "2026-01-31 14:05:02". */
export const timeOf = (ms: number): string => `${dayOf(ms)} ${clockOf(ms)}`;
/** Formats a period, such as "2026-01-31 14:05:02 to 14:07:00". */
export const periodText = ({ fromMs, toMs }: Period): string =>
  `${timeOf(fromMs)} to ${dayOf(fromMs) === dayOf(toMs) ? clockOf(toMs) : timeOf(toMs)}`;

/** The keys are CSS classes. A later state is drawn over an earlier one, so that a short fault stays visible. */
const STATES = {
  healthy: "healthy",
  full: "all voters healthy",
  leader: "leader",
  learner: "no vote",
  unknown: "unknown",
  maintenance: "maintenance",
  reduced: "fault tolerance reduced",
  noQuorum: "without quorum",
  unhealthy: "unhealthy",
  unreachable: "unreachable",
  lost: "quorum lost",
} as const;
type State = keyof typeof STATES;
const ORDER = Object.keys(STATES);

const SIGNS = {
  change: ["◆", "change"],
  config: ["■", "config edit"],
  boot: ["▲", "host restart"],
  election: ["↻", "election"],
  exit: ["▼", "unplanned exit"],
  refusal: ["⊘", "wait or refusal"],
  backup: ["●", "backup"],
  failed: ["✕", "failed"],
} as const;
type Sign = keyof typeof SIGNS;

const signOf = (
  { kind, failed }: Pick<TimelineMark, "failed"> & { readonly kind: string },
): Sign | undefined =>
  failed && kind !== "refusal" ? "failed" : (Object.keys(SIGNS) as Sign[]).find((sign) => sign === kind);

/** The sign that the chart has for an entry of the timeline, if it has one. */
export function signHtml(entry: Parameters<typeof signOf>[0]): string {
  const sign = signOf(entry);
  return sign === undefined ? "" : `<span class="sign ${sign}">${SIGNS[sign][0]}</span>`;
}

interface Bar extends Period {
  readonly state: State;
  readonly detail: string | undefined;
}

function healthyState(role: MemberSpan["role"]): State {
  if (role === undefined || role === "voter") return "healthy";
  return role === "leader" ? "leader" : "learner";
}

const memberBar = ({ fromMs, toMs, health, role, version, evidence }: MemberSpan): Bar => ({
  fromMs,
  toMs,
  state: health === "healthy" ? healthyState(role) : health,
  detail: evidence ?? version,
});
const quorumBar = ({ fromMs, toMs, state, evidence }: QuorumSpan): Bar => ({
  fromMs,
  toMs,
  state,
  detail: evidence,
});

export const overlaps = (left: Period, right: Period): boolean =>
  left.fromMs <= right.toMs && left.toMs >= right.fromMs;
const within = <T extends Period>(spans: readonly T[], { fromMs, toMs }: Period): readonly T[] =>
  spans.filter((span) => span.fromMs <= toMs && span.toMs > fromMs);

/** Maps a time to a horizontal position, in percent. */
type Scale = (ms: number) => number;
const scaleOf = ({ fromMs, toMs }: Period) => scaleUtc([fromMs, toMs], [0, 100]).clamp(true);
const percent = (value: number): string => `${Number(value.toFixed(2))}%`;

/**
 * The resolution of the chart in percent, which is about two pixels. Items of one kind that are closer together are
 * drawn once, which limits the size of the page.
 */
const GRAIN = 0.25;

/** Joins the bars of a state that are too close to tell apart. */
function joined(bars: readonly Bar[], scale: Scale): readonly (Bar & { readonly parts: number })[] {
  const newest = new Map<State, number>();
  const all: (Bar & { readonly parts: number })[] = [];
  for (const bar of bars) {
    const at = newest.get(bar.state) ?? -1;
    const last = all[at];
    if (last !== undefined && scale(bar.fromMs) - scale(last.toMs) < GRAIN) {
      all[at] = { ...last, toMs: bar.toMs, parts: last.parts + 1 };
    } else {
      newest.set(bar.state, all.length);
      all.push({ ...bar, parts: 1 });
    }
  }
  return all.toSorted((left, right) => ORDER.indexOf(left.state) - ORDER.indexOf(right.state));
}

const place = ({ fromMs, toMs }: Period, scale: Scale): string =>
  `style="left:${percent(scale(fromMs))};width:${percent(scale(toMs) - scale(fromMs))}"`;

const barsHtml = (bars: readonly Bar[], scale: Scale): string =>
  joined(bars, scale).map((bar) => {
    const word = STATES[bar.state];
    const detail = bar.parts > 1 ? ", with changes in between" : ` (${duration(bar.toMs - bar.fromMs)})`;
    const title = `${word}: ${periodText(bar)}${detail}${
      bar.parts === 1 && bar.detail ? `: ${bar.detail}` : ""
    }`;
    // The CSS shows the label only if the bar is wide enough for it.
    const label = ["healthy", "full"].includes(bar.state)
      ? ""
      : `<b class="${word.length > 9 ? "long" : "short"}">${word}</b>`;
    return `<i class="bar ${bar.state}" ${place(bar, scale)} title="${escaped(title)}">${label}</i>`;
  }).join("");

function marksHtml(marks: readonly TimelineMark[], scale: Scale): string {
  const places = Map.groupBy(marks, (mark) => `${signOf(mark)} ${Math.round(scale(mark.atMs) / GRAIN / 4)}`);
  return [...places.values()].flatMap(([mark, ...more]) => {
    if (mark === undefined) return [];
    const title = `${timeOf(mark.atMs)}: ${mark.text}${more.length === 0 ? "" : `, and ${more.length} more`}`;
    return `<i class="mark" style="left:${percent(scale(mark.atMs))}" title="${escaped(title)}">${
      signHtml(mark)
    }</i>`;
  }).join("");
}

/** A numbered link above the lanes. */
interface Flag {
  readonly atMs: number;
  readonly number: number;
  readonly anchor: string;
}

/**
 * Distances in percent. Flags closer than `SAME_FLAG` are merged, and flags closer than `FLAG_WIDTH`, which would touch
 * on a phone, go to another row.
 */
const SAME_FLAG = 2.5;
const FLAG_WIDTH = 15;

function flagsHtml(flags: readonly Flag[], scale: Scale): string {
  const groups: { readonly first: Flag; last: Flag }[] = [];
  for (const flag of flags) {
    const group = groups.at(-1);
    if (group !== undefined && scale(flag.atMs) - scale(group.first.atMs) < SAME_FLAG) group.last = flag;
    else groups.push({ first: flag, last: flag });
  }
  const ends: number[] = [];
  const links = groups.map(({ first, last }) => {
    const left = scale(first.atMs);
    const free = ends.findIndex((end) => end <= left);
    const row = free < 0 ? ends.length : free;
    ends[row] = left + FLAG_WIDTH;
    return `<a class="flag" style="left:${percent(left)};--row:${row}" href="#${escaped(first.anchor)}">${
      first === last ? first.number : `${first.number}–${last.number}`
    }</a>`;
  });
  return `<div class="lane"><span>Incidents</span><div class="track flags" style="--rows:${ends.length}">${
    links.join("")
  }</div></div>\n`;
}

function axisOf(period: Period): { readonly grid: string; readonly labels: string } {
  const scale = scaleOf(period);
  // Drop the ticks at the edges, because their labels would overflow the chart.
  const ticks = scale.ticks(6).map(Number).filter((ms) => ms % 1000 === 0 && scale(ms) > 3 && scale(ms) < 97);
  const hasSeconds = ticks.some((ms) => ms % 60_000 !== 0);
  const text = (ms: number): string =>
    ms % 86_400_000 === 0 && !hasSeconds
      ? scale.tickFormat(0, "%b %-d")(new Date(ms))
      : clockOf(ms).slice(0, hasSeconds ? 8 : 5);
  // A phone has room for about three labels.
  const every = Math.ceil(ticks.length / 3);
  return {
    grid: ticks.map((ms) => `<i class="rule" style="left:${percent(scale(ms))}"></i>`).join(""),
    labels: ticks.map((ms, index) =>
      `<i class="tick${index % every === 0 ? "" : " minor"}" style="left:${percent(scale(ms))}">${
        text(ms)
      }</i>`
    ).join(""),
  };
}

const laneHtml = (name: string, track: string, kind = ""): string =>
  `<div class="lane ${kind}"><span>${escaped(name)}</span><div class="track">${track}</div></div>\n`;

/** What a chart of this period shows. */
function contentOf(history: History, period: Period) {
  return {
    quorum: within(history.quorum, period).map(quorumBar),
    lanes: history.lanes.map(({ member, spans }) => ({ member, bars: within(spans, period).map(memberBar) }))
      .filter(({ bars }) => bars.length > 0),
    marks: history.marks.filter((mark) =>
      mark.atMs >= period.fromMs && mark.atMs <= period.toMs && signOf(mark)
    ),
  };
}

function rowOf({ kind }: TimelineMark): string {
  if (kind === "backup") return "Backups";
  return kind === "change" ? "Changes" : "Events";
}

export function chartHtml(history: History, period: Period, flags: readonly Flag[] = []): string {
  const scale = scaleOf(period);
  const { grid, labels } = axisOf(period);
  const { quorum, lanes, marks } = contentOf(history, period);
  const bands = joined(quorum.filter(({ state }) => state === "lost"), scale)
    .map((bar) => `<i class="band" ${place(bar, scale)}></i>`);
  const rows = Map.groupBy(marks, rowOf);
  return [
    `<div class="chart">\n`,
    flags.length === 0 ? "" : flagsHtml(flags, scale),
    `<div class="plot"><div class="behind">${grid}${bands.join("")}</div>\n`,
    laneHtml("Quorum", barsHtml(quorum, scale), "whole"),
    ...lanes.map(({ member, bars }) => laneHtml(member, barsHtml(bars, scale), "member")),
    ...(["Changes", "Backups", "Events"] as const).map((name) =>
      rows.has(name) ? laneHtml(name, marksHtml(rows.get(name) ?? [], scale), "marks") : ""
    ),
    `</div>${laneHtml("UTC", labels, "axis")}</div>\n`,
  ].join("");
}

/** A small chart of the quorum alone, for the list of services. The time before the first record is shown as unknown. */
export function stripHtml(history: History | undefined, period: Period): string {
  const spans = within(history?.quorum ?? [], period);
  const firstMs = spans[0]?.fromMs ?? period.toMs;
  const before: readonly QuorumSpan[] = firstMs > period.fromMs
    ? [{ fromMs: period.fromMs, toMs: firstMs, state: "unknown" }]
    : [];
  return `<div class="track strip">${barsHtml([...before, ...spans].map(quorumBar), scaleOf(period))}</div>`;
}

const keysHtml = (states: ReadonlySet<string>, signs: ReadonlySet<string | undefined>): string =>
  `<p class="legend">${
    [
      ...Object.entries(STATES).filter(([state]) => states.has(state)).map(([state, word]) =>
        `<span><span class="key"><i class="bar ${state}"></i></span>${word}</span>`
      ),
      ...Object.entries(SIGNS).filter(([kind]) => signs.has(kind)).map(([kind, [, word]]) =>
        `<span>${signHtml({ kind })}${word}</span>`
      ),
    ].join(" ")
  }</p>\n`;

export const STRIP_LEGEND: string = keysHtml(new Set(["full", "reduced", "lost", "unknown"]), new Set());

/** Explains the states and signs that occur in this period. */
export function legendHtml(history: History, period: Period): string {
  const { quorum, lanes, marks } = contentOf(history, period);
  const states = [...quorum, ...lanes.flatMap(({ bars }) => bars)].map(({ state }) => state);
  return keysHtml(
    new Set(states.map((state) => state === "full" ? "healthy" : state)),
    new Set(marks.map(signOf)),
  );
}
