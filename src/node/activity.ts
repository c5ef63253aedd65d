/**
 * Reads what a running process does from a node check: whether it makes progress, and which error it repeats.
 *
 * @module
 */
import type { NodeFacts } from "../model/facts/node.ts";
import type { Asks, Service } from "../playbook/contract/plugin.ts";
import type { Document } from "./document.ts";
import { fatalLineOf, shortened } from "./last_error.ts";

/** Matches /proc/PID/stat, such as `812 (etcd) S 1 …`. */
const PROC_STAT = /^(\d+) \(.*\) (.*)/;
/** The last line of `du -c`. */
const DU_TOTAL = /^(\d+)\ttotal$/m;
/** The state of a process that a signal or a debugger has stopped. */
const SUSPENDED_STATE = /^[Tt]$/;
/** Decimal and hexadecimal numbers. */
const NUMBERS = /[0-9a-f]*\d[0-9a-f]*/g;
/** Matches the timestamp at the start of a log line: `2026-01-02T03:04:05Z ` or `[2026-01-02 03:04:05,678] `. */
const LEADING_TIME = /^\[?\d{4}-\d\d-\d\d[T ][\d:.,+Z-]+\]? /;

/** The assumed page size. A node with larger pages is underestimated, which is harmless because only growth matters. */
const PAGE_BYTES = 4096;
/** The unit of times in /proc. */
const TICK_MS = 10;
/**
 * Only a process younger than this can count as part of a crash loop. An older one may have got past the fault of its
 * predecessor.
 */
const YOUNG_MS = 60_000;

export function readActivity(
  asks: Asks,
  service: Pick<Service, "fatalLine">,
  { begunMs, tookMs }: Pick<Document, "begunMs" | "tookMs">,
): Pick<NodeFacts, "activity"> {
  const text = asks.activity?.out ?? "";
  // proc(5): after the name come the state, the start time as the 20th field, and the resident pages as the 22nd.
  const [, pid, rest = ""] = PROC_STAT.exec(text) ?? [];
  const fields = rest.split(" ");
  if (pid === undefined || fields.length < 22) return {};
  const state = fields[0] ?? "";
  const startTicks = fields[19];
  const residentPages = Number(fields[21]) || 0;
  // Add both counters: only `rchar` includes sockets and the page cache, and only `read_bytes` includes mapped files.
  const bytes = [...text.matchAll(/^(?:rchar|read_bytes): (\d+)$/gm)].map(([, count]) => Number(count));
  const storedKib = DU_TOTAL.exec(asks.stored?.out ?? "")?.[1];
  const processLog = asks["running-log"]?.out ?? "";
  const error = repeatedError(`${asks["running-files"]?.out ?? ""}\n${processLog}`);
  // Use only the log of the current process, because a log file may still have the errors of an earlier process.
  const fatal = processLog === "" ? undefined : service.fatalLine?.(processLog);
  const ageMs = begunMs === undefined ? undefined : Math.max(0, begunMs - Number(startTicks) * TICK_MS);
  const crash = asks["crash-log"];
  const crashLoop = crash?.code === 0 && ageMs !== undefined && ageMs < YOUNG_MS
    ? fatalLineOf(service, crash.out) ?? { damaged: false }
    : undefined;
  return {
    activity: {
      run: `${pid}@${startTicks}`,
      workBytes: bytes.reduce((sum, count) => sum + count, 0),
      memoryBytes: residentPages * PAGE_BYTES,
      ...(storedKib !== undefined && { storedBytes: Number(storedKib) * 1024 }),
      ...(ageMs !== undefined && { ageMs }),
      ...(tookMs !== undefined && { checkMs: tookMs }),
      ...(SUSPENDED_STATE.test(state) && { stopped: true }),
      ...(error !== undefined && { error }),
      ...(fatal?.damaged && { damage: shortened(fatal.line) }),
      ...(crashLoop && { crashLoop }),
    },
  };
}

/** The patterns for error lines and then for warning lines, as zap, capnslog, log4j, Java and Ceph write them. */
export const LEVELS: readonly RegExp[] = [
  /"level":"(error|fatal|panic)"|\b(ERROR|FATAL|SEVERE)\b| [CE] \| |(^| )[\da-f]{6,} -1 |^(Caused by: )?[\w.$]{1,200}(Exception|Error)\b/,
  /"level":"warn"|\bWARN(ING)?\b| W \| |\[WRN\]/,
];

/** Matches deprecation warnings, which every start repeats, and which explain no fault. */
const DEPRECATION = /warn.*\bdeprecated\b/i;

/** The most frequent error of a log, or else its most frequent warning. Lines that differ only in numbers count as the same. */
export function repeatedError(log: string): string | undefined {
  const lines = log.split("\n").map((line) => line.slice(0, 1000)).filter((line) => !DEPRECATION.test(line));
  for (const level of LEVELS) {
    const groups = Map.groupBy(
      lines.filter((line) => level.test(line)).map(withoutPrefix),
      (line) => line.replaceAll(NUMBERS, "0"),
    );
    // If several lines are equally frequent, take the one that appeared last.
    const mostFrequent = [...groups.values()].reverse().toSorted((a, b) => b.length - a.length)[0] ?? [];
    // A single warning usually comes from the startup, and explains no fault.
    const minRepeats = level === LEVELS[0] ? 1 : 2;
    if (mostFrequent.length >= minRepeats) return shortened(mostFrequent.at(-1) ?? "");
  }
  return undefined;
}

/**
 * Strips the metadata from a log line. It returns the message and the error of a JSON line, and any other line without
 * its timestamp.
 */
export function withoutPrefix(line: string): string {
  const field = (name: string) => new RegExp(`"${name}":"((?:[^"\\\\]|\\\\.)*)"`).exec(line)?.[1];
  return line.startsWith("{") && field("msg") !== undefined
    ? [field("msg"), field("error")].filter((text) => text !== undefined).join(": ")
    : line.replace(LEADING_TIME, "");
}
