/**
 * The clients of a service: what a node shows about them, and what a manager remembers.
 *
 * @module
 */
import type { Problem } from "../problems/problem.ts";

/** The established TCP connections of one host on the service's ports. All addresses are canonical IP addresses. */
export interface Connections {
  /** The local addresses of the connections. */
  readonly own: readonly string[];
  /** The addresses that are connected to this host, including those of peers. */
  readonly incoming: readonly string[];
  /** True if there are more connections than the check lists. */
  readonly isTruncated: boolean;
  /** The remote addresses of the host's SSH sessions. */
  readonly logins: readonly string[];
  /** The connections of processes other than the member and Quorate. `program` is the unit, or else the name of the process. */
  readonly outgoing: readonly {
    readonly to: string;
    readonly program: string;
    readonly pid?: number;
    readonly isUnit: boolean;
  }[];
  /** The processes that listen on the service's ports. Only read while the member has no process. */
  readonly listeners?: readonly {
    readonly address: string;
    readonly port: number;
    readonly program: string;
    readonly pid: number;
  }[];
  /** The checksum of the service's client configuration. Omitted if the host has none. */
  readonly configChecksum?: string;
  /** Reading the client configuration did not finish, so its checksum is unknown. */
  readonly isConfigHung?: true;
}

/** The addresses with which a client starts. */
export interface StartList {
  /**
   * `assumed`: the list could not be read. Quorate assumes the voters at the time when it first saw the client, or the
   * members at the time when an operator reported the client as updated.
   */
  readonly origin: "read" | "assumed";
  /** Host names and IP addresses. A name is followed by what it resolves to. */
  readonly hosts: readonly string[];
  /** The client connects over the loopback interface, so only the member on its own host is assumed. */
  readonly isLocal?: true;
  /** The files from which the list was read. */
  readonly files?: readonly string[] | undefined;
}

/** A systemd unit on a managed host that uses the service. */
export interface ClientUnit {
  readonly unit: string;
  /** `retired`: the unit is stopped, and does not start at boot. */
  readonly state: "running" | "failed" | "stopped" | "retired";
  readonly list: StartList | undefined;
  readonly process?: ProcessReading | undefined;
}

export interface ProcessReading {
  /** The process id and start time, as `PID/START`. It changes with each start. */
  readonly id: string;
  /** The list that the process started with. Undefined if none was found, or if its file has changed since. */
  readonly hosts: readonly string[] | undefined;
}

/** The addresses that a running process knows, even if its files have changed since it started. */
export interface RunningList {
  readonly id: string;
  readonly hosts: readonly string[];
  /**
   * Where `hosts` comes from:
   * - `read`: the process started with these addresses.
   * - `assumed`: its file had changed before Quorate read it, so the addresses come from an earlier reading, or from
   *   its connections.
   * - `updated`: a connection or the operator has shown that the process has loaded a newer list.
   * - `follows`: the process discovers new members, so it is not limited to `hosts`.
   */
  readonly origin: "read" | "assumed" | "updated" | "follows";
  /** Since when another process of the client's unit has been connected to a member that is not in `hosts`. */
  readonly outsideSinceMs?: number | undefined;
}

export type ConnectResult =
  | { readonly connects: "yes" }
  | { readonly connects: "no" | "unknown"; readonly why: string };

/** The state of the service's own client configuration on a host. */
interface ConfigState {
  /** The result of the last attempt to connect with this configuration. */
  readonly result?: ConnectResult | undefined;
  /** True if the configuration's host is unreachable, or if the configuration only names a member that is not serving. */
  readonly isIgnored?: boolean | undefined;
}

/** A program or a client configuration on a managed host, or the address of any other host. */
export interface Client {
  /** Identifies the client: `patroni.service on n1`, or an IP address. */
  readonly name: string;
  readonly node?: string | undefined;
  readonly unit?: string | undefined;
  /** The members that the client was connected to at the last check. */
  readonly connectedTo: readonly string[];
  readonly firstSeenMs: number;
  /** When the client last changed between connected and disconnected. */
  readonly sinceMs: number;
  /** The client has stayed connected long enough to count as a regular client. */
  readonly isRegular?: boolean | undefined;
  /** The client has not reconnected since an outage, or since the removal of a member. */
  readonly isMissing?: boolean | undefined;
  readonly hasFailed?: boolean | undefined;
  /** Quorate has already tried to read the address list from the client's unit. */
  readonly isSurveyed?: boolean | undefined;
  /** The list that the client will use at its next start. */
  readonly list: StartList;
  readonly running?: RunningList | undefined;
  /** Set if this is a client configuration, which stands for every new client on its host. */
  readonly config?: ConfigState | undefined;
  /** The client was seen connected to a member that joined after its list was assumed. */
  readonly knowsNewerMember?: boolean | undefined;
  /** The config has `publish:`, and the client is assumed to use the published list, because nothing shows otherwise. */
  readonly followsPublished?: boolean | undefined;
  /** The highest number of voters that the client's list has named at one time. */
  readonly mostListed: number;
  /** When the list last lost a member. Omitted while it names as many voters as it ever has. */
  readonly shortenedMs?: number | undefined;
  /** A dead member on this list was removed, possibly without an operator having seen the plan. */
  readonly lostDeadMember?: boolean | undefined;
}

