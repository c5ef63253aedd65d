/**
 * What monitors answer in JSON: `mon_status` over the admin socket, and `mon dump` through the cluster.
 *
 * @module
 */
import { type Asks, outputOf, type RecordedMember } from "quorate";

type Fields = Readonly<Record<string, unknown>>;

export const fieldsOf = (value: unknown): Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value) ? { ...value } : {};
const listOf = (value: unknown): readonly unknown[] => Array.isArray(value) ? value : [];
export const textOf = (value: unknown): string | undefined => typeof value === "string" ? value : undefined;

/** A monitor's list of monitors: the record, as far as it knows. */
interface MonitorMap {
  /** See {@linkcode clusterOf}. */
  readonly clusterId: string;
  readonly members: readonly RecordedMember[];
  /** Names of those that it takes for the quorum, by rank. */
  readonly quorum: readonly string[];
  /** Who has the lowest rank in a quorum leads it: Ceph's election strategy 1, which others can replace. */
  readonly lowestLeads: boolean;
  /** Stretch mode: monitors have locations, and none joins without one. */
  readonly stretched: boolean;
  /** The lowest major version that may join. */
  readonly minRelease: number | undefined;
  /** The features that a monitor needs to join. A patch release can add one. */
  readonly features: readonly string[];
}

export interface MonitorStatus extends MonitorMap {
  readonly name: string;
  readonly state: string;
  readonly epoch: bigint | undefined;
  /** The seconds since the last election. */
  readonly quorumAgeS: number | undefined;
}

/** undefined where it is no JSON, or not whole. */
export function parseJson(text: string | undefined): unknown {
  try {
    return text === undefined ? undefined : JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The answers of the admin socket, in the order of the questions. */
export const answersIn = (asks: Asks, name = "status"): readonly unknown[] =>
  listOf(parseJson(outputOf(asks[name])));

/**
 * The fsid without dashes, then when the monitors' first map was made: `…T20260101120000`. The fsid is that of the whole storage
 * cluster, which outlives its monitors: those that begin again from one survivor have it, too, and a first map of their own.
 */
function clusterOf(fsid = "", created = ""): string | undefined {
  // Clusters of before 2017 have 0.000000.
  const [id, at] = [fsid.replaceAll("-", ""), created.replaceAll(/\D/g, "").padEnd(14, "0").slice(0, 14)];
  return /^[0-9a-f]{32}$/.test(id) && created !== "" ? `${id}T${at}` : undefined;
}

export const compareClusterIds = (one: string, other: string): string | undefined =>
  one.split("T")[0] === other.split("T")[0]
    ? "Both have the same fsid, but their monitor maps were created at different times, as after " +
      "`monmaptool --create` and `ceph-mon --inject-monmap` or `--mkfs`"
    : undefined;

/** A map in JSON, with a `fsid` that is one. `quorum`: ranks, which `mon dump` has in the map, and `mon_status` beside it. */
export function readMap(value: unknown, quorum = fieldsOf(value).quorum): MonitorMap | undefined {
  const map = fieldsOf(value);
  const clusterId = clusterOf(textOf(map.fsid), textOf(map.created));
  if (clusterId === undefined) return undefined;
  const monitors = listOf(map.mons).map(fieldsOf).flatMap((m): readonly Named[] => {
    const name = textOf(m.name);
    return name === undefined || name === "" ? [] : [{ ...m, name }];
  });
  return {
    clusterId,
    members: monitors.map(recordedOf),
    quorum: listOf(quorum).flatMap((rank) => monitors.find((m) => m.rank === rank)?.name ?? []),
    lowestLeads: (map.election_strategy ?? 1) === 1,
    stretched: map.stretch_mode === true,
    minRelease: typeof map.min_mon_release === "number" ? map.min_mon_release : undefined,
    features: Object.values(fieldsOf(map.features)).flatMap(listOf).flatMap((name) => textOf(name) ?? []),
  };
}

type Named = Fields & { readonly name: string };

/** Its name is its id: Ceph has no other, and gives none twice at a time. */
function recordedOf(m: Named): RecordedMember {
  const addresses = listOf(fieldsOf(m.public_addrs).addrvec).map(fieldsOf).flatMap(({ type, addr }) => {
    const [kind, at] = [textOf(type), textOf(addr)];
    return kind === undefined || at === undefined ? [] : [`${kind}:${at}`];
  });
  return { id: m.name, name: m.name, role: "voter", peerUrls: addresses, clientUrls: addresses };
}

/** The answer to `mon_status`; undefined where it is not whole. */
export function readStatus(value: unknown): MonitorStatus | undefined {
  const status = fieldsOf(value);
  const name = textOf(status.name);
  const state = textOf(status.state);
  const map = readMap(status.monmap, status.quorum);
  if (name === undefined || state === undefined || map === undefined) return undefined;
  const epoch = typeof status.election_epoch === "number" ? BigInt(status.election_epoch) : undefined;
  const quorumAgeS = typeof status.quorum_age === "number" ? status.quorum_age : undefined;
  return { ...map, name, state, epoch, quorumAgeS };
}

/** `16.2.15` of the answer to `version`, or of what `ceph-mon --version` prints. */
export const versionIn = (value: unknown): string | undefined =>
  /\b(\d+\.\d+\.\d+)\b/.exec(textOf(value) ?? textOf(fieldsOf(value).version) ?? "")?.[1];

/** Lines of monmaptool: `0: [v2:10.0.0.11:3300/0,v1:10.0.0.11:6789/0] mon.n1; crush_location {datacenter=a}`. */
export const membersIn = (printed: string): readonly RecordedMember[] =>
  [...printed.matchAll(/^\d+: \[?(\S+?)\]? mon\.([^\s;]+)/gm)].map(([, addresses = "", id = ""]) => {
    const urls = addresses.split(",");
    return { id, name: id, role: "voter", peerUrls: urls, clientUrls: urls };
  });
