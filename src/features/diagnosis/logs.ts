/**
 * Chooses the lines to quote from the logs of a member, its supervisor and the kernel.
 *
 * @module
 */
import { ERROR_KINDS, type LoggedError } from "../../model/problems/diagnosis.ts";
import { shapeOf } from "../../model/text/log_text.ts";
import { withoutPrefix } from "../../node/activity.ts";
import type { FatalLine, Service } from "../../playbook/contract/plugin.ts";
import { isoTime } from "./fact.ts";
import { type Gathered, linesOf, propertiesOf } from "./gather.ts";
import { ownNamesOf } from "./host_state.ts";
import { condensed, gistOf, lineOf, type LogEntry, withExceptions, withoutWriter } from "./log_entries.ts";
import { allLines, recentLines } from "./log_reading.ts";
import { emphasisOf, ERROR_SCORE, FATAL, kindOf, ROUTINE, scoreOf, STACK_FRAME } from "./log_scores.ts";
import type { Ranked } from "./ranking.ts";
import type { HealthyState } from "./record.ts";
import type { Secrets } from "./secrets.ts";

/** The score of the line that the plugin identifies as the reason for an exit. */
const EXIT_LINE_SCORE = 79;
/** The lowest score of a line that can count as the reason for an exit. A mere warning scores less. */
const LEAST_FATAL_SCORE = 60;
const USUAL_PENALTY = 35;
/** The penalty for the errors of a member that was stopped, because a stop makes it log lost connections. */
const STOPPED_PENALTY = 30;
const MOST_POINTS_FOR_REPEATS = 4;
const MOST_QUOTES = { log: 4, supervisor: 2, kernel: 2 } as const;
const WRITERS = { log: "member", supervisor: "supervisor", kernel: "kernel" } as const;
const LABELS = { log: "it logs", supervisor: "its supervisor logs", kernel: "the kernel logs" } as const;

type HealthyPeriod = Pick<HealthyState, "startedMs" | "atMs">;

/** Log entries that differ only in details, and the one quote that represents them. */
interface Group {
  readonly variants: readonly LogEntry[];
  readonly quote: Ranked;
}

/**
 * Chooses the log lines to quote, with errors before warnings. Lines that a healthy peer also logs, or that this member
 * logged while it was `healthy`, come last and are marked. They are dropped if there is another error. A routine line
 * is never quoted.
 */
export function quotesOf(
  own: Gathered,
  peers: readonly Gathered[],
  service: Pick<Service, "process" | "fatalLine">,
  secrets: Secrets,
  healthy?: HealthyPeriod,
): readonly Ranked[] {
  const usual = usualLines(own, peers, secrets, healthy);
  const lines = recentLines(own).map((line) => ({ ...line, text: secrets.scrub(line.text) }));
  const entries = withExceptions(lines.filter(({ from, text }) => from !== "log" || !STACK_FRAME.test(text)));
  const groups = groupsOf(entries, usual, service.process, own);
  const quotes = groups.map(({ quote }) => quote);

  if (wasStopped(own, lines)) {
    return bestOf(
      quotes.map((quote) =>
        quote.topic === "log" ? { ...quote, score: quote.score - STOPPED_PENALTY, error: undefined } : quote
      ),
    );
  }

  const memberLines = lines.filter(({ from }) => from === "log");
  const exit = exitLineOf(own, service, memberLines);
  const hasMemberQuote = quotes.some(({ topic }) => topic === "log");
  if (exit === undefined || usual.has({ text: exit.line }) || !hasMemberQuote) {
    return bestOf(hasExited(own) ? withFatalError(quotes) : quotes);
  }
  const exitText = condensed(withoutWriter(exit.line));
  const exitQuote = quoteOf(memberLines.at(-1) ?? { from: "log" }, exitText, EXIT_LINE_SCORE);
  const error = { writer: "member", kind: "fatal", text: exitText, count: 1 } as const;
  return bestOf([
    { ...exitQuote, showsDamage: exit.damaged, error },
    ...besideExitLine(exitText, groups, entries),
  ]);
}

