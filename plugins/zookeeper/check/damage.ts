/**
 * Why a server did not start, and whether that suggests that its data is damaged.
 *
 * ZooKeeper wraps every error of loading its data in "Unable to run quorum server", so the innermost cause decides. Some causes
 * are ambiguous: a snapshot is also "not valid" if the server may not read it, and a length is also "unreasonable" if
 * `jute.maxbuffer` is too small for a znode. These count as damage only with further evidence.
 *
 * @module
 */
import { type Asks, type FatalLine, type NodeReading, type Notice, outputOf } from "quorate";

/**
 * Matches the line with which a server exits (QuorumPeerMain, QuorumCnxManager, ZooKeeperCriticalThread), or
 * with which Java fails.
 */
const FATAL =
  /exiting abnormally|Severe unrecoverable error|I'm leaving the listener|Leaving listener thread|^Error: (?!Could not create|A fatal)|^Error occurred during|^Exception in thread "main"|^Terminating due to|^Unrecognized (VM )?option/;
/** The first line of an exception in a stack trace: `Caused by: java.io.IOException: CRC check failed`. */
const EXCEPTION = /^(?:Caused by: )?(?:[a-z0-9_]+\.)+([\w$]*(?:Exception|Error))(?:: (.*))?$/;
/** A line of systemd itself: `zookeeper.service: Main process exited`. */
const SYSTEMD_MESSAGE = /^\S+\.service: |^Failed to start /;
/** What comes before a message: `[main] ERROR QuorumPeerMain - `. */
const LOG_PREFIX = /^.*(ERROR|WARN) .*? - /;
/** SLF4J's notice that it drops all messages. */
const NO_LOGGER = /^SLF4J.*no-operation \(NOP\) logger/;
/** The last line of a start that failed. */
const EXIT = /Exiting JVM with code/;

/** Causes that point to damaged files (FileTxnLog, FileTxnSnapLog, QuorumPeer.loadDataBase, QuorumPeerConfig). */
const CAUSES = [
  "CRC check failed",
  "Transaction log: .* has invalid magic number",
  "Failed to process transaction type",
  "The current epoch, \\w+, is older than the last zxid",
  "The accepted epoch, \\w+ is less than the current epoch",
  "Found .* in \\S+/(current|accepted)Epoch",
  "serverid .* is not a number",
  // No value of jute.maxbuffer makes a negative length, or one above 100 MB, work.
  "Unreasonable length = (-[0-9]+|[0-9]{9,})",
].join("|");
const DAMAGE = new RegExp(`^(${CAUSES})`);
const WITHOUT_SNAPSHOT = "Not able to find valid snapshots|No snapshot found, but there are log entries";
const NO_SNAPSHOT = new RegExp(`^(${WITHOUT_SNAPSHOT})`);

/** For `grep -E`: the causes that prove damage of a copy, which is readable, and is loaded with a large `jute.maxbuffer`. */
export const DAMAGED_COPY: string = `${CAUSES}|${WITHOUT_SNAPSHOT}`;
/** The warning before the exception of a snapshot that FileSnap skips. */
const SKIPPED = /problem reading snap file|invalid snapshot|Unable to open file/;
/** Why a server cannot listen on its election port. */
const UNBOUND = /Cannot assign requested address|Address already in use|Unresolved address/;
/** Why FileSnap could not read a snapshot, if the file itself is at fault. */
const BAD_SNAPSHOT =
  /^(CRC corruption|EOFException$|mismatching magic headers|Invalid Datatree|Unreasonable length = (-\d+|\d{9,}))/;

