/**
 * Parses an ensemble's znodes and files: the members, the ensemble's name, and zoo.cfg.
 *
 * @module
 */
import type { RecordedMember } from "quorate";
import { plainAddress } from "../address.ts";

/** Captures the id, the peer addresses, the role and the client address: `server.3=n3:2888:3888:participant;2181`. */
const SERVER_LINE = /^server\.(\d{1,3})=([^;]+?)(?::(participant|observer))?(?:;([^;]+)?(?:;.*)?)?$/;
/** Captures the host of `n3:2888:3888` or `[fd00::13]:2888:3888`. */
const PEER_ADDRESS = /^(\[[^\]]+\]|[^:]+):\d+:\d+$/;
/** `0.0.0.0:2181`, `[::]:2181`, or only `2181`. */
const CLIENT_ADDRESS = /^(?:(\[[^\]]+\]|[^:]+):)?(\d+)$/;
/** The content of `/quorate`: `5f3c09a1 3 server.1=… server.2=…`. */
const ENSEMBLE_RECORD = /^([0-9A-Za-z]{1,64}) (\d{1,3})((?: server\.\S+)*)\s*$/;
/** `key=value`, `key: value` or `key value`. A line that begins with `#` or `!` is a comment. */
const PROPERTY = /^[ \t\f]*([^#!\s=:\\](?:\\.|[^\s=:\\])*)[ \t\f]*[=:]?[ \t\f]*(.*?)[ \t\f]*$/;

/** The members, and the version of the znode that lists them: `/zookeeper/config` or `/quorate`. */
export interface Ensemble {
  readonly members: readonly RecordedMember[];
  readonly version: string;
}

/**
 * Reads `/zookeeper/config`. Returns all members, or undefined if any line is unreadable, so that an
 * unreadable member is not mistaken for a missing member. `clientPort` applies to lines without a client
 * address.
 *
 * An observer on a host of the config (`isHost`) is an unfinished join, and counts as a learner (S8). Quorate
 * does not manage other observers.
 */
export function readEnsemble(
  text: string,
  clientPort: number,
  isHost: (peerAddress: string) => boolean,
): Ensemble | undefined {
  const lines = text.split("\n").map((line) => line.trim());
  const [version] = lines.flatMap((line) => /^version=([0-9a-f]{1,16})$/.exec(line)?.[1] ?? []);
  const members = readServers(lines, clientPort, isHost);
  return version !== undefined && members !== undefined ? { members, version } : undefined;
}

/** The `server.N` entries of a properties file, each as `server.N=VALUE`. */
export const serverLines = (text: string): readonly string[] =>
  Object.entries(readProperties(text)).filter(([key]) => key.startsWith("server.")).map((pair) =>
    pair.join("=")
  );

/** Parses the servers in these lines. Returns undefined if any line is unreadable. */
export function readServers(
  lines: readonly string[],
  clientPort: number,
  isHost: (peerAddress: string) => boolean,
): readonly RecordedMember[] | undefined {
  const members = lines.filter((line) => line.startsWith("server.")).map((line) =>
    readServer(line, clientPort, isHost)
  );
  return members.length > 0 && members.every((m) => m !== undefined) ? members : undefined;
}

/**
 * Reads a line such as `server.3=10.0.0.13:2888:3888:participant;0.0.0.0:2181`. `|` separates several peer
 * addresses. A second client address is for TLS.
 */
function readServer(
  line: string,
  clientPort: number,
  isHost: (peerAddress: string) => boolean,
): RecordedMember | undefined {
  const [, id, addresses, role = "participant", client] = SERVER_LINE.exec(line) ?? [];
  if (id === undefined || addresses === undefined) return undefined;
  const peerUrls = addresses.split("|").map(plainAddress);
  const [first = ""] = peerUrls;
  const host = PEER_ADDRESS.exec(first)?.[1];
  if (host === undefined) return undefined;
  const [, listens, port] = CLIENT_ADDRESS.exec(client ?? `${clientPort}`) ?? [];
  if (port === undefined) return undefined;
  const listensOnAll = listens === undefined || listens === "0.0.0.0" || /^\[[0:]*\]$/.test(listens);
  const roleWithoutVote = peerUrls.some(isHost) ? "learner" : "observer";
  return {
    id: String(Number(id)),
    name: `server.${Number(id)}`,
    role: role === "participant" ? "voter" : roleWithoutVote,
    peerUrls,
    clientUrls: [plainAddress(`${listensOnAll ? host : listens}:${port}`)],
  };
}

/**
 * The content of `/quorate`: `NAME HIGHEST`. In a static ensemble whose list Quorate has changed, the
 * `server.N` lines follow.
 */
export interface EnsembleRecord {
  readonly ensemble: string;
  /** The highest id that a server of this ensemble was ever given. */
  readonly highest: number;
  /** The `server.N` lines. Empty until Quorate has changed the list of a static ensemble. */
  readonly servers: readonly string[];
}

export function readName(text: string): EnsembleRecord | undefined {
  const [, ensemble, highest, list = ""] = ENSEMBLE_RECORD.exec(text) ?? [];
  return ensemble === undefined
    ? undefined
    : { ensemble, highest: Number(highest), servers: list.split(" ").filter((line) => line !== "") };
}

/**
 * Parses a file as `java.util.Properties` does. A line that ends in a backslash continues on the next line, a
 * backslash before any other character is dropped, and the last value of a key wins. Server ids
 * lose their leading zeros.
 */
export function readProperties(text: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    joinContinuedLines(text).flatMap((line) => {
      const [, key, value] = PROPERTY.exec(line) ?? [];
      return key === undefined || value === undefined ? [] : [withPlainIds(unescaped(key), unescaped(value))];
    }),
  );
}

const withoutLeadingZeros = (text: string): string => text.replace(/\b0+(?=\d)/g, "");

function withPlainIds(key: string, value: string): readonly [string, string] {
  if (/^(group|weight)\.\d+$/.test(key)) return [withoutLeadingZeros(key), withoutLeadingZeros(value)];
  return [/^server\.\d+$/.test(key) ? withoutLeadingZeros(key) : key, value];
}

function joinContinuedLines(text: string): readonly string[] {
  const lines: string[] = [];
  for (const line of text.split(/\r\n|\r|\n/)) {
    const previous = lines.at(-1);
    if (previous !== undefined && isContinued(previous)) {
      lines[lines.length - 1] = previous.slice(0, -1) + line.trimStart();
    } else {
      lines.push(line);
    }
  }
  return lines;
}

const unescaped = (text: string): string => text.replace(/\\(.)/g, "$1");
/** A final backslash continues the line, unless it is escaped or in a comment. */
const isContinued = (line: string): boolean => !/^\s*[#!]/.test(line) && /(?<!\\)(\\\\)*\\$/.test(line);

/** Captures the digits that count in the first line of `myid`, such as `001`. */
const MYID = /^[ \t]*\+?0*(\d{1,3})[ \t]*(?:[\r\n]|$)/;

/** Reads the content of `myid` as ZooKeeper does (`Long.parseLong` of the first line). */
export const readMyid = (text: string | undefined): string | undefined => MYID.exec(text ?? "")?.[1];

/** Reads a boolean as ZooKeeper does, which ignores case (`QuorumPeerConfig.parseBoolean`). */
export const isTrue = (value: string | undefined): boolean => value?.trim().toLowerCase() === "true";