/**
 * Whether the member was stopped, rather than having failed. Only the journal shows that: a failing member may exit
 * with code 0, and a stopped JVM exits with 143.
 */
function wasStopped({ asks }: Gathered, lines: readonly LogEntry[]): boolean {
  const { ActiveState, Result } = propertiesOf(linesOf(asks.state?.out));
  if (ActiveState !== "inactive" && ActiveState !== "failed") return false;
  const hasEvent = (event: RegExp): boolean =>
    lines.some(({ from, text }) => from === "supervisor" && event.test(text));
  return hasEvent(/^Stopping /) ||
    (ActiveState === "inactive" && Result === "success" && !hasEvent(/^Start/));
}

const hasExited = ({ pid, facts }: Gathered): boolean =>
  pid === undefined || facts.activity?.crashLoop !== undefined;

/** Marks the highest-scoring error as the reason for the exit, if the plugin has not recognized a reason. */
function withFatalError(quotes: readonly Ranked[]): readonly Ranked[] {
  const [strongest] = quotes.filter(({ error, topic, score }) =>
    error !== undefined && error.kind !== "connection" && topic !== "kernel" && score >= LEAST_FATAL_SCORE
  ).toSorted((a, b) => b.score - a.score);
  return quotes.map((quote) =>
    quote === strongest && quote.error ? { ...quote, error: { ...quote.error, kind: "fatal" } } : quote
  );
}

/** The lines that healthy members log. */
interface UsualLines {
  /** Normalizes a line, so that lines which differ only in hosts and numbers become equal. */
  shapeOf(text: string): string;
  has(entry: Pick<LogEntry, "text" | "thrown">): boolean;
}

function usualLines(
  own: Gathered,
  peers: readonly Gathered[],
  secrets: Secrets,
  healthy: HealthyPeriod | undefined,
): UsualLines {
  const hostNames = [own, ...peers].flatMap(ownNamesOf);
  const shapeOfLine = (text: string): string => shapeOf(withoutPrefix(text), hostNames).slice(0, 160);
  const whileHealthy = allLines(own).filter(({ from, timeMs = NaN }) =>
    from === "log" && healthy !== undefined && timeMs >= healthy.startedMs - 1000 && timeMs <= healthy.atMs
  );
  const lines = [...whileHealthy, ...peers.flatMap(allLines)];
  const shapes = new Set(lines.map(({ text }) => shapeOfLine(secrets.scrub(text))));
  return {
    shapeOf: shapeOfLine,
    has({ text, thrown = [] }) {
      const exceptions = thrown.map((exception, index) =>
        index === 0 ? exception : `Caused by: ${exception}`
      );
      return [text, ...exceptions].every((line) => shapes.has(shapeOfLine(line)));
    },
  };
}

/** The groups that are worth quoting. */
function groupsOf(
  entries: readonly LogEntry[],
  usual: UsualLines,
  process: string,
  own: Gathered,
): readonly Group[] {
  const hasOwnError = entries.some((entry) =>
    entry.from === "log" && scoreOf(entry, process) >= ERROR_SCORE && !usual.has(entry)
  );
  const bestLast = (left: LogEntry, right: LogEntry): number =>
    Number(usual.has(right)) - Number(usual.has(left)) || emphasisOf(left) - emphasisOf(right);
  const byShape = Map.groupBy(entries, (entry) => usual.shapeOf(gistOf(entry)));
  return [...byShape.values()].flatMap((variants) => {
    const best = variants.toSorted(bestLast).at(-1);
    if (best === undefined) return [];
    const baseScore = scoreOf(best, process);
    if (baseScore === 0) return [];
    const isUsual = usual.has(best);
    if (isUsual && baseScore < ERROR_SCORE) return [];
    if (isUsual && hasOwnError && best.from === "log") return [];
    const recency = entries.lastIndexOf(best) / entries.length;
    const repeats = Math.min(variants.length, MOST_POINTS_FOR_REPEATS);
    const score = baseScore + emphasisOf(best) + recency + repeats - (isUsual ? USUAL_PENALTY : 0);
    const text = lineOf(best);
    const count = variants.reduce((sum, { omitted = 0 }) => sum + 1 + omitted, 0);
    // Each start repeats its warnings, so only the repeats of a running process count.
    const kind = kindOf(best, { text, count: hasExited(own) ? 1 : count }, own.nowMs);
    const error = isUsual ? undefined : { writer: WRITERS[best.from], kind, text, count };
    return { variants, quote: { ...quoteOf(best, text, score, isUsual), error } };
  });
}