/** Finds the cause of the last failed start in the end of a log. */
export function fatalLine(log: string): FatalLine | undefined {
  const lines = lastStart(log.split("\n").map((line) => line.trimEnd()));
  const lastFatal = lines.findLastIndex((line) => FATAL.test(line));
  // ZooKeeper repeats some of these lines on standard error, without the exception.
  const firstFatal = lines.findIndex((line) => FATAL.test(line));
  const causes = lines.flatMap((line, index) => {
    const [, name, message] = EXCEPTION.exec(line) ?? [];
    if (name === undefined) return [];
    // A message such as "Java heap space" is unclear without the error's name.
    return [{
      index,
      text: name === "OutOfMemoryError" && message ? `${name}: ${message}` : message ?? name,
    }];
  });
  if (lastFatal < 0 && lines.some((line) => NO_LOGGER.test(line))) {
    return {
      line: "ZooKeeper has no logger in its class path, so it does not say why it exits",
      damaged: false,
    };
  }
  // A long stack trace may have pushed the fatal line out of the excerpt.
  if (lastFatal < 0 && !lines.some((line) => EXIT.test(line))) return undefined;
  // Exceptions before the fatal line are mostly harmless, such as that of an admin server without Jetty.
  if (lastFatal < 0 && causes.length === 0) return undefined;
  const isListenerError = /listener/.test(lines[lastFatal] ?? "");
  const bindError = isListenerError ? causes.findLast(({ text }) => UNBOUND.test(text)) : undefined;
  const cause = lastFatal < 0
    ? causes.at(-1)
    : causes.findLast(({ index }) => index > firstFatal) ?? bindError;
  if (cause === undefined) {
    return { line: withoutPrefix(lines.slice(lastFatal, lastFatal + 2)), damaged: false };
  }
  if (!NO_SNAPSHOT.test(cause.text)) return { line: printable(cause.text), damaged: DAMAGE.test(cause.text) };
  const reasons = causes.filter(({ index }) => SKIPPED.test(lines[index - 1] ?? "")).map(({ text }) => text);
  return {
    line: printable(reasons.length === 0 ? cause.text : `${cause.text} (${reasons.at(-1)})`),
    damaged: reasons.length > 0 && reasons.every((text) => BAD_SNAPSHOT.test(text)),
  };
}

/**
 * Returns the lines of the last start in a log file. Each start begins with its config, and a failed start
 * ends with {@linkcode EXIT}.
 */
function lastStart(lines: readonly string[]): readonly string[] {
  const end = lines.findLastIndex((line) => line !== "" && !SYSTEMD_MESSAGE.test(line));
  const before = lines.findLastIndex((line, index) =>
    (index < end && EXIT.test(line)) || line.includes("Reading configuration from")
  );
  return lines.slice(before + 1);
}

/**
 * Removes the time, thread, level and class from a log line. Java gives the reason for some errors in a
 * second line, which is kept.
 */
const withoutPrefix = ([first = "", second = ""]: readonly string[]): string =>
  printable(
    first.startsWith("Error occurred") ? `${first}: ${second}` : first.replace(LOG_PREFIX, ""),
  );

const printable = (text: string): string => text.replace(/[^ -~]+/g, "?");

/** What the check found beside the journal: the fatal line of a log file, and damage that the files confirm. */
export function failureOf(asks: Asks): Pick<NodeReading, "damage" | "lastError"> {
  const inFile = fatalLine(outputOf(asks["log-file"]) ?? "");
  const fatal = inFile ?? fatalLine(asks["last-log"]?.out ?? "");
  if (fatal === undefined) return {};
  // The check runs as root, so a missing snapshot is not a permission problem. ZooKeeper 3.4 writes no
  // snapshot at first, but no latched server runs 3.4.
  const lostSnapshots = asks.latch?.code === 0 ? /^(torn|none)\n$/ : /^torn\n$/;
  const isConfirmed = NO_SNAPSHOT.test(fatal.line) && lostSnapshots.test(outputOf(asks.snapshots) ?? "");
  return {
    ...inFile !== undefined && { lastError: inFile.line },
    ...(fatal.damaged || isConfirmed) && { damage: fatal.line },
  };
}

/** The error with which the server has exited, unless that points to damage. */
export function errorWithoutDamage(asks: Asks): string | undefined {
  const { damage, lastError } = failureOf(asks);
  const fatal = fatalLine(asks["last-log"]?.out ?? asks["crash-log"]?.out ?? "");
  return damage !== undefined || fatal?.damaged ? undefined : lastError ?? fatal?.line;
}

/**
 * A server that has lost its leader loads its data again. If that fails, it keeps running, and tries again for ever. An incomplete last
 * record has another error, "Last transaction was partial", and the server just ignores that record.
 */
export function loggedDamage(asks: Asks): readonly Notice[] {
  const lines = [asks["running-files"], asks["running-log"]].flatMap((log) =>
    lastStart((log?.out ?? "").split("\n"))
  );
  const error = lines.map((line) => EXCEPTION.exec(line.trimEnd())?.[2] ?? "").findLast((text) =>
    DAMAGE.test(text)
  );
  if (error === undefined) return [];
  const text = `the server logs that its data is damaged: ${printable(error)}`;
  return [{ code: "disk", certainty: "probable", text, isDamage: true }];
}