/** A voter, with all its known host names and IP addresses. */
export interface VoterAddress {
  readonly name: string;
  readonly hosts: readonly string[];
  /** Identifies the voter's current process. */
  readonly run?: string | undefined;
  readonly isDead?: boolean | undefined;
}

/** A removed voter whose process may still run, or may start again when its host boots. */
export interface FormerVoter extends Pick<VoterAddress, "hosts"> {
  readonly removedMs: number;
}

export interface ClientRecord {
  readonly clients: readonly Client[];
  /** The voters at the last check that found a quorum. */
  readonly voters: readonly VoterAddress[];
  /** The connections from these hosts are not counted as clients. */
  readonly formerVoters?: readonly FormerVoter[] | undefined;
  /** By node: its address in the config, and the IP addresses that it was seen to use. */
  readonly addresses: Readonly<Record<string, readonly string[]>>;
  /** By node: the checksum of the client configuration, if it has been tested since the voters last changed. */
  readonly testedConfigs?: Readonly<Record<string, string>> | undefined;
  /** A check has found the quorum lost, and no later check has found it restored. */
  readonly isDown?: boolean | undefined;
  /** When a check first found the quorum held after the last outage. */
  readonly returnedMs?: number | undefined;
  /** The hosts have not been searched for failed units since `returnedMs`. */
  readonly needsSurvey?: boolean | undefined;
}

/** A client's list, with the voters that it names. */
export interface ListedMembers {
  readonly origin: StartList["origin"] | "published";
  readonly files?: readonly string[];
  readonly isLocal?: true;
  /** Set if this is the list of the running process. The list for its next start may be longer. */
  readonly isRunning?: true;
  readonly members: readonly string[];
}

/** The clients whose address lists would name at most one member after a change. */
export interface Stranding {
  readonly stranded: readonly (ListedMembers & { readonly name: string })[];
  /** The address list that these clients need. Omitted if the members have no usable client address. */
  readonly endpoints?: string;
}

/** How long a client may be absent before it counts as gone. This covers one missed run of a one-minute timer. */
export const RECONNECT_MS = 90_000;

/** The maximum number of clients in a record. */
export const MOST_CLIENTS = 200;

/** The sorted names of the members that have an address on the list. */
export const listedAmong = (
  list: Pick<StartList, "hosts">,
  members: readonly VoterAddress[],
): readonly string[] =>
  members.filter(({ hosts }) => hosts.some((host) => list.hosts.includes(host))).map(({ name }) => name)
    .sort();

/**
 * The members that a client knows: those of its running process or those of its next start, whichever are fewer. A list
 * that was read from the process always takes precedence over an assumed one.
 */
export function listedMembers(client: Client, members: readonly VoterAddress[]): ListedMembers {
  const next = listedAtNextStart(client, members);
  const running = listedByProcess(client, members);
  if (running === undefined) return next;
  const isBetterKnown = running.origin === "read" && next.origin === "assumed";
  return running.members.length < next.members.length || isBetterKnown ? running : next;
}

/** The members that the client's running process knows. Undefined if no process is known to depend on a fixed list. */
export function listedByProcess(
  { running }: Client,
  members: readonly VoterAddress[],
): ListedMembers | undefined {
  if (running === undefined || running.origin === "follows") return undefined;
  const origin = running.origin === "assumed" ? "assumed" : "read";
  return { origin, isRunning: true, members: listedAmong(running, members) };
}

export function listedAtNextStart(
  { list, followsPublished }: Client,
  members: readonly VoterAddress[],
): ListedMembers {
  const files = list.files && { files: list.files };
  if (followsPublished) {
    return {
      origin: "published",
      ...files,
      members: members.map(({ name }) => name).sort(),
    };
  }
  return {
    origin: list.origin,
    ...files,
    ...list.isLocal && { isLocal: true },
    members: listedAmong(list, members),
  };
}

export const isAboutClients = ({ reason }: Problem): boolean =>
  reason?.kind === "clientFailed" || reason?.kind === "clientStranded" ||
  reason?.kind === "clientCannotConnect";