function exitLineOf(
  own: Gathered,
  service: Pick<Service, "fatalLine">,
  lines: readonly LogEntry[],
): FatalLine | undefined {
  const exit = hasExited(own) ? service.fatalLine?.(lines.map(({ text }) => text).join("\n")) : undefined;
  if (exit === undefined) return undefined;
  // If a plugin finds no fatal line, it returns the last line, which may be routine.
  const isRoutine = lines.some(({ text }) => ROUTINE.test(text) && text.includes(exit.line.slice(0, 40)));
  return isRoutine ? undefined : exit;
}

/**
 * The quotes other than the reason for the exit. They are ranked below it, even if they are shutdown errors or have a
 * high journal priority.
 */
function besideExitLine(
  exitText: string,
  groups: readonly Group[],
  entries: readonly LogEntry[],
): readonly Ranked[] {
  const isExitLine = (entry: LogEntry): boolean => lineOf(entry).includes(exitText.slice(-60));
  const exitIndex = entries.findIndex(isExitLine);
  const followsExit = (entry: LogEntry): boolean =>
    entry.from === "log" && exitIndex >= 0 && entries.indexOf(entry) > exitIndex;
  const isOnlyUrgent = ({ from, isUrgent, text }: LogEntry): boolean =>
    from === "log" && isUrgent === true && !FATAL.test(text);
  return groups.filter(({ variants }) => !variants.some(isExitLine)).map(({ variants, quote }) => {
    const staysBelow = variants.every(followsExit) || variants.some(isOnlyUrgent);
    return staysBelow ? { ...quote, score: Math.min(quote.score, EXIT_LINE_SCORE - 1) } : quote;
  });
}

const quoteOf = (
  { from, timeMs }: Omit<LogEntry, "text">,
  line: string,
  score: number,
  isUsual = false,
): Ranked => ({
  kind: "says",
  topic: from,
  text: `${LABELS[from]}${isUsual ? ", as healthy members have" : ""}: ${line}`,
  brief: line,
  ...timeMs !== undefined && { time: isoTime(timeMs) },
  score,
});

const rankOf = ({ error }: Ranked): number => error ? ERROR_KINDS.indexOf(error.kind) : ERROR_KINDS.length;

const mostTellingFirst = (quotes: readonly Ranked[]): readonly Ranked[] =>
  quotes.toSorted((a, b) => rankOf(a) - rankOf(b) || b.score - a.score);

const bestOf = (quotes: readonly Ranked[]): readonly Ranked[] =>
  Object.entries(MOST_QUOTES).flatMap(([from, most]) =>
    mostTellingFirst(quotes).filter(({ topic }) => topic === from).slice(0, most)
  );

/**
 * The errors among these quotes. The kernel's log covers the whole host, so its lines count only if they name the
 * service.
 */
export const loggedErrorsIn = (quotes: readonly Ranked[]): readonly LoggedError[] =>
  mostTellingFirst(quotes).filter(({ topic, score }) => topic !== "kernel" || score >= ERROR_SCORE)
    .flatMap(({ error }) => error ?? []);
