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

/** One server. */
export interface FoundServer {
  /** It was read from a unit that is not running. */
  readonly isStopped: boolean;
  /** The name of the ensemble that Quorate has written beside its data. */
  readonly writtenName: string | undefined;
  readonly unit: string;
  readonly unitless?: Unitless;
  readonly user: string | undefined;
  /** The init script from which systemd has generated the unit. */
  readonly script: string | undefined;
  readonly java: string | undefined;
  /** With absolute entries. Undefined if it is unknown, or is no valid value of the option. */
  readonly classPath: string | undefined;
  /** Java's flags, without the class path and without those that were masked. */
  readonly flags: readonly string[];
  /** The path of its zoo.cfg. */
  readonly config: string;
  readonly settings: Readonly<Record<string, string>>;
  /** Lines `server.N=…`, `group.N=…`, `weight.N=…` of its files. */
  readonly list: readonly string[];
  readonly myid: string | undefined;
  /** The id of the only line with an address of its host. Unknown for a server that serves. */
  readonly listedId: string | undefined;
  /** It has been in a quorum with this disk. Unknown for a server that serves. */
  readonly hasEpochs: boolean;
  readonly runsStandalone: boolean;
  /** The directory of its open transaction log. */
  readonly logOpen: string | undefined;
  /** The log directory in its settings, with links resolved. */
  readonly configuredLogDir: string | undefined;
  /** Ids that its files, also former ones, name. */
  readonly ids: readonly number[];
  /** The holder of all rights: the user of `superDigest`, anybody (`skipACL`), or nobody. */
  readonly superUser: "digest" | "anybody" | "none";
  /** A setting that ZooKeeper reads as a system property, from zoo.cfg or from a flag of Java. */
  readonly property: (key: string) => string | undefined;
  /** Files in the directories of its data that are not ZooKeeper's. */
  readonly foreign: readonly string[];
  /** Its user cannot write to the folder of zoo.cfg. */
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

/** Clients have to log in with SASL. */
export const needsLogin = ({ logins }: FoundServer): boolean => logins.includes("sasl");

/** ZooKeeper itself stores the list of servers. Otherwise each zoo.cfg has it. */
export const hasDynamicList = ({ settings }: FoundServer): boolean => isTrue(settings.reconfigEnabled);

/** Clients need TLS: there is no other port for them. A client port in a server.N line has no TLS. */
export const onlyByTls = ({ settings, list, myid }: FoundServer): boolean =>
  settings.clientPort === undefined && settings.secureClientPort !== undefined &&
  !(ownLine({ list, myid })?.includes(";"));

/** `10.0.0.11:2888:3888:participant;2181`, of the server itself. */
export const ownLine = ({ list, myid }: Pick<FoundServer, "list" | "myid">): string | undefined =>
  list.find((line) => line.startsWith(`server.${Number(myid)}=`))?.replace(/^[^=]*=/, "");

/** The one address at which it takes clients; undefined if it takes them at all addresses. */
export function boundTo(zk: FoundServer): string | undefined {
  const { settings } = zk;
  const host = /;(.*):\d+$/.exec(ownLine(zk) ?? "")?.[1] ??
    (onlyByTls(zk) ? settings.secureClientPortAddress : settings.clientPortAddress);
  return host === undefined || /^(0\.0\.0\.0|\*|\[?[0:]*\]?)$/.test(host)
    ? undefined
    : plainHost(host.replace(/^\[|\]$/g, ""));
}

/** Its own line has `0.0.0.0` or `[::]` instead of its address. */
export const hasOwnWildcard = (zk: FoundServer): boolean => isWildcard(hostIn(ownLine(zk) ?? ""));

/** Where its files say that the voters are, by id. A wildcard is no address. */
export const addressesIn = ({ list }: Pick<FoundServer, "list">): ReadonlyMap<string, string | undefined> =>
  new Map(
    (readServers(list.map((line) => line.replace(/\s+/g, "")), 1, () => false) ?? [])
      .filter((m) => m.role === "voter").map((m) => [m.id, hasWildcard(m) ? undefined : hostOf(m)]),
  );

/** The directory of its log, where that is not the data directory. */
export function ownLogDir({ settings }: FoundServer): string | undefined {
  const logs = settings.dataLogDir && trimmed(settings.dataLogDir);
  return logs === undefined || logs === "" || logs === trimmed(settings.dataDir ?? "") ? undefined : logs;
}
export const trimmed = (path: string): string =>
  path.length > 1 && path.endsWith("/") ? path.slice(0, -1) : path;
