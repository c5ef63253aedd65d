/**
 * Decodes what brokers say about their partitions.
 *
 * @module
 */
import { endpoint } from "../options.ts";
import { decode } from "./reader.ts";

/** All lists have node ids. */
export interface Partition {
  readonly topic: string;
  readonly index: number;
  /** -1 if there is none. */
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly inSync: readonly number[];
  /** Their broker is fenced, or their directory has failed. */
  readonly offline: readonly number[];
}

export interface Metadata {
  readonly clusterId: string;
  /** Those that are not fenced, with `HOST:PORT` of the listener that was asked. */
  readonly brokers: readonly { readonly id: number; readonly address: string }[];
  readonly partitions: readonly Partition[];
}

/** MetadataResponse v9. Undefined if a topic has an error, because its partitions would be missing. */
export const metadataIn = (hex: string | undefined): Metadata | undefined =>
  decode(hex, (r) => {
    const ids = (): readonly number[] => r.array(() => r.int32());
    r.int32(); // throttle time
    const brokers = r.structs(() => {
      const broker = { id: r.int32(), address: endpoint(r.string(), r.int32()) };
      r.string(); // rack
      return broker;
    });
    const clusterId = r.string();
    r.int32(); // controller
    const topics = r.structs(() => {
      const error = r.int16();
      const topic = r.string();
      r.bytes(1); // is internal
      const partitions = r.structs((): Partition => {
        r.int16(); // error
        const index = r.int32();
        const leader = r.int32();
        r.int32(); // the leader's epoch
        return { topic, index, leader, replicas: ids(), inSync: ids(), offline: ids() };
      });
      r.int32(); // permissions
      return { error, partitions };
    });
    r.int32(); // permissions
    r.tags();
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
  decode(hex, (r) => {
    r.int32(); // throttle time
    const minimums = r.structs((): Minimum => {
      const error = r.int16();
      r.string(); // error text
      r.bytes(1); // resource type
      const topic = r.string();
      const [value = ""] = r.structs(() => {
        r.string(); // key
        const value = r.string();
        r.bytes(3); // is read-only, source, is sensitive
        r.structs(() => [r.string(), r.string(), r.bytes(1)]); // synonyms
        r.bytes(1); // type
        r.string(); // documentation
        return value;
      });
      return { topic, error, value: /^\s*\d+\s*$/.test(value) ? Number(value) : undefined };
    });
    r.tags();
    return minimums;
  });
