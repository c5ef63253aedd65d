/**
 * Decodes the answers that `kafka_quorum` prints.
 *
 * @module
 */
import type { Asked } from "quorate";
import { endpoint } from "../options.ts";
import { decode, type Reader } from "../wire/reader.ts";

/** The tagged field of a partition in FetchResponse that has the id and the epoch of the leader. */
const CURRENT_LEADER_TAG = 1;

/** What a controller knows about the leader. */
interface Leadership {
  /** Kafka's error code for the whole request. */
  readonly error: number;
  /** The leader's node id, or undefined if the controller knows no leader. */
  readonly leader: number | undefined;
  readonly epoch: number | undefined;
}

/** A voter or an observer, as the leader sees it. */
export interface Replica {
  /** `NODE_ID:DIRECTORY_ID`. */
  readonly id: string;
  readonly nodeId: number;
  /** The offset after its last record; -1 if it has not fetched from this leader. */
  readonly logEnd: bigint;
  /**
   * The time of its last fetch in milliseconds, by the leader's clock; -1 if it has not fetched from this
   * leader.
   */
  readonly lastFetch: bigint;
}

/** The leader's answer to DescribeQuorum. */
export interface DescribedQuorum {
  readonly leader: number;
  readonly epoch: number;
  /** The offset after the last committed record. */
  readonly highWatermark: bigint;
  readonly voters: readonly Replica[];
  readonly observers: readonly Replica[];
  /** `HOST:PORT` of the voters' listeners, by node id and listener name. */
  readonly endpoints: ReadonlyMap<number, ReadonlyMap<string, string>>;
}

/**
 * The decoded answers. Undefined means that there was no usable answer, and a number is Kafka's error code.
 */
export interface Answers {
  /** The answer of the node's own controller. */
  readonly own: Leadership | undefined;
  /** The leader's answers before and after the wait for a new record. */
  readonly first: DescribedQuorum | number | undefined;
  readonly last: DescribedQuorum | number | undefined;
}

/**
 * Decodes the output of `kafka_quorum`. The command may have failed after its first answers, so the exit code
 * is ignored.
 */
export function answersIn(asked: Asked | undefined): Answers {
  const [own, first, last] = asked?.out.split("\n") ?? [];
  return {
    own: decode(own, readFetch),
    first: decode(first, readDescribeQuorum),
    last: decode(last, readDescribeQuorum),
  };
}

/** FetchResponse v17. */
function readFetch(reader: Reader): Leadership {
  reader.int32(); // throttle time
  const error = reader.int16();
  reader.int32(); // session
  const [currentLeader] = reader.structs(() => {
    reader.uuid(); // topic id
    return reader.array(() => {
      reader.bytes(4 + 2 + 3 * 8); // partition, error and three offsets
      reader.structs(() => reader.bytes(16)); // aborted transactions
      reader.int32(); // preferred replica
      reader.string(); // records
      return reader.tags().get(CURRENT_LEADER_TAG);
    });
  }).flat();
  reader.tags();
  const leader = currentLeader?.int32() ?? -1;
  return { error, leader: leader < 0 ? undefined : leader, epoch: currentLeader?.int32() };
}

/** DescribeQuorumResponse v2. */
function readDescribeQuorum(reader: Reader): DescribedQuorum | number | undefined {
  const replica = (): Replica => {
    const nodeId = reader.int32();
    const id = `${nodeId}:${reader.uuid()}`;
    const logEnd = reader.int64();
    const lastFetch = reader.int64();
    reader.int64(); // last caught up
    return { id, nodeId, logEnd, lastFetch };
  };
  const error = reader.int16();
  reader.string(); // error text
  const [partition] = reader.structs(() => {
    reader.string(); // topic name
    return reader.structs(() => {
      reader.int32(); // partition index
      const error = reader.int16();
      reader.string(); // error text
      const leader = reader.int32();
      const epoch = reader.int32();
      const highWatermark = reader.int64();
      const voters = reader.structs(replica);
      const observers = reader.structs(replica);
      return error === 0 ? { leader, epoch, highWatermark, voters, observers } : error;
    });
  }).flat();
  // A listener has a name, a host and an unsigned port.
  const listener = () => [reader.string(), endpoint(reader.string(), reader.int16() & 0xffff)] as const;
  const endpoints = new Map(
    reader.structs(() => [reader.int32(), new Map(reader.structs(listener))] as const),
  );
  reader.tags();
  if (error !== 0) return error;
  return typeof partition === "object" ? { ...partition, endpoints } : partition;
}
