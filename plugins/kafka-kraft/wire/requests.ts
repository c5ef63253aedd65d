/**
 * Every message that Quorate sends to Kafka, apart from the SASL login of security/relay.py. Their schemas
 * are in kafka-clients, under common/message.
 *
 * A message is hex text. It has a placeholder (a "hole") for each value that is known only on the node, or
 * that the reader of a runbook fills in. `encode` in pipe.sh replaces the placeholders with its arguments, as
 * printf does.
 *
 * @module
 */

/**
 * The placeholders in a message. `string` is a compact string, and `taggedString` is such a string in a
 * tagged field. `member` is the node id and the directory id of a member. The others are integers.
 */
export const HOLE = {
  string: " <string> ",
  taggedString: " <tagged> ",
  member: " <member> ",
  int32: " <int32> ",
  uint16: " <uint16> ",
} as const;

const int = (bytes: number) => (value: number): string =>
  BigInt.asUintN(8 * bytes, BigInt(value)).toString(16).padStart(2 * bytes, "0");
const int8 = int(1);
const int16 = int(2);
const int32 = int(4);
const int64 = int(8);
const uuid = int(16);
/** Seven bits in each byte, the lowest first. The eighth bit means that another byte follows. */
const varint = (value: number): string =>
  value < 128 ? int8(value) : int8(value & 127 | 128) + varint(value >> 7);
const utf8 = (text: string): string => new TextEncoder().encode(text).toHex();
export const string = (text: string): string => varint(utf8(text).length / 2 + 1) + utf8(text);
const array = (...elements: readonly string[]): string => varint(elements.length + 1) + elements.join("");

const NULL = "00";
const FALSE = "00";
const NO_TAGS = "00";
const struct = (...fields: readonly string[]): string => fields.join("") + NO_TAGS;

/** The numbers by which Kafka's protocol identifies its requests. */
const API_KEY = {
  fetch: 1,
  metadata: 3,
  apiVersions: 18,
  describeConfigs: 32,
  describeQuorum: 55,
  updateFeatures: 57,
  describeCluster: 60,
  addRaftVoter: 80,
  removeRaftVoter: 81,
  unregisterController: 94,
} as const;

const CLIENT = "quorate";
const CORRELATION_ID = 1;
const header = (key: number, version: number): string =>
  struct(int16(key), int16(version), int32(CORRELATION_ID), int16(CLIENT.length), utf8(CLIENT));
const request = (key: number, version: number, ...fields: readonly string[]): string =>
  header(key, version) + struct(...fields);

const TOPIC_RESOURCE = 2;
const BROKER_RESOURCE = 4;
export const AUTO_JOIN = "controller.quorum.auto.join.enable";

/** DescribeConfigs v4 for one key of each resource, without synonyms or documentation. */
const describeConfigs = (type: number, names: readonly string[], key: string): string =>
  request(
    API_KEY.describeConfigs,
    4,
    array(...names.map((name) => struct(int8(type), name, array(string(key))))),
    FALSE,
    FALSE,
  );

export const describeMinimums = (topics: readonly string[]): string =>
  describeConfigs(TOPIC_RESOURCE, topics.map(string), "min.insync.replicas");

/**
 * DescribeConfigs v4 for these keys of one controller, and for all dynamic settings of the cluster. The placeholder is the
 * controller's node id.
 */
export const describeSettings = (keys: readonly string[]): string =>
  request(
    API_KEY.describeConfigs,
    4,
    array(
      struct(int8(BROKER_RESOURCE), HOLE.string, array(...keys.map(string))),
      struct(int8(BROKER_RESOURCE), string(""), NULL),
    ),
    FALSE,
    FALSE,
  );

/** Each of these becomes a shell variable of the same name on the node. */
export const requests = {
  /** Fetch v17 in epoch 0. Its placeholder is the cluster id. */
  fetchInEpochZero: [
    header(API_KEY.fetch, 17),
    int32(0) + int32(0) + int32(0), // the maximum wait, and the minimum and maximum bytes
    int8(0) + int32(0) + int32(-1), // the isolation level, and no session
    // Partition 0 of the metadata topic: the leader's epoch, the offset, the last epoch, the log's start, and
    // the maximum bytes.
    array(struct(uuid(1), array(struct(int32(0), int32(0), int64(0), int32(0), int64(-1), int32(0))))),
    array() + string(""), // the forgotten topics, and the rack
    varint(1) + varint(0) + HOLE.taggedString, // one tagged field, with the tag 0
  ].join(""),
  describeQuorum: request(
    API_KEY.describeQuorum,
    2,
    array(struct(string("__cluster_metadata"), array(struct(int32(0))))),
  ),
  apiVersions: request(API_KEY.apiVersions, 4, string(CLIENT), string("1")),
  /** DescribeCluster v1 for the endpoint type 2. */
  describeControllers: request(API_KEY.describeCluster, 1, FALSE, int8(2)),
  /** Metadata v9 for all topics. It creates none, and asks for no permissions. */
  describePartitions: request(API_KEY.metadata, 9, NULL, FALSE, FALSE, FALSE),
  /** The placeholder is the controller's node id. */
  describeAutoJoin: describeConfigs(BROKER_RESOURCE, [HOLE.string], AUTO_JOIN),
  /** The placeholders are the cluster id, the member, and the name, host and port of its listener. */
  addRaftVoter: request(
    API_KEY.addRaftVoter,
    0,
    HOLE.string,
    int32(5_000), // the timeout
    HOLE.member,
    array(struct(HOLE.string, HOLE.string, HOLE.uint16)),
  ),
  /** The placeholders are the cluster id and the member. */
  removeRaftVoter: request(API_KEY.removeRaftVoter, 0, HOLE.string, HOLE.member),
  /** UpdateFeatures v2 with a timeout of 10 s. It upgrades kraft.version to level 1, and is not a dry run. */
  makeDynamic: request(
    API_KEY.updateFeatures,
    2,
    int32(10_000),
    array(struct(string("kraft.version"), int16(1), int8(1))),
    FALSE,
  ),
  /** The placeholder is the node id. */
  unregisterController: request(API_KEY.unregisterController, 0, HOLE.int32),
  /**
   * The VotersRecord v0 that a recovery appends to the log: one voter, which supports kraft.version 0 to 1.
   * The placeholders are the member, and the name, host and port of its listener.
   */
  votersRecord: struct(
    int16(0),
    array(
      struct(HOLE.member, array(struct(HOLE.string, HOLE.string, HOLE.uint16)), struct(int16(0), int16(1))),
    ),
  ),
} as const;
