/**
 * Why a controller exited, and whether that suggests that its data is damaged.
 *
 * Only an error in opening the Raft log counts. Later errors may come from a record that every controller has, from the leader's
 * disk, or from the topics of a combined node. The innermost cause decides, because Kafka wraps a denied read and a garbled file in
 * the same exception.
 *
 * @module
 */
import { type FatalLine, sh, type TestOn } from "quorate";
import type { KafkaKraftOptions } from "../options.ts";

/** SharedServer opens the log, checks the newest snapshot and reads quorum-state. It applies no record. */
const OPENING = "Got exception while starting SharedServer";
const FATAL =
  /Got exception while starting SharedServer|Encountered fatal fault|Fatal error during \w+ startup|Exiting Kafka due to fatal/;
/** The first line of an exception in a stack trace. */
const EXCEPTION = /^(Caused by: )?(?:[a-z0-9_]+\.)+([\w$]*(?:Exception|Error)(?:: .*)?)$/;

/** The errors of a damaged log, from Kafka's classes KafkaMetadataLog and RecordsIterator. */
const BAD_LOG = /^CorruptRecordException|^IllegalStateException: Inconsistent snapshot state/;
/** The error of Kafka's LogLoader for a batch with a garbled offset, which no checksum covers. */
const BAD_OFFSET = /^IllegalArgumentException: Split operation is only permitted for segments with overflow/;
/**
 * The error of Kafka's FileQuorumStateStore for a damaged file. An unknown `data_version` does not count,
 * because a newer release may have written it.
 */
const QUORUM_STATE = "Error while reading the Quorum status from the file";
const GARBLED = /^(JsonParse|JsonEOF|MalformedInput|EOF)Exception/;

/**
 * The damage errors as a pattern for `grep -E`, to search the output of a test on a copy. That copy is
 * readable, so the innermost cause need not be found.
 */
const DAMAGED_COPY = [BAD_LOG, BAD_OFFSET, GARBLED].map(({ source }) => source.replaceAll("^", "")).join("|");

/** The tests before an unattended rebuild. */
export const damageTestsOf = (options: KafkaKraftOptions): TestOn<"rebuild"> => (node) => ({
  data: sh`kafka_test_data ${options.home} ${options.listener} ${OPENING} ${DAMAGED_COPY}`,
  emptyStart: sh`kafka_starts_empty ${options.home} ${options.config} ${node.address} ${options.port}`,
});

/** Finds the first fatal error in the journal of one start. */
export function fatalLine(log: string): FatalLine | undefined {
  const lines = log.split("\n").map((line) => line.trimEnd());
  const at = lines.findIndex((line) => FATAL.test(line));
  if (at < 0) return undefined;
  const causes = causesIn(lines.slice(at + 1));
  const [outer] = causes;
  const inner = causes.at(-1);
  if (outer === undefined || inner === undefined) return { line: lines[at] ?? "", damaged: false };
  const isDamage = BAD_LOG.test(inner) || BAD_OFFSET.test(inner) ||
    outer.includes(QUORUM_STATE) && GARBLED.test(inner);
  return {
    line: (outer === inner ? outer : `${outer}: ${inner}`).replace(/[^ -~]+/g, "?"),
    damaged: isDamage && lines[at]?.includes(OPENING) === true,
  };
}

/** The exception in the first line and its causes, the outermost first. */
function causesIn(lines: readonly string[]): readonly string[] {
  const causes: string[] = [];
  for (const line of lines) {
    const [, causedBy, text] = EXCEPTION.exec(line) ?? [];
    if (causes.length === 0 && text === undefined) break;
    const beginsOtherTrace = causes.length > 0 && text !== undefined && causedBy === undefined;
    if (beginsOtherTrace) break;
    if (text !== undefined) causes.push(text);
  }
  return causes;
}
