/**
 * One discovered server, and what follows from its settings.
 *
 * @module
 */
import type { Unitless } from "quorate";
import { hostIn, isWildcard, plainHost } from "../address.ts";
import { isTrue, readServers } from "../check/member_list.ts";
import type { ClientSession } from "../check/session.ts";
import { hasWildcard, hostOf } from "../settings/wildcard_address.ts";

/** A ZooKeeper server that adoption has found on a host. */
export interface FoundServer {
  /** The server was read from a unit that is not running. */
  readonly isStopped: boolean;
  /** The name of the ensemble that Quorate has written beside its data. */
  readonly writtenName: string | undefined;
  readonly unit: string;
  readonly unitless?: Unitless;
  readonly user: string | undefined;
  /** The init script from which systemd has generated the unit. */
  readonly script: string | undefined;
  readonly java: string | undefined;
  /**
   * The class path, with absolute entries. Undefined if it is unknown, or is not a valid value of the option.
   */
  readonly classPath: string | undefined;
  /** Java's flags, without the class path and without those that were masked. */
  readonly flags: readonly string[];
  /** The path of its zoo.cfg. */
  readonly config: string;
  readonly settings: Readonly<Record<string, string>>;
  /** Lines `server.N=…`, `group.N=…`, `weight.N=…` of its files. */
  readonly list: readonly string[];
  readonly myid: string | undefined;
  /**
   * The id of the only `server.N` line that has an address of this host. It is not read for a serving server.
   */
  readonly listedId: string | undefined;
  /** The server has been in a quorum with this disk. It is not read for a serving server. */
  readonly hasEpochs: boolean;
  readonly runsStandalone: boolean;
  /** The directory of its open transaction log. */
  readonly logOpen: string | undefined;
  /** The log directory in its settings, with links resolved. */
  readonly configuredLogDir: string | undefined;
  /** The server ids in its current and former files. */
  readonly ids: readonly number[];
  /** The client with all permissions: the user of `superDigest`, every client (`skipACL`), or no client. */
  readonly superUser: "digest" | "anybody" | "none";
  /** A setting that ZooKeeper reads as a system property, from zoo.cfg or from a flag of Java. */
  readonly property: (key: string) => string | undefined;
  /** Files in the server's data directories that do not belong to ZooKeeper. */
  readonly foreign: readonly string[];
  /** The server's user cannot write to the folder of zoo.cfg. */
  readonly readOnlyFolder: boolean;
  /** `4lw.commands.whitelist`, of zoo.cfg or of Java's flags. */
  readonly words: string | undefined;
  readonly session: ClientSession | undefined;
  /** Clients must use one of these schemes, such as `sasl` or `x509`. Empty if they need no login. */
  readonly logins: readonly string[];
  /** The JAAS file that it was started with, and the modules of its sections. */
  readonly jaas:
    | Readonly<{ path: string; server: string | undefined; client: string | undefined }>
    | undefined;
}

/** Whether clients have to log in with SASL. */
export const needsLogin = ({ logins }: FoundServer): boolean => logins.includes("sasl");

/** Whether ZooKeeper itself stores the list of servers. Otherwise the list is in each zoo.cfg. */
export const hasDynamicList = ({ settings }: FoundServer): boolean => isTrue(settings.reconfigEnabled);

/** Whether the only client port uses TLS. A client port in a server.N line never does. */
export const onlyByTls = ({ settings, list, myid }: FoundServer): boolean =>
  settings.clientPort === undefined && settings.secureClientPort !== undefined &&
  !(ownLine({ list, myid })?.includes(";"));

/** The value of the server's own server.N line, such as `10.0.0.11:2888:3888:participant;2181`. */
export const ownLine = ({ list, myid }: Pick<FoundServer, "list" | "myid">): string | undefined =>
  list.find((line) => line.startsWith(`server.${Number(myid)}=`))?.replace(/^[^=]*=/, "");

/** Captures the client host at the end of `n1:2888:3888;10.0.0.11:2181`. */
const CLIENT_HOST = /;(.*):\d+$/;
/** `0.0.0.0`, `*`, or `[::]` in any spelling. */
const ALL_ADDRESSES = /^(0\.0\.0\.0|\*|\[?[0:]*\]?)$/;
const BRACKETS = /^\[|\]$/g;
/** A placeholder port, for parsing a list whose client addresses are not needed. */
const ANY_CLIENT_PORT = 1;

/** The address on which the server listens for clients; undefined if it listens on all addresses. */
export function boundTo(server: FoundServer): string | undefined {
  const { settings } = server;
  const inOwnLine = CLIENT_HOST.exec(ownLine(server) ?? "")?.[1];
  const inSettings = onlyByTls(server) ? settings.secureClientPortAddress : settings.clientPortAddress;
  const host = inOwnLine ?? inSettings;
  if (host === undefined || ALL_ADDRESSES.test(host)) return undefined;
  return plainHost(host.replace(BRACKETS, ""));
}

/** Whether the server's own `server.N` line has `0.0.0.0` or `[::]` instead of its address. */
export const hasOwnWildcard = (server: FoundServer): boolean => isWildcard(hostIn(ownLine(server) ?? ""));

/** The voters' addresses in the server's files, by id. The address is undefined for a wildcard. */
export function addressesIn({ list }: Pick<FoundServer, "list">): ReadonlyMap<string, string | undefined> {
  const lines = list.map((line) => line.replace(/\s+/g, ""));
  const members = readServers(lines, ANY_CLIENT_PORT, () => false) ?? [];
  const voters = members.filter((member) => member.role === "voter");
  return new Map(voters.map((voter) => [voter.id, hasWildcard(voter) ? undefined : hostOf(voter)]));
}

/** The directory of the transaction log; undefined if that is the data directory. */
export function ownLogDir({ settings }: FoundServer): string | undefined {
  const logDir = settings.dataLogDir && trimmed(settings.dataLogDir);
  return logDir === undefined || logDir === "" || logDir === trimmed(settings.dataDir ?? "")
    ? undefined
    : logDir;
}

/** The path without a trailing slash. */
export const trimmed = (path: string): string =>
  path.length > 1 && path.endsWith("/") ? path.slice(0, -1) : path;
