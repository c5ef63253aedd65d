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
  type Survey,
  type Surveyed,
} from "quorate";
import { endpoint, type KafkaKraftOptions } from "../options.ts";
import { decode } from "../wire/reader.ts";
import { readBrokers } from "./brokers.ts";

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

/** `decode` reads answers, which begin with a correlation id and tags. */
const NO_HEADER = "0000000000";

/** `kafka_last_voters`. A static quorum has no such record. Bytes that only look like one do not fill its length exactly. */
export function votersOf(asked: Asked | undefined, listener: string): Pick<Surveyed, "members"> {
  const hex = outputOf(asked) ?? "";
  const byte = (at: number): number => parseInt(hex.slice(2 * at, 2 * at + 2), 16);
  // The length is a zigzag varint.
  const [start, length] = byte(0) < 128 ? [1, byte(0) / 2] : [2, (byte(0) - 128 + byte(1) * 128) / 2];
  const members = decode(`${NO_HEADER}${hex.slice(2 * start, 2 * (start + length))}`, (r) => {
    r.int16();
    const voters = r.structs(() => {
      const nodeId = r.int32();
      const id = `${nodeId}:${r.uuid()}`;
      const urls = r.structs(() => [r.string(), endpoint(r.string(), r.int16() & 0xffff)] as const)
        .flatMap(([name, url]) => name === listener ? [url] : []);
      r.bytes(4); // the versions of KRaft that it supports
      r.tags();
      return { id, name: `controller ${nodeId}`, role: "voter", peerUrls: urls, clientUrls: urls } as const;
    });
    r.tags();
    return voters;
  });
  return members?.length ? { members } : {};
}

/** `kafka_log_ends`. A snapshot that was fetched from the leader may be ahead of the log. */
export function logOf(asked: Asked | undefined): Pick<Surveyed, "log" | "why"> {
  const last = [...(outputOf(asked) ?? "").matchAll(/^(\d+) (\d+)$/gm)]
    .map(([, epoch = "", offset = ""]) => ({ term: BigInt(epoch), index: BigInt(offset) }))
    .sort((a, b) => Number(a.term - b.term || a.index - b.index)).at(-1);
  return last === undefined
    ? noLogEnd(asked, "the end of the metadata log cannot be read")
    : { log: { ...last, called: `epoch ${last.term}, offset ${last.index}` } };
}
