/**
 * Parses the JSON answers of monitors: `mon_status` over the admin socket, and `mon dump` through the
 * cluster.
 *
 * @module
 */
import { type Asks, outputOf, type RecordedMember } from "quorate";

const CLASSIC_ELECTION_STRATEGY = 1;
const TIME_DIGITS = "YYYYMMDDhhmmss".length;

type Fields = Readonly<Record<string, unknown>>;

export const fieldsOf = (value: unknown): Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value) ? { ...value } : {};
export const listOf = (value: unknown): readonly unknown[] => Array.isArray(value) ? value : [];
export const textOf = (value: unknown): string | undefined => typeof value === "string" ? value : undefined;

/** What the monmap says of one monitor, besides its addresses. A field with the default value is omitted. */
export interface MonmapEntry {
  /** `yes` if it is in `disallowed_leaders`, and the election strategy uses that list. */
  readonly disallowed?: string;
  /** Clients prefer the monitors with the lowest priority, and choose among them by weight. */
  readonly priority?: string;
  readonly weight?: string;
  /** Its CRUSH location, such as `datacenter=a rack=b`. */
  readonly location?: string;
}

/** The monmap, as one monitor has it. */
interface MonitorMap {
  /** See {@linkcode clusterOf}. */
  readonly clusterId: string;
  readonly members: readonly RecordedMember[];
  /** The names of the monitors in its quorum, by rank. */
  readonly quorum: readonly string[];
  /** The monitor with the lowest rank leads the quorum. That is Ceph's default election strategy. */
  readonly lowestLeads: boolean;
  /** Whether the cluster is in stretch mode, in which every monitor needs a location to join. */
  readonly stretched: boolean;
  /** The tiebreaker, in stretch mode. */
  readonly tiebreaker: string | undefined;
  /** By name: the monitors whose entry has more than the defaults. */
  readonly entries: Readonly<Record<string, MonmapEntry>>;
  /** The lowest major version that may join. */
  readonly minRelease: number | undefined;
  /** The features that a monitor needs to join. A patch release can add a feature. */
  readonly features: readonly string[];
}

export interface MonitorStatus extends MonitorMap {
  readonly name: string;
  readonly state: string;
  /** No quorum has committed the map. The election epoch does not show that, because it is 0 after each start. */
  readonly hasSeedMap?: true;
  readonly epoch: bigint | undefined;
  /** The seconds since the last election. */
  readonly quorumAgeS: number | undefined;
}

/** Parses JSON, or returns undefined if the text is incomplete. */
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
 * The cluster id: the fsid without dashes, and the creation time of the monmap, such as `…T20260101120000`. A recovery
 * keeps the fsid, so only that time distinguishes the new cluster from the old one.
 */
function clusterOf(fsid = "", created = ""): string | undefined {
  // Clusters that were created before 2017 have the time 0.000000.
  const createdAt = created.replaceAll(/\D/g, "").padEnd(TIME_DIGITS, "0").slice(0, TIME_DIGITS);
  const id = fsid.replaceAll("-", "");
  return /^[0-9a-f]{32}$/.test(id) && created !== "" ? `${id}T${createdAt}` : undefined;
}

/** The fsid in a cluster id, as Ceph prints it. */
export const fsidOf = (clusterId: string): string =>
  clusterId.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})T.*/, "$1-$2-$3-$4-$5");

/** Explains why two cluster ids differ, if Ceph's own id of the cluster, the fsid, is the same in both. */
export const compareClusterIds = (first: string, second: string): string | undefined =>
  fsidOf(first) === fsidOf(second)
    ? "Both have the same fsid, but their monitor maps were created at different times, as after " +
      "`monmaptool --create` and `ceph-mon --inject-monmap` or `--mkfs`"
    : undefined;

/**
 * Reads a monitor map, or returns undefined if it has no valid fsid. `quorum` is a list of ranks, which `mon
 * dump` prints inside the map and `mon_status` beside it.
 */
