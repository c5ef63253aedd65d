/**
 * Decodes what brokers say about their partitions.
 *
 * @module
 */
import { endpoint } from "../options.ts";
import { decode } from "./reader.ts";

/** A partition. Its leader and its replicas are given as node ids. */
export interface Partition {
  readonly topic: string;
  readonly index: number;
  /** The leader's node id, or -1 if there is no leader. */
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly inSync: readonly number[];
  /** The replicas whose broker is fenced, or whose directory has failed. */
  readonly offline: readonly number[];
}

export interface Metadata {
  readonly clusterId: string;
  /** The brokers that are not fenced, each with the `HOST:PORT` of the listener that was asked. */
  readonly brokers: readonly { readonly id: number; readonly address: string }[];
  readonly partitions: readonly Partition[];
}

/** MetadataResponse v9. Undefined if a topic has an error, because its partitions would be missing. */
export const metadataIn = (hex: string | undefined): Metadata | undefined =>
  decode(hex, (reader) => {
    const ids = (): readonly number[] => reader.array(() => reader.int32());
    reader.int32(); // throttle time
    const brokers = reader.structs(() => {
      const broker = { id: reader.int32(), address: endpoint(reader.string(), reader.int32()) };
      reader.string(); // rack
      return broker;
    });
    const clusterId = reader.string();
    reader.int32(); // controller
    const topics = reader.structs(() => {
      const error = reader.int16();
      const topic = reader.string();
      reader.bytes(1); // is internal
      const partitions = reader.structs((): Partition => {
        reader.int16(); // error
        const index = reader.int32();
        const leader = reader.int32();
        reader.int32(); // the leader's epoch
        return { topic, index, leader, replicas: ids(), inSync: ids(), offline: ids() };
      });
      reader.int32(); // permissions
      return { error, partitions };
    });
    reader.int32(); // permissions
    reader.tags();
    return topics.some(({ error }) => error !== 0)
      ? undefined
      : { clusterId, brokers, partitions: topics.flatMap(({ partitions }) => partitions) };
  });

/** What one broker says about `min.insync.replicas` of a topic. */
export interface Minimum {
  readonly topic: string;
  /** Kafka's error code. */
  readonly error: number;
  readonly value: number | undefined;
}

/** DescribeConfigsResponse v4. */
export const minimumsIn = (hex: string): readonly Minimum[] | undefined =>
  decode(hex, (reader) => {
    reader.int32(); // throttle time
    const minimums = reader.structs((): Minimum => {
      const error = reader.int16();
      reader.string(); // error text
      reader.bytes(1); // resource type
      const topic = reader.string();
      const [value = ""] = reader.structs(() => {
        reader.string(); // key
        const value = reader.string();
        reader.bytes(3); // is read-only, source, is sensitive
        reader.structs(() => [reader.string(), reader.string(), reader.bytes(1)]); // synonyms
        reader.bytes(1); // type
        reader.string(); // documentation
        return value;
      });
      return { topic, error, value: /^\s*\d+\s*$/.test(value) ? Number(value) : undefined };
    });
    reader.tags();
    return minimums;
  });
