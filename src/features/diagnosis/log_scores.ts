/**
 * Scores how likely a log entry names the cause of a fault. The figures only order the findings.
 *
 * @module
 */
import type { LoggedError } from "../../model/problems/diagnosis.ts";
import { LEVELS } from "../../node/activity.ts";
import { limitNamedBy } from "./limits.ts";
import type { LogEntry } from "./log_entries.ts";

export const ERROR_SCORE = 70;

export const ROUTINE = /"level":"(info|debug)"|\b(INFO|DEBUG|TRACE)\b| [IDN] \| |\[(INF|DBG)\]/;
export const STACK_FRAME = /^\s+(at |\.\.\. \d|\/|\d+: )|^goroutine \d|^\S+\(.*\)$/;
const TROUBLE =
  /\b(error|fail(ed|ure|s)?|fatal|panic|cannot|can't|could not|unable|denied|refused|invalid|no such|not found|no space|too (many|large|small)|killed|timed out|exceeded|corrupt\w*|unrecognized|skipped|must)\b/i;
export const FATAL = /\b(fatal|panic)\b/i;
/** Matches systemd's messages that only repeat what the state of the unit already shows. */
const UNIT_FAILED = /Failed with result|Failed to start|Main process exited|repeated too quickly/;
/** systemd logs this after the error that says what it could not prepare. */
const NOT_SPAWNED = /Failed to (run|spawn) '[\w-]+' task/;
/** Java's launcher prints these after the line that has the reason. */
const JVM_GIVES_UP = /^Error: (Could not create the Java|A fatal exception has occurred)/;
/** ZooKeeper logs this for the bytes 0xFF that Quorate's own test of large packets sends to the election port. */
const PACKET_TEST = /unrecognized protocol version -1\b/;
const [ERROR_LEVEL, WARNING_LEVEL] = LEVELS;

/**
 * How likely a log entry names the cause. An entry with the score 0 is never quoted. `process` is the name of the
 * service's process.
 */
export function scoreOf(entry: LogEntry, process: string): number {
  const { from, text } = entry;
  switch (from) {
    case "kernel":
      if (text.includes(process)) return 80;
      return TROUBLE.test(text) ? 45 : 0;
    case "supervisor":
      if (UNIT_FAILED.test(text)) return 0;
      if (NOT_SPAWNED.test(text)) return 65;
      if (entry.isUrgent || TROUBLE.test(text)) return 75;
      return text.includes("status=") ? 55 : 0;
    case "log":
      return scoreOfMemberEntry(entry);
  }
}

function scoreOfMemberEntry({ text, thrown, isUrgent }: LogEntry): number {
  if (ROUTINE.test(text) || STACK_FRAME.test(text)) return 0;
  if ([text, ...thrown ?? []].some((line) => PACKET_TEST.test(line))) return 0;
  if (JVM_GIVES_UP.test(text)) return 40;
  if (isUrgent || limitNamedBy(text) !== undefined) return 80;
  if (thrown !== undefined || ERROR_LEVEL?.test(text)) return ERROR_SCORE;
  if (WARNING_LEVEL?.test(text)) return 50;
  return TROUBLE.test(text) ? 60 : 0;
}

/** A bonus that orders entries with the same score: a fatal error comes first, and an exception names a cause. */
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

const NO_ANSWER =
  /timed? ?out|deadline exceeded|connection (refused|reset|closed)|no route to host|unreachable|broken pipe|\bEOF|could not be established|disconnected|socket closed/i;
/**
 * Matches the side effects that a member logs about its requests and threads when it has no leader or exits, whatever
 * the cause is.
 */
const SIDE_EFFECT =
  /slow ops|took too long|not running|closed the socket|interrupted|exiting JVM|assign global_id|trying again in/i;
/** ZooKeeper logs this for Quorate's test of a TLS port. A peer without TLS causes the same line, so it is not dropped. */
const PORT_TEST = /Blocked insecure connection attempt/;
const RECOMMENDATION = /\b(recommended|deprecated)\b/i;
const OBJECTION = /mismatch|reject|wrong|unknown|unexpected|\bbad\b|\bnot\b/i;
const ADDRESS = /(?<![\w-])[a-z][\w.-]*:\d{2,5}\b|\]:\d{2,5}\b|\b\d+(\.\d+){3}\b/;
const FILE = /(?<![\w/:.])\/[A-Za-z][\w.@+-]*\/[\w.@+-]/;
const CERTIFICATE = /certificate|\bx509\b|\btls: |SSL\w*Exception|key ?store|trust ?store/i;
/** An error counts as current if it was logged within this time. ZooKeeper repeats a failed attempt within a minute. */
const REPEATED_WITHIN_MS = 90_000;

/**
 * Classifies a logged error. `text` is the entry as it is quoted, and `count` is how often it was logged. `nowMs` is on
 * the host's clock.
 */
export function kindOf(
  entry: LogEntry,
  { text, count }: Pick<LoggedError, "text" | "count">,
  nowMs: number,
): LoggedError["kind"] {
  // A JVM may outlive the thread that has reached a limit. The kernel's line may be about another process.
  if (entry.from !== "kernel" && limitNamedBy(text) !== undefined) return "fatal";
  if (entry.from !== "log") return FILE.test(text) ? "specific" : "other";
  const isRecent = (entry.ageMs ?? nowMs - (entry.timeMs ?? nowMs)) <= REPEATED_WITHIN_MS;
  // Ignore a warning that appears only once: every start logs some warnings, and so does a lost connection.
  const objects = entry.thrown !== undefined ||
    (count > 1 && (TROUBLE.test(entry.text) || OBJECTION.test(entry.text)));
  if (!isError(entry) && (!isRecent || !objects || RECOMMENDATION.test(text))) return "vague";
  if (CERTIFICATE.test(text)) return "specific";
  if (SIDE_EFFECT.test(text) || PORT_TEST.test(text)) return "vague";
  if (NO_ANSWER.test(text)) return ADDRESS.test(text) ? "connection" : "vague";
  if (FILE.test(text)) return "specific";
  return isRecent || entry.thrown !== undefined ? "other" : "vague";
}

const isError = ({ text, isUrgent }: LogEntry): boolean =>
  isUrgent === true || ERROR_LEVEL?.test(text) === true;
