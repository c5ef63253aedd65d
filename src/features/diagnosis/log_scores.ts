/**
 * Scores how likely a log entry names the cause of a fault. The figures only order the findings.
 *
 * @module
 */
import { LEVELS } from "../../node/activity.ts";
import type { LogEntry } from "./log_entries.ts";

export const ERROR_SCORE = 70;

export const ROUTINE = /"level":"(info|debug)"|\b(INFO|DEBUG|TRACE)\b| [IDN] \| |\[(INF|DBG)\]/;
export const STACK_FRAME = /^\s+(at |\.\.\. \d|\/|\d+: )|^goroutine \d|^\S+\(.*\)$/;
const TROUBLE =
  /\b(error|fail(ed|ure|s)?|fatal|panic|cannot|can't|could not|unable|denied|refused|invalid|no such|not found|no space|too (many|large|small)|killed|timed out|exceeded|corrupt\w*|unrecognized|skipped|must)\b/i;
export const FATAL = /\b(fatal|panic)\b/i;
/** The state of the unit says the same. */
const UNIT_FAILED = /Failed with result|Failed to start|Main process exited|repeated too quickly/;
const [ERROR_LEVEL, WARNING_LEVEL] = LEVELS;

/** 0: the entry is never quoted. `process` is the name of the service's process. */
export function scoreOf(entry: LogEntry, process: string): number {
  const { from, text } = entry;
  switch (from) {
    case "kernel":
      if (text.includes(process)) return 80;
      return TROUBLE.test(text) ? 45 : 0;
    case "supervisor":
      if (UNIT_FAILED.test(text)) return 0;
      if (TROUBLE.test(text)) return 75;
      return text.includes("status=") ? 55 : 0;
    case "log":
      return scoreOfMemberEntry(entry);
  }
}

function scoreOfMemberEntry({ text, thrown, isUrgent }: LogEntry): number {
  if (ROUTINE.test(text) || STACK_FRAME.test(text)) return 0;
  if (isUrgent) return 80;
  if (thrown !== undefined || ERROR_LEVEL?.test(text)) return ERROR_SCORE;
  if (WARNING_LEVEL?.test(text)) return 50;
  return TROUBLE.test(text) ? 60 : 0;
}

/** An adjustment among entries of one score: a fatal error comes first, and an exception names a cause. */
export function emphasisOf({ from, text, thrown }: LogEntry): number {
  if (from !== "log") return 0;
  if (WARNING_LEVEL?.test(text)) {
    if (thrown !== undefined) return -5;
    return TROUBLE.test(text) ? 0 : -10;
  }
  if (thrown !== undefined) return FATAL.test(text) ? 15 : 3;
  if (text.startsWith("Caused by")) return 3;
  return FATAL.test(text) ? 4 : 0;
}
