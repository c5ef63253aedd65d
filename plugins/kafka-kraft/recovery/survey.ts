/**
 * Surveys controllers that have lost their majority (S19).
 *
 * @module
 */
import {
  type Asked,
  askHosts,
  hostsProbed,
  noLogEnd,
  outputOf,
  readyIn,
  type RecordedMember,
  type Survey,
  type Surveyed,
} from "quorate";
import { endpoint, type KafkaKraftOptions } from "../options.ts";
import { decode, type Reader } from "../wire/reader.ts";
import { readBrokers } from "./brokers.ts";

/** `EPOCH END_OFFSET`, such as `7 10452`. */
const LOG_END_LINE = /^(\d+) (\d+)$/gm;

const CAVEAT =
  "Kafka's cluster id stays, so a majority of the old controllers that returns can overwrite the new log";

export const controllerSurvey = ({ port, listener }: KafkaKraftOptions): Survey => ({
  ask: (_, silent) =>
    [
      'ask log 0 kafka_log_ends "$dir" &',
      'ask voters 0 kafka_last_voters "$dir" &',
      'ask ids 0 kafka_ids "$dir"',
      'ask brokers 0 kafka_broker_offsets "$dir" &',
      "ask local-logs 0 kafka_local_logs &",
      'ask ready 0 quorate_ready "$dir" kafka_recovery_id &',
      ...askHosts(silent, [port]),
      "wait",
    ].join("\n"),
  read: (asks, silent) => ({
    ...logOf(asks.log),
    ...votersOf(asks.voters, listener),
    details: readBrokers(asks),
    caveat: CAVEAT,
    ready: readyIn(asks.ready),
    ...hostsProbed(asks, silent),
  }),
});

/** `decode` reads answers, which begin with a correlation id and tags. A record from the log gets this prefix instead. */
const EMPTY_HEADER = "0000000000";

/**
 * Reads the VotersRecord that `kafka_last_voters` has found in the log. A static quorum has none. Bytes that only look like such
 * a record do not fill its length exactly, so `decode` rejects them.
 */
export function votersOf(asked: Asked | undefined, listener: string): Pick<Surveyed, "members"> {
  const members = decode(EMPTY_HEADER + recordIn(outputOf(asked) ?? ""), (reader) => {
    reader.int16(); // version
    const voters = reader.structs(() => readVoter(reader, listener));
    reader.tags();
    return voters;
  });
  return members?.length ? { members } : {};
}

/**
 * Extracts the record from the hex text. It follows its length, which is a zigzag varint of one or two bytes.
 */
function recordIn(hex: string): string {
  const bytes = (start: number, count: number): string => hex.slice(2 * start, 2 * (start + count));
  // Zigzag encoding doubles a positive number. Each byte has seven of its bits, and 128 is added if another byte follows.
  const low = parseInt(bytes(0, 1), 16);
  if (low < 128) return bytes(1, low / 2);
  const high = parseInt(bytes(1, 1), 16);
  return bytes(2, (low - 128 + high * 128) / 2);
}

function readVoter(reader: Reader, listener: string): RecordedMember {
  const nodeId = reader.int32();
  const id = `${nodeId}:${reader.uuid()}`;
  const listeners = reader.structs(() => ({
    name: reader.string(),
    url: endpoint(reader.string(), reader.int16() & 0xffff),
  }));
  reader.bytes(4); // the versions of KRaft that it supports
  reader.tags();
  const urls = listeners.filter(({ name }) => name === listener).map(({ url }) => url);
  return { id, name: `controller ${nodeId}`, role: "voter", peerUrls: urls, clientUrls: urls };
}

/** Reads the output of `kafka_log_ends`. A snapshot that was fetched from the leader may be ahead of the log. */
export function logOf(asked: Asked | undefined): Pick<Surveyed, "log" | "why"> {
  const last = [...(outputOf(asked) ?? "").matchAll(LOG_END_LINE)]
    .map(([, epoch = "", offset = ""]) => ({ term: BigInt(epoch), index: BigInt(offset) }))
    .sort((a, b) => Number(a.term - b.term || a.index - b.index)).at(-1);
  return last === undefined
    ? noLogEnd(asked, "the end of the metadata log cannot be read")
    : { log: { ...last, called: `epoch ${last.term}, offset ${last.index}` } };
}
