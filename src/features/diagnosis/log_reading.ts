/**
 * Reads the lines of the journal, the kernel log and the log files that a host has sent.
 *
 * @module
 */
import { statOf } from "./file_facts.ts";
import { type Gathered, sectionsOf } from "./gather.ts";
import type { LogEntry } from "./log_entries.ts";

/** Lines that are older than this, counted from the end of their log, are assumed to belong to another incident. */
const WINDOW_MS = 600_000;
/** The times of a log file and of its lines are both read in whole seconds. */
const ROUNDING_MS = 2_000;
/** A process has passed the point where the previous one failed once it has run this much longer. */
const OUTLIVED_BY_MS = 30_000;
/**
 * Matches the address of Quorate's own checks, which connect over loopback from an ephemeral port. An unhealthy member
 * logs an error for each of them.
 */
const OWN_REQUEST = /(127\.0\.0\.1|\[::1\]|0:0:0:0:0:0:0:1\]?):[3-6]\d{4}\b/;

export const allLines = (host: Gathered): readonly LogEntry[] => readLogs(host, Infinity, () => undefined);

/** The lines of the last start and of the present incident, without those that Quorate's own checks have caused. */
export function recentLines(host: Gathered): readonly LogEntry[] {
  const lines = readLogs(host, WINDOW_MS, (journal) => relevantStart(host, journal));
  return lines.filter((line, index) => !isAboutOwnRequest(line, lines[index - 1]));
}

function readLogs(
  { asks }: Gathered,
  windowMs: number,
  startIn: (journal: readonly LogEntry[]) => LogEntry | undefined,
): readonly LogEntry[] {
  const sections = sectionsOf(asks, "logs");
  const marks: JournalMarks = {
    urgent: new Set(sections.get("urgent")),
    omitted: new Map(
      sections.get("omitted")?.map((line) => [line.split(" ")[0], Number(line.split(" ")[1])]),
    ),
  };
  const journal = readJournal(sections.get("journal") ?? [], marks, windowMs);
  const start = startIn(journal);
  const files = (sections.get("paths") ?? []).map(statOf);
  // The time zone of a log file is unknown, so its lines are dated from its last write.
  const windowOf = (file: string): number => {
    const writtenMs = files.find(({ path }) => path === file)?.writtenMs;
    if (!writtenMs || start?.timeMs === undefined) return windowMs;
    return Math.min(windowMs, writtenMs - start.timeMs + ROUNDING_MS);
  };
  return [...sections].flatMap(([source, lines]): readonly LogEntry[] => {
    switch (source) {
      case "urgent":
      case "omitted":
      case "paths":
        return [];
      case "supervisor":
        return lines.map((text) => ({ from: "supervisor", text, isUrgent: true }));
      case "journal":
        return start === undefined ? journal : journal.slice(journal.indexOf(start));
      case "kernel":
        return readJournal(lines, marks, windowMs).map((entry) => ({ ...entry, from: "kernel" }));
      default:
        return readLogFile(lines, windowOf(source));
    }
  });
}

/** The format `short-unix` of journalctl: time, host, writer and text. */
const JOURNAL_LINE = /^(\d+\.\d+) \S+ (\S+): (.*)/;
/** A process that systemd has forked has its name in parentheses until it executes the service. */
const SYSTEMD_WRITER = /^(systemd\[|\()/;

/** The extra information that the host has sent about journal entries, keyed by their timestamps. */
interface JournalMarks {
  readonly urgent: ReadonlySet<string>;
  readonly omitted: ReadonlyMap<string | undefined, number>;
}

function readJournal(
  lines: readonly string[],
  { urgent, omitted }: JournalMarks,
  windowMs: number,
): readonly LogEntry[] {
  const entries = lines.flatMap((line) => {
    const [, seconds, writer = "", text = ""] = JOURNAL_LINE.exec(line) ?? [];
    if (seconds === undefined) return [];
    const from = SYSTEMD_WRITER.test(writer) ? "supervisor" : "log";
    const timeMs = Number(seconds) * 1000;
    return { from, text, timeMs, isUrgent: urgent.has(seconds), omitted: omitted.get(seconds) ?? 0 } as const;
  });
  const endMs = entries.at(-1)?.timeMs ?? 0;
  return entries.filter(({ timeMs }) => timeMs > endMs - windowMs);
}

const LEADING_TIME = /^\[?(\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d)/;

function readLogFile(lines: readonly string[], windowMs: number): readonly LogEntry[] {
  if (windowMs <= 0) return [];
  const times = lines.map((line) => Date.parse(LEADING_TIME.exec(line)?.[1] ?? ""));
  const endMs = times.findLast((ms) => ms > 0) ?? 0;
  const firstRecent = times.findIndex((ms) => ms > endMs - windowMs);
  const entries = lines.map((text, index): LogEntry => ({
    from: "log",
    text,
    ageMs: endMs - (times[index] || endMs),
  }));
  return entries.slice(Math.max(0, firstRecent));
}

/**
 * Matches systemd's messages about a start. For a unit of the type `simple`, it may log only "Started". Without its
 * environment file, such a unit logs only the error.
 */
const START_EVENT = /^Start(ing|ed) |^Failed to start |: Failed to load environment files/;

/** The first entry of each start of the unit. */
function startsIn(journal: readonly LogEntry[]): readonly LogEntry[] {
  const events = journal.filter(({ from, text }) => from === "supervisor" && START_EVENT.test(text));
  return events.filter(({ text }, index) => {
    if (text.startsWith("Starting ")) return true;
    return !text.startsWith("Failed to start ") && !events[index - 1]?.text.startsWith("Starting ");
  });
}

/** The start from which errors are quoted. The faults of earlier starts may have been fixed. */
function relevantStart(
  { asks, facts, pid, nowMs }: Gathered,
  journal: readonly LogEntry[],
): LogEntry | undefined {
  const [last, previous] = startsIn(journal).toReversed();
  if (!/^(NRestarts=[1-9]|SubState=auto-restart)/m.test(asks.state?.out ?? "")) return last;
  // In a crash loop, the last start may not have failed yet, so the one before it counts too.
  if (pid === undefined || facts.activity?.crashLoop !== undefined) return previous;
  if (last?.timeMs === undefined || previous?.timeMs === undefined) return previous;
  const hasOutlivedPrevious = nowMs - last.timeMs > last.timeMs - previous.timeMs + OUTLIVED_BY_MS;
  return hasOutlivedPrevious ? last : previous;
}

function isAboutOwnRequest({ text }: LogEntry, previous: LogEntry | undefined): boolean {
  if (OWN_REQUEST.test(text)) return true;
  // Java prints the exception of an entry on the next line.
  return /^[\w.$]+Exception\b/.test(text) && OWN_REQUEST.test(previous?.text ?? "");
}
