/**
 * Compares a controller's metadata log with what the brokers have seen.
 *
 * A broker that is ahead of the new quorum crashes, and without its metadata it gives up the partitions that the quorum never knew.
 * But it has a replica of the log, from which the quorum can start instead.
 *
 * @module
 */
import {
  type Asks,
  type Consequences,
  type LogEnd,
  type Objection,
  outputOf,
  type RecoverySource,
  type Surveyed,
} from "quorate";
import type { KafkaKraftOptions } from "../options.ts";
import { decode } from "../wire/reader.ts";

/** The end of a log on a disk, or of the records that a running broker has applied. The latter has no epoch. */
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
    /^([^. \n]+)\S* (\d+) (\w+) (?:(\d+) (\d+)|- -) (\/.*)$/gm,
  );
  return {
    cluster: /^[^. ]+/.exec(outputOf(asks.ids) ?? "")?.[0],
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
  // Only this answer has no tags in its header.
  const last = decode(`${answer.slice(0, 8)}00${answer.slice(8)}`, (r) => {
    r.int16(); // error
    r.structs(() => r.bytes(6)); // requests
    r.int32(); // throttle time
    return r.tags().get(1)?.int64();
  });
  return last === undefined || last < 0n ? undefined : { offset: last + 1n };
}

/** A log has every committed record of earlier epochs. So a longer log that ends in an earlier epoch has nothing to add. */
const isAhead = ({ epoch, offset }: Position, log: LogEnd): boolean =>
  epoch === undefined || epoch === log.term ? offset > log.index : epoch > log.term;

interface Sighting {
  readonly id: string;
  readonly end: Position;
  /** `NODE:DIR`, if the log was read from a disk. */
  readonly place?: string;
}

const IF_AHEAD =
  "A broker that is ahead will crash: then move __cluster_metadata-0 out of its log directories, keep " +
  "that copy, and start the broker. It gives up the topics that this log lacks";

export function controllerConsequences(source: RecoverySource, options: KafkaKraftOptions): Consequences {
  const chosen = source.surveyed[source.node.name];
  const { cluster, registered } = brokersOf(chosen);
  if (typeof chosen?.log !== "object") return {};
  const { log } = chosen;
  const surveys = Object.entries(source.surveyed);
  const asked = surveys.map(([, one]) => brokersOf(one)).filter((one) => one.cluster === cluster)
    .flatMap((one) => one.registered ?? []);
  const onDisk = surveys.flatMap(([host, one]) =>
    (brokersOf(one).local ?? []).map((found) => ({ ...found, place: `${host}:${found.dir}` }))
  ).filter((found) =>
    found.cluster === cluster && (found.hasTopics || asked.some(({ id }) => id === found.id))
  );
  const all = [...onDisk, ...asked];
  const known: readonly Sighting[] = all.flatMap(({ end, ...rest }) =>
    end === undefined ? [] : [{ ...rest, end }]
  );
  const [newest] = known.filter(({ end }) => isAhead(end, log)).sort((a, b) =>
    Number(b.end.offset - a.end.offset)
  );
  if (newest !== undefined) return { objection: behind(source, log, newest, options) };
  const unread = all.filter(({ id }) => !known.some((one) => one.id === id));
  // A directory may be an old copy of a broker's, so the operator gets its path.
  const places = known.flatMap(({ place }) => place ?? []).join(", ");
  const unknown = registered === undefined ? "any other broker" : named(unread);
  return {
    clients: [
      ...known.length === 0 ? [] : [
        `This log is not behind ${named(known)}${
          places && ` (read from ${places})`
        }. A broker that is not ahead can keep running`,
      ],
      ...unknown === "" ? [] : [
        `The metadata of ${unknown} is unknown. To compare it, add the hosts under \`nodes:\`. ${IF_AHEAD}`,
      ],
    ],
  };
}

function named(brokers: readonly { readonly id: string }[]): string {
  const ids = [...new Set(brokers.map(({ id }) => id))];
  return ids.length === 0 ? "" : `${ids.length === 1 ? "broker" : "brokers"} ${ids.join(", ")}`;
}

function behind(
  { node, surveyed }: RecoverySource,
  log: LogEnd,
  broker: Sighting,
  options: KafkaKraftOptions,
): Objection {
  const [current] =
    Object.entries(surveyed).find(([, one]) =>
      typeof one.log === "object" && brokersOf(one).cluster === brokersOf(surveyed[node.name]).cluster &&
      !isAhead(broker.end, one.log)
    ) ?? [];
  const { epoch, offset } = broker.end;
  const from = broker.place === undefined
    ? "that broker's __cluster_metadata-0"
    : `${broker.place}/__cluster_metadata-0`;
  return {
    rule: "S22",
    evidence:
      `the metadata log on ${node.name} ends at epoch ${log.term}, offset ${log.index}, but broker ${broker.id} ` +
      `has it up to ${
        epoch === undefined ? "" : `epoch ${epoch}, `
      }offset ${offset}. That broker could crash, and later ` +
      "topics and changes of partition leaders would be lost",
    unblock: current !== undefined
      ? `use the log on ${current}, which is not behind: add \`--from ${current}\``
      : `bring back a controller with a newer log. If none is left, use the broker's log. On ${node.name}, stop ${options.unit}, ` +
        `and move all files except quorum-state and quorate-recovery from ${options.dataDir}/__cluster_metadata-0 to a backup ` +
        `directory. Copy all files except quorum-state from ${from} in their place, for the same owner. Then recover`,
    reason: { kind: "unsupported", what: "recover" },
    preconditions: [{ kind: "changedByHand", what: "recover" }],
    remedies: [{ do: "quorate", args: ["audit"] }],
  };
}
