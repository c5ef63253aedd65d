/**
 * Finds in etcd's log why it exited, and whether that suggests damaged data. test/unit/etcd/fatal has the logs of 3.4 to 3.7.
 *
 * @module
 */
import type { FatalLine } from "quorate";
import { objectOf, parseJson, textOf } from "./json.ts";

/** Errors of bbolt. These expressions are also given to `grep -E`. */
const BAD_DATABASE = [
  "invalid database|checksum error|file size too small",
  "freepages: failed to get all reachable pages|Page expected to be: [0-9]+|invalid freelist page|invalid page type",
];

/** Errors that point to the content of the log, of a snapshot or of the database. */
const DAMAGE = [
  // The write-ahead log. "file not found": the segment, or the snapshot file that the log starts from, is gone.
  "(wal|walpb|snap): (crc mismatch|file not found|snapshot (not found|mismatch)|slice bounds out of range|max entry size)",
  // The log lacks entries that the member has acknowledged: a disk was rolled back, or lost writes.
  "tocommit[(][0-9]+[)] is out of range|state[.]commit [0-9]+ is out of range",
  // The database is missing, or older than the log's snapshot.
  "failed to find database snapshot file",
  ...BAD_DATABASE,
];

/**
 * etcd wraps every error of its write-ahead log in these words, even errors of the host. So only the inner
 * error shows whether the data is damaged.
 */
const UNREPAIRED = /cannot be repaired|failed to repair WAL/;
const BAD_RECORD = "proto: |unexpected EOF|unexpected block type|conflicting metadata";

/** What `snapshot status` says of a damaged database. */
const FAILED_TEST = [
  ...BAD_DATABASE,
  "signal SIG(BUS|SEGV)|integrity check failed|assertion failed|out of range",
];

/** For `grep -E`: the lines with which etcd exits, and the errors in them that prove that a copy of the data is damaged. */
export const FATAL_OUTPUT = '"level":"(fatal|panic)"| C [|] |^panic: |^fatal error: ';
export const DAMAGED_COPY: string = [
  ...new Set([
    ...DAMAGE,
    ...FAILED_TEST,
    BAD_RECORD,
  ]),
].join("|");

/**
 * Returns the index of the entry that the member has acknowledged according to this error, or 0. Only the
 * leader knows that index, so a test on a copy of the data cannot reproduce the error.
 */
export const acknowledgedIn = (error: string): string => /tocommit\((\d{1,18})\)/.exec(error)?.[1] ?? "0";

/** Reading a mapped page beyond the end of a file raises this signal, and the database is the only file that etcd maps. */
const TRUNCATED = /^\[signal SIGBUS: bus error code=0x2\b/;

const MAX_LINE_LENGTH = 4096;

/** The last fatal line of etcd; undefined if there is none. */
export function etcdFatalLine(log: string): FatalLine | undefined {
  const lines = log.split("\n").map((line) => line.slice(0, MAX_LINE_LENGTH).trimEnd());
  const fatalLines = lines.flatMap((line, index) => {
    if (TRUNCATED.test(line)) {
      return { line: "bus error (SIGBUS): the database file is truncated", damaged: true };
    }
    const message = messageOf(line);
    // A panic repeats the message of the log line before it, without the error.
    const isRepeated = line.startsWith("panic: ") &&
      lines.slice(Math.max(0, index - 3), index).map(messageOf).some((before) =>
        message !== undefined && before?.startsWith(message)
      );
    return message === undefined || isRepeated ? [] : asFatalLine(message);
  });
  const reason = fatalLines.findLast(({ line }) => !line.endsWith("server is stopping"));
  if (reason !== undefined) return reason;
  return fatalLines.length > 0 ? reasonForShutdown(lines) : damageWithoutLevel(lines);
}

/** A server that stops itself logs the reason as an error or a warning. Its only fatal line says that its listeners have failed. */
function reasonForShutdown(lines: readonly string[]): FatalLine | undefined {
  const entries = lines.map(entryOf).filter(({ message }) => !message.endsWith("server is stopping"));
  const entry = entries.findLast(({ level, message }) =>
    /^(error|E)$/.test(level) || message.startsWith("server error: ")
  );
  return entry && { line: entry.message, damaged: false };
}

const asFatalLine = (line: string): FatalLine => ({
  line,
  damaged: isDamage(line),
  ...acknowledgedIn(line) !== "0" && { lostWrites: true },
});

const isDamage = (line: string): boolean =>
  new RegExp(DAMAGE.join("|")).test(line) || (UNREPAIRED.test(line) && new RegExp(BAD_RECORD).test(line));

/** Whether these errors of `snapshot status` prove that the database is damaged. */
export const failsTest = (errors: string): boolean => new RegExp(FAILED_TEST.join("|")).test(errors);

/** Lines of systemd about the unit. */
const SYSTEMD_LINE = /^(\S+\.service: |Failed to start |Job for |See "systemctl )/;

/** etcd 3.4 writes to the journal without a level, so only its last line can be known to be the fatal one. */
function damageWithoutLevel(lines: readonly string[]): FatalLine | undefined {
  const line = lines.findLast((text) => text !== "" && !SYSTEMD_LINE.test(text)) ?? "";
  return entryOf(line).level === "" && isDamage(line) ? asFatalLine(line) : undefined;
}

/** Lines below the level "fatal" after which etcd exits. */
const EXIT_MESSAGE = /permanently removed from the cluster|^(failed to verify|error verifying) flags/;

/** Captures the message of a line that bypasses etcd's logger, such as `panic: invalid page type [recovered]`. */
const GO_RUNTIME_ERROR =
  /^(?:panic: |fatal error: |(?=flag provided but not defined))(.*?)(?: \[recovered.*\])?$/;

/** The text of a line with which etcd exits, in any of its log formats. */
function messageOf(line: string): string | undefined {
  const plain = GO_RUNTIME_ERROR
    .exec(line)?.[1];
  if (plain !== undefined) return plain;
  const { level, message } = entryOf(line);
  return /^(fatal|panic|C)$/.test(level) || EXIT_MESSAGE.test(message) ? message : undefined;
}

function entryOf(line: string): { readonly level: string; readonly message: string } {
  // capnslog, the default of 3.4: `2026-01-02 03:04:05.678901 C | etcdmain: walpb: crc mismatch`
  const [, letter, text] = /^(?:[\d: .-]+ )?([A-Z]) \| (?:[\w/]+: )?(.*)$/.exec(line) ?? [];
  if (letter !== undefined && text !== undefined) return { level: letter, message: text };
  // zap, as JSON or with --log-format=console: time, level, maybe a logger, caller, message and fields, with tabs between them.
  const columns = line.split("\t");
  const hasFields = columns.at(-1)?.startsWith("{") === true;
  const fields = objectOf(
    hasFields ? parseJson(columns.at(-1)?.replace(/,"stacktrace":.*/, "}") ?? "") : undefined,
  );
  const message = textOf(fields.msg) ?? columns.at(hasFields ? -2 : -1);
  return {
    level: textOf(fields.level) ?? columns[1] ?? "",
    // etcd calls every failure of its start "discovery failed".
    message: [message === "discovery failed" ? undefined : message, textOf(fields.error)].filter(Boolean)
      .join(": "),
  };
}