export function readMap(value: unknown, quorum = fieldsOf(value).quorum): MonitorMap | undefined {
  const map = fieldsOf(value);
  const clusterId = clusterOf(textOf(map.fsid), textOf(map.created));
  if (clusterId === undefined) return undefined;
  const monitors = listOf(map.mons).map(fieldsOf).flatMap((monitor): readonly NamedMonitor[] => {
    const name = textOf(monitor.name);
    return name === undefined || name === "" ? [] : [{ ...monitor, name }];
  });
  const lowestLeads = (map.election_strategy ?? CLASSIC_ELECTION_STRATEGY) === CLASSIC_ELECTION_STRATEGY;
  const tiebreaker = map.stretch_mode === true ? textOf(map.tiebreaker_mon) : undefined;
  // The classic strategy ignores the list. Before Ceph 20.2, its key ends in a colon and a space.
  const disallowed = lowestLeads
    ? []
    : textOf(map.disallowed_leaders ?? map["disallowed_leaders: "])?.split(",");
  const entries = monitors.map((monitor) => [monitor.name, entryOf(monitor, disallowed ?? [])] as const);
  const limitOn = ({ name }: NamedMonitor): Pick<RecordedMember, "mayNotLead"> => {
    if (disallowed?.includes(name)) return { mayNotLead: "disallowed_leaders" };
    // The tiebreaker never leads, even if an operator has taken it off the list.
    return name === tiebreaker ? { mayNotLead: "tiebreaker_mon" } : {};
  };
  return {
    clusterId,
    members: monitors.map((monitor) => ({ ...recordedOf(monitor), ...limitOn(monitor) })),
    quorum: listOf(quorum).flatMap((rank) => monitors.find((monitor) => monitor.rank === rank)?.name ?? []),
    lowestLeads,
    stretched: map.stretch_mode === true,
    tiebreaker,
    entries: Object.fromEntries(entries.filter(([, entry]) => Object.keys(entry).length > 0)),
    minRelease: typeof map.min_mon_release === "number" ? map.min_mon_release : undefined,
    features: Object.values(fieldsOf(map.features)).flatMap(listOf).flatMap((name) => textOf(name) ?? []),
  };
}

type NamedMonitor = Fields & { readonly name: string };

function entryOf(monitor: NamedMonitor, disallowed: readonly string[]): MonmapEntry {
  const { name, priority, weight, crush_location: place } = monitor;
  // Ceph 20.2 prints a list of pairs, and earlier releases the text `{datacenter=a,rack=b}`.
  const pairs = textOf(place)?.match(/[^{},]+/g) ??
    listOf(place).map(fieldsOf).map(({ key, val }) => `${key}=${val}`);
  return {
    ...disallowed.includes(name) && { disallowed: "yes" },
    ...Number(priority) > 0 && { priority: String(priority) },
    ...Number(weight) > 0 && { weight: String(weight) },
    ...pairs.length > 0 && { location: pairs.join(" ") },
  };
}

/** Ceph identifies a monitor only by its name. */
function recordedOf(monitor: NamedMonitor): RecordedMember {
  const addresses = listOf(fieldsOf(monitor.public_addrs).addrvec).map(fieldsOf).flatMap(({ type, addr }) => {
    const isComplete = typeof type === "string" && typeof addr === "string";
    return isComplete ? [`${type}:${addr}`] : [];
  });
  return { id: monitor.name, name: monitor.name, role: "voter", peerUrls: addresses, clientUrls: addresses };
}

/**
 * Whether an entry is a placeholder. A monitor that was created without a map lists each of the
 * `mon_initial_members` at 0.0.0.0:0 until it has contacted that member.
 */
export const isPlaceholder = ({ peerUrls }: RecordedMember): boolean =>
  peerUrls.some((url) => url.includes(":0.0.0.0:0"));

/** Reads the answer to `mon_status`. Undefined if it is incomplete. */
export function readStatus(value: unknown): MonitorStatus | undefined {
  const status = fieldsOf(value);
  const name = textOf(status.name);
  const state = textOf(status.state);
  const map = readMap(status.monmap, status.quorum);
  if (name === undefined || state === undefined || map === undefined) return undefined;
  const epoch = typeof status.election_epoch === "number" ? BigInt(status.election_epoch) : undefined;
  const quorumAgeS = typeof status.quorum_age === "number" ? status.quorum_age : undefined;
  return {
    ...map,
    name,
    state,
    epoch,
    quorumAgeS,
    ...fieldsOf(status.monmap).epoch === 0 && { hasSeedMap: true },
  };
}

/** The version, such as `16.2.15`, in the answer to `version` or in the output of `ceph-mon --version`. */
export const versionIn = (value: unknown): string | undefined =>
  /\b(\d+\.\d+\.\d+)\b/.exec(textOf(value) ?? textOf(fieldsOf(value).version) ?? "")?.[1];

/** Lines of monmaptool: `0: [v2:10.0.0.11:3300/0,v1:10.0.0.11:6789/0] mon.n1; crush_location {datacenter=a}`. */
export const membersIn = (printed: string): readonly RecordedMember[] =>
  [...printed.matchAll(/^\d+: \[?(\S+?)\]? mon\.([^\s;]+)/gm)].map(([, addresses = "", id = ""]) => {
    const urls = addresses.split(",");
    return { id, name: id, role: "voter", peerUrls: urls, clientUrls: urls };
  });
