/**
 * Compares a controller's metadata log with what the brokers have seen.
 *
 * A broker that is ahead of the new quorum crashes, and without its metadata it gives up the partitions that the quorum never knew.
 * But it has a replica of the log, from which the quorum can start instead.
 *
 * @module
 */
import {
  type AdviceText,
  advise,
  type Asks,
  type Consequences,
  followProcedure,
  type LogEnd,
  type Objection,
  outputOf,
  type RecoverySource,
  type Surveyed,
} from "quorate";
import type { KafkaKraftOptions } from "../options.ts";
import { decode, withHeaderTags } from "../wire/reader.ts";

/** A tagged field of ApiVersionsResponse. */
const FEATURES_EPOCH_TAG = 1;

/** `CLUSTER NODE_ID ROLE EPOCH END_OFFSET DIR`. The epoch and the offset are `- -` if the log cannot be read. */
const LOCAL_LOG_LINE = /^([^. \n]+)\S* (\d+) (\w+) (?:(\d+) (\d+)|- -) (\/.*)$/gm;
/** The first word of `kafka_ids`, without the `.EPOCH` that a recovery adds. */
const KAFKA_CLUSTER_ID = /^[^. ]+/;

/**
 * The end of a log on a disk, or the last record that a running broker has applied. A running broker reports
 * no epoch.
 */
interface Position {
  readonly epoch?: bigint;
  readonly offset: bigint;
}

interface LocalLog {
  readonly cluster: string;
  readonly id: string;
  readonly hasTopics: boolean;
  readonly dir: string;
  readonly end: Position | undefined;
}

/** The details of a node's survey. */
interface Brokers {
  /** Kafka's cluster id in the controller's data. */
  readonly cluster?: string | undefined;
  /** The brokers in the controller's log; undefined if it could not be read. */
  readonly registered?: readonly { readonly id: string; readonly end: Position | undefined }[] | undefined;
  readonly local?: readonly LocalLog[];
}

const brokersOf = (surveyed: Surveyed | undefined): Brokers => surveyed?.details ?? {};

/** Reads `kafka_ids`, `kafka_broker_offsets` and `kafka_local_logs`. */
export function readBrokers(asks: Asks): Brokers {
  const logs = (asks["local-logs"]?.out ?? "").matchAll(
    LOCAL_LOG_LINE,
  );
  return {
    cluster: KAFKA_CLUSTER_ID.exec(outputOf(asks.ids) ?? "")?.[0],
    registered: outputOf(asks.brokers)?.split("\n").filter((id) => id !== "")
      .map((id) => ({ id, end: appliedEnd(outputOf(asks[`broker.${id}`])?.trim() ?? "") })),
    local: [...logs].map(([, cluster = "", id = "", role, epoch, offset = "", dir = ""]) => ({
      cluster,
      id,
      dir,
      hasTopics: role === "broker",
      end: epoch === undefined ? undefined : { epoch: BigInt(epoch), offset: BigInt(offset) },
    })),
  };
}

/** In ApiVersionsResponse v4, a broker gives the offset of its last applied record as the epoch of its features. */
function appliedEnd(answer: string): Position | undefined {
  const last = decode(withHeaderTags(answer), (reader) => {
    reader.int16(); // error
    reader.structs(() => reader.bytes(6)); // requests
    reader.int32(); // throttle time
    return reader.tags().get(FEATURES_EPOCH_TAG)?.int64();
  });
  return last === undefined || last < 0n ? undefined : { offset: last + 1n };
}

/** A log has every committed record of earlier epochs. So a longer log that ends in an earlier epoch has nothing to add. */
const isAhead = ({ epoch, offset }: Position, log: LogEnd): boolean =>
  epoch === undefined || epoch === log.term ? offset > log.index : epoch > log.term;

/** The end of one broker's metadata log. */
interface BrokerLog {
  readonly id: string;
  /** The end of the log, or undefined if it could not be read. */
  readonly end: Position | undefined;
  /** `NODE:DIR`, if the log was read from a disk. */
  readonly place?: string;
}
type KnownLog = BrokerLog & { readonly end: Position };

/**
 * The metadata logs of this cluster's brokers, as all nodes have found them on their disks or by asking the
 * brokers.
 */
function brokerLogsOf({ surveyed }: RecoverySource, cluster: string | undefined): readonly BrokerLog[] {
  const registered = Object.values(surveyed).map(brokersOf)
    .filter((survey) => survey.cluster === cluster)
    .flatMap((survey) => survey.registered ?? []);
  const isOfBroker = (log: LocalLog): boolean =>
    log.cluster === cluster && (log.hasTopics || registered.some(({ id }) => id === log.id));
  const onDisk = Object.entries(surveyed).flatMap(([node, survey]) => {
    const { local = [] } = brokersOf(survey);
    return local.filter(isOfBroker).map((log) => ({ ...log, place: `${node}:${log.dir}` }));
  });
  return [...onDisk, ...registered];
}

const IF_AHEAD = "A broker that is ahead will crash, and gives up the topics that this log lacks: " +
  `${followProcedure("move-file-aside", "for its __cluster_metadata-0")}, and start it`;

export function controllerConsequences(source: RecoverySource, options: KafkaKraftOptions): Consequences {
  const chosen = source.surveyed[source.node.name];
  if (typeof chosen?.log !== "object") return {};
  const { log } = chosen;
  const { cluster, registered } = brokersOf(chosen);
  const brokers = brokerLogsOf(source, cluster);
  const known = brokers.filter((broker): broker is KnownLog => broker.end !== undefined);
  const [furthestAhead] = known.filter(({ end }) => isAhead(end, log))
    .sort((first, second) => Number(second.end.offset - first.end.offset));
  if (furthestAhead !== undefined) return { objection: behindBroker(source, log, furthestAhead, options) };

  const clients: string[] = [];
  if (known.length > 0) {
    // A directory may be an old copy of a broker's directory, so the message shows its path.
    const places = known.flatMap(({ place }) => place ?? []).join(", ");
    const origin = places === "" ? "" : ` (read from ${places})`;
    clients.push(
      `This log is not behind ${brokerNames(known)}${origin}. A broker that is not ahead can keep running`,
    );
  }
  const unread = brokers.filter(({ id }) => !known.some((broker) => broker.id === id));
  const unknown = registered === undefined ? "any other broker" : brokerNames(unread);
  if (unknown !== "") {
    clients.push(
      `The metadata of ${unknown} is unknown. To compare it, add the hosts under \`nodes:\`. ${IF_AHEAD}`,
    );
  }
  return { clients };
}

function brokerNames(brokers: readonly { readonly id: string }[]): string {
  const ids = [...new Set(brokers.map(({ id }) => id))];
  return ids.length === 0 ? "" : `${ids.length === 1 ? "broker" : "brokers"} ${ids.join(", ")}`;
}

function behindBroker(
  source: RecoverySource,
  log: LogEnd,
  broker: KnownLog,
  options: KafkaKraftOptions,
): Objection {
  const { epoch, offset } = broker.end;
  const brokerEnd = epoch === undefined ? `offset ${offset}` : `epoch ${epoch}, offset ${offset}`;
  return {
    rule: "S22",
    evidence: `the metadata log on ${source.node.name} ends at epoch ${log.term}, offset ${log.index}, ` +
      `but broker ${broker.id} has it up to ${brokerEnd}. ` +
      "That broker could crash, and later topics and changes of partition leaders would be lost",
    unblock: toGetNewerLog(source, broker, options),
    reason: { kind: "unsupported", what: "recover" },
    preconditions: [{ kind: "changedByHand", what: "recover" }],
    remedies: [{ do: "quorate", args: ["audit"] }],
  };
}

function toGetNewerLog(
  { node, surveyed }: RecoverySource,
  broker: KnownLog,
  options: KafkaKraftOptions,
): AdviceText {
  const { cluster } = brokersOf(surveyed[node.name]);
  const isUpToDate = (survey: Surveyed | undefined): boolean =>
    typeof survey?.log === "object" && brokersOf(survey).cluster === cluster &&
    !isAhead(broker.end, survey.log);
  const better = Object.keys(surveyed).find((name) => isUpToDate(surveyed[name]));
  if (better !== undefined) {
    return advise({ to: `use the log on ${better}, which is not behind`, addFlags: `--from ${better}` });
  }

  const brokerLog = broker.place === undefined
    ? "that broker's __cluster_metadata-0"
    : `${broker.place}/__cluster_metadata-0`;
  const where = `for ${options.dataDir}/__cluster_metadata-0 on ${node.name}, with ${brokerLog}`;
  return advise(
    { bringBack: "a controller", with: "a newer log" },
    { if: "none is left", procedure: ["use-broker-log", where] },
  );
}
