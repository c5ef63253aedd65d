/**
 * Reads the state of a server from the answers of its node check. Nothing here has a default that could be taken for
 * proof: what cannot be read is unknown.
 *
 * @module
 */
import {
  type Asked,
  type Asks,
  type HostNode,
  type Identity,
  type NodeReading,
  type Notice,
  outputOf,
  readKernelAddress,
  type RecordedMember,
  type ServiceView,
  type Tri,
  upgradeMarksIn,
} from "quorate";
import { hostIn } from "../address.ts";
import { fingerprintsOf, newestLogIn, transactionsIn } from "./comparison.ts";
import { failureOf } from "./damage.ts";
import { staleAddress } from "../settings/address_change.ts";
import { addressing, hostOf, listedIn, ownId, ownLineDetails } from "../settings/wildcard_address.ts";
import { zookeeperFaults } from "../versions/advisories.ts";
import { identityOf, lacksHistory, type Named, nameOf, readDisk, writtenDisk } from "./identity.ts";
import { idNotices } from "./myid.ts";
import { committedPosition } from "./position.ts";
import { slowSyncNotices } from "./slow_sync.ts";
import { isStandalone, standaloneNotices } from "./standalone.ts";
import { NO_LOGIN } from "./sasl_login.ts";
import { isStatic, peerAddress, type ZooKeeperOptions } from "../options.ts";
import { type Ensemble, isTrue, readEnsemble, readName, readProperties, readServers } from "./member_list.ts";
import { listText } from "../static/server_list.ts";
import { readSession, type Session } from "./session.ts";
import { votesIn, weighing } from "../settings/weights.ts";
import type { ZooKeeperDetails } from "../details.ts";
import { accessOf, otherPortIn } from "./access.ts";

type Settings = NodeReading["settings"];

/** Reads the answers of the check on `node`. */
export function readZooKeeper(
  asks: Asks,
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  node?: HostNode,
): NodeReading {
  const session = isStandalone(asks) ? undefined : readSession(outputOf(asks.read) ?? "");
  const written = writtenDisk(asks);
  const name = nameOf(asks, session, written, options);
  const disk = readDisk(asks, session, written, name);
  const settings = readSettings(asks.config);
  // See readLists: what a leader has of a static list may be old.
  const isOld = isStatic(options) && /^Mode: leader/m.test(outputOf(asks.srvr) ?? "");
  const running = toldList(asks) ??
    (typeof session?.config === "object" && !isOld ? session.config.text : "");
  const counts = weighing(running);
  const isHost = (address: string) => nodes.some((n) => peerAddress(n, options) === address);
  const lists = isStatic(options) ? readLists(asks, session, settings, options, isHost, node) : undefined;
  const ensemble = lists === undefined
    ? ensembleOf(asks, session, options, isHost, node)
    : lists.members && { members: lists.members, version: lists.version };
  const view = viewOf(asks, session, ensemble, written, name, settings, options);
  const listed = listedIn(asks, options.clientPort);
  const stale = view?.local === "yes" ? undefined : staleAddress(
    asks,
    hostOf(listed?.find((m) => m.id === ownId(asks))),
    isTrue(settings?.quorumListenOnAllIPs) ? node?.address : undefined,
  );
  // A server that still runs standalone has advice of its own.
  const stored = isStandalone(asks) ? [] : transactionsIn(asks);
  return {
    view,
    disk,
    ...(stored.length === 0 ? {} : { storedFingerprints: stored }),
    ...(isStandalone(asks) ? {} : newestLogIn(asks)),
    ...failureOf(asks),
    ...(stale === undefined ? {} : { staleAddress: stale }),
    blank: outputOf(asks.disk)?.endsWith(" blank\n") === true,
    ...pathsOf(outputOf(asks.used)?.trim(), settings, options),
    settings: settings && { ...settings, ...counts },
    details: settings && {
      counts: running === "" ? undefined : Object.entries(counts).map((pair) => pair.join("=")).join(" "),
      noConfig: settings.dataDir === undefined || undefined,
      nextCounts: settings.dataDir !== undefined && isStatic(options) ? votesIn(settings) : undefined,
      restartDue: asks.restart?.code === 0 || undefined,
      noSuperUser: (asks.super?.code === 1 && (session?.mayReconfigure ?? "no") === "no") || undefined,
      loginError: asks.read?.code === NO_LOGIN ? lastLine(asks.read.err) : undefined,
      listVersion: ensemble?.version,
      ...(name && (name.given ? { unnamed: true } : { highest: String(name.highest) })),
      ...lists?.details,
      ...ownLineDetails(asks),
      listed: listed && String(Math.max(...listed.map((m) => Number(m.id)))),
      ...upgradeMarksIn(asks),
    } satisfies ZooKeeperDetails,
    installed: onDisk(asks, options) ?? versionOf(asks.srvr) ?? jarIn(asks),
    notices: [
      ...zookeeperFaults.notices(view),
      ...exchanged(asks, options),
      ...noticesOf(name),
      ...standaloneNotices(asks, options),
      ...idNotices(asks, options, node, modeOf(asks.srvr) !== undefined || isStandalone(asks)),
      ...silent(asks.srvr) ? slowSyncNotices(asks, settings) : [],
      ...loggedOut(asks),
      ...logElsewhere(asks, options),
    ],
  };
}

const jarIn = ({ jar }: Asks): string | undefined => /^\d+\.\d+\.\d+/.exec(outputOf(jar) ?? "")?.[0];

/** A running server has its log open, and no other file of its data. */
function pathsOf(
  used: string | undefined,
  settings: Settings,
  { dataLogDir }: ZooKeeperOptions,
): Pick<NodeReading, "dataPath" | "logPath"> {
  const logPath = used ?? settings?.dataLogDir;
  return dataLogDir === undefined
    ? { dataPath: logPath ?? settings?.dataDir }
    : { dataPath: settings?.dataDir, logPath };
}

// ---- the running server ------------------------------------------------------------------------------------------

function ensembleOf(
  asks: Asks,
  session: Session | undefined,
  options: ZooKeeperOptions,
  isHost: (peerAddress: string) => boolean,
  node: HostNode | undefined,
): Ensemble | undefined {
  if (typeof session?.config !== "object") return undefined;
  const ensemble = readEnsemble(session.config.text, options.clientPort, isHost);
  const members = addressing(asks, node)(ensemble?.members);
  return ensemble && members && { ...ensemble, members };
}

/** What a server works with, as `conf` says it. */
const toldList = ({ conf }: Asks): string | undefined =>
  /^membership: *\n([^]*)$/m.exec(outputOf(conf) ?? "")?.[1];

/**
 * The lists of a static ensemble. What it works with a server tells only by `conf`, which has to be let through. Its
 * `/zookeeper/config` says the same on 3.8.0, unless it leads and was started from a snapshot of another list's time: that
 * is good enough to look at, not to change by.
 */
function readLists(
  asks: Asks,
  session: Session | undefined,
  settings: Settings,
  options: ZooKeeperOptions,
  isHost: (peerAddress: string) => boolean,
  node: HostNode | undefined,
) {
  const read = (lines: readonly string[]) => readServers(lines, options.clientPort, isHost);
  const own = typeof session?.own === "object" ? session.own : undefined;
  const record = read(own === undefined ? [] : readName(own.text)?.servers ?? []);
  const servers = (lines: readonly string[]) => addressing(asks, node, record)(read(lines));
  const told = toldList(asks);
  const running = told === undefined ? undefined : servers(told.split("\n"));
  const written = servers(Object.entries(settings ?? {}).map((pair) => pair.join("=")));
  const said = typeof session?.config === "object" ? servers(session.config.text.split("\n")) : undefined;
  return {
    members: session === undefined ? undefined : record ?? running ?? said,
    version: String(own?.version ?? 0),
    details: {
      servers: record && listText(record),
      running: running && listText(running),
      written: written && listText(written),
    },
  };
}

/**
 * No process, no view, unless another's holds its ports. A process that does not answer has one that says nothing but
 * what was said instead.
 */
function viewOf(
  asks: Asks,
  session: Session | undefined,
  ensemble: Ensemble | undefined,
  written: NodeReading["disk"],
  name: Named | undefined,
  settings: Settings,
  options: ZooKeeperOptions,
): ServiceView | undefined {
  if (asks.port === undefined && asks.taken?.code !== 0) return undefined;
  const mode = modeOf(asks.srvr);
  const identity = session === undefined ? undefined : identityOf(session, written, name);
  const zxid = session === undefined ? zxidOf(asks.srvr) : BigInt(`0x${session.zxid}`);
  const lacks = lacksHistory(asks, session, written);
  const isLocal = provesNoQuorum(settings, options);
  // A local session gets no zxid.
  const fingerprints = session === undefined || sessionsAreLocal(settings)
    ? []
    : fingerprintsOf(outputOf(asks.srvr) ?? "", session);
  // What it lacks of the tree it may lack of the lists, too.
  const members = lacks ? undefined : ensemble?.members;
  return {
    identity,
    // The session was a write: a majority has taken part in it, and it was answered only then.
    linearizable: session !== undefined
      ? gaveOver(asks) || isLocal ? "unknown" : "yes"
      : silent(asks.srvr)
      ? "no"
      : "unknown",
    local: lacks ? "no" : localOf(asks),
    ...accessOf(asks, options),
    members,
    // After a write to its log has failed, a server of 3.8.0 can go on answering without its `SyncThread`.
    durable: asks.logs?.code === 0 ? "yes" : identity && asks.logs?.code === 1 && !isLocal ? "no" : "unknown",
    leaderId: mode === "leader"
      ? identity?.memberId
      : mode === "follower"
      ? leaderOf(asks, members)
      : undefined,
    role: mode === undefined ? undefined : mode === "observer" ? "learner" : "voter",
    // The upper half of a zxid is the epoch of its leader.
    term: zxid === undefined ? undefined : zxid >> 32n,
    index: zxid,
    ...session && { committed: committedPosition(session) },
    ...(fingerprints.length === 0 ? {} : { fingerprints }),
    version: versionOf(asks.srvr),
    alarms: [],
    pristine: "no",
    trouble: lacks
      ? "it serves without the znode /quorate. Run `get /quorate` on the other servers. If they have the znode, this server did not " +
        "get all data from the leader: run `quorate rebuild SERVICE NODE` for this server. If no server has the znode, it " +
        'was deleted. In that case, leave the data in place, and create the znode again as "NAME HIGHEST-ID", with the NAME from the file ' +
        "quorate-ensemble beside the data"
      : isLocal
      ? `localSessionsEnabled is set: ${LOCAL.evidence}: ${LOCAL.change}`
      : troubleOf(asks, session, ensemble, identity, options),
  };
}

function localOf(asks: Asks): Tri {
  const { srvr, port } = asks;
  if (otherPortIn(asks) !== undefined) return "unknown";
  if (silent(srvr)) return "no";
  return modeOf(srvr) !== undefined ? "yes" : port?.code === 1 ? "no" : "unknown";
}

/** Sessions that only the server knows that they were opened at: a majority has no part in them. */
export const LOCAL = {
  evidence:
    "with local sessions, a server opens sessions without the leader, so a session does not prove that there is a quorum",
  change:
    'add localSessionsEnabled: "true" to options.settings, so that Quorate proves the quorum by a write',
} as const;
export const sessionsAreLocal = (settings: Settings): boolean => isTrue(settings?.localSessionsEnabled);

/** The check sends a write only if the config has the setting, too (`zk_after_write`). */
export const provesNoQuorum = (settings: Settings, options: ZooKeeperOptions): boolean =>
  sessionsAreLocal(settings) && !sessionsAreLocal(options.settings);

const MODE = /^Mode: (leader|follower|observer)$/m;
const modeOf = (asked: Asked | undefined): string | undefined => MODE.exec(outputOf(asked) ?? "")?.[1];
const versionOf = (asked: Asked | undefined): string | undefined =>
  /^Zookeeper version: (\d+\.\d+\.\d+)/m.exec(outputOf(asked) ?? "")?.[1];
const zxidOf = (asked: Asked | undefined): bigint | undefined => {
  const hex = /^Zxid: (0x[0-9a-f]{1,16})$/m.exec(outputOf(asked) ?? "")?.[1];
  return hex === undefined ? undefined : BigInt(hex);
};
/** It answers, and serves nobody: it finds no majority. */
const silent = (asked: Asked | undefined): boolean =>
  outputOf(asked)?.includes("is not currently serving requests") === true;

/** It served when it was asked first, and did not any more when it was asked with which list it works. */
const gaveOver = ({ conf }: Asks): boolean =>
  conf !== undefined && (outputOf(conf) === undefined || silent(conf));

/** A follower does not say whom it follows, but it has one connection to a quorum port. */
function leaderOf(asks: Asks, members: readonly RecordedMember[] | undefined): string | undefined {
  const to = (outputOf(asks.follows) ?? "").split("\n").map(readKernelAddress).filter((a) => a !== undefined);
  const found = (members ?? []).filter((m) =>
    m.role === "voter" && m.peerUrls.some((url) => to.includes(hostIn(url)))
  );
  return found.length === 1 ? found[0]?.id : undefined;
}

function troubleOf(
  asks: Asks,
  session: Session | undefined,
  ensemble: Ensemble | undefined,
  identity: Identity | undefined,
  { clientPort, quorumPort, electionPort }: ZooKeeperOptions,
): string | undefined {
  if (asks.port === undefined) {
    return `a process outside this service listens on port ${clientPort}, ${quorumPort} or ${electionPort}`;
  }
  const otherPort = otherPortIn(asks);
  if (otherPort !== undefined) return `ZooKeeper listens on port ${otherPort}, not on ${clientPort}`;
  if (asks.port.code === 1) return "ZooKeeper does not listen yet";
  if (silent(asks.srvr)) return "ZooKeeper finds no majority";
  if (isStandalone(asks)) return "ZooKeeper runs as a standalone server, which is no member of an ensemble";
  const said = asks.srvr?.out.trim() ?? "";
  if (said.includes("not in the whitelist")) {
    return "the four-letter command 'srvr' is not allowed: add it to 4lw.commands.whitelist in zoo.cfg";
  }
  const tlsError = /:SSL routines:\w*:([^:\n]+)/.exec(asks.srvr?.err ?? "")?.[1];
  if (modeOf(asks.srvr) === undefined) {
    if (tlsError !== undefined) return `no TLS connection to ZooKeeper: ${tlsError}`;
    return asks.srvr?.code === "timedOut"
      ? "ZooKeeper did not answer in time"
      : `ZooKeeper did not answer srvr: ${lastLine(asks.srvr?.err) || said.slice(0, 200) || "no answer"}`;
  }
  if (session === undefined) {
    if (asks.read?.code === NO_LOGIN) return lastLine(asks.read.err);
    return asks.read?.code === "timedOut"
      ? "no session could be opened in time"
      : `no session could be opened: ${lastLine(asks.read?.err) || "the server closed it"}`;
  }
  if (gaveOver(asks)) return "ZooKeeper stopped serving while it was asked";
  if (ensemble === undefined) {
    return "/zookeeper/config is not readable by all clients: give that znode the ACL world:anyone:r";
  }
  if (identity !== undefined) return undefined;
  const highest = Math.max(...ensemble.members.map((m) => Number(m.id)));
  return session.own === "none"
    ? `the ensemble has no name yet: set options.ensemble to "NAME ${highest}", as \`quorate init --from HOST\` does. NAME is ` +
      "letters and digits that no other ensemble has. The next apply stores it in /quorate"
    : '/quorate does not hold "NAME HIGHEST-ID", or not everybody may read it';
}
const lastLine = (text: string | undefined): string => text?.trim().split("\n").at(-1)?.slice(0, 200) ?? "";

// ---- the disk and the files of the node --------------------------------------------------------------------------

function readSettings(asked: Asked | undefined): Settings {
  const text = outputOf(asked);
  if (text !== undefined) return readProperties(text);
  return asked !== undefined && /: No such file or directory\s*$/.test(asked.err) ? {} : undefined;
}

/** Ids go up to 255: who has used them up should know before a join fails. */
const noticesOf = (name: Named | undefined): readonly Notice[] =>
  name === undefined || name.highest < 240
    ? []
    : [{ code: "alarm", certainty: "proven", text: `${name.highest} of 255 server ids have been used` }];

/** A server that the others say is healthy needs nothing; the next change through it would fail. */
const loggedOut = ({ read }: Asks): readonly Notice[] =>
  read?.code === NO_LOGIN ? [{ code: "tool", certainty: "proven", text: lastLine(read.err) }] : [];

/** The version that the next start runs. Unknown where a unit that Quorate did not write may have its jars elsewhere. */
const onDisk = (asks: Asks, { configureMembers }: ZooKeeperOptions): string | undefined =>
  configureMembers || asks.former !== undefined ? jarIn(asks) : undefined;

/** Another version was installed, and the server still runs the former one. */
function exchanged(asks: Asks, options: ZooKeeperOptions): readonly Notice[] {
  const [runs, next] = [versionOf(asks.srvr), onDisk(asks, options)];
  return runs === undefined || next === undefined || runs === next ? [] : [{
    code: "version",
    certainty: "proven",
    text: `ZooKeeper ${runs} runs, and ${next} is installed: the next start uses the installed version`,
  }];
}

/** Nobody moves the log of a server that serves; who has named a directory for it should know. */
function logElsewhere(asks: Asks, { dataLogDir }: ZooKeeperOptions): readonly Notice[] {
  const used = outputOf(asks.used)?.trim();
  if (used === undefined || dataLogDir === undefined) return [];
  return used === dataLogDir || used === outputOf(asks["log-path"]) ? [] : [{
    code: "disk",
    certainty: "proven",
    text:
      `ZooKeeper has its log in ${used}, but options.dataLogDir is ${dataLogDir}: move the log to the configured directory, as ` +
      "docs/zookeeper.md says, or correct the option",
    effect: { does: "restarts", otherwise: "correct options.dataLogDir" },
  }];
}

// ---- what others say of a member ---------------------------------------------------------------------------------

/**
 * S4: "yes" only from the member itself, by its id; "no" when nothing answers at its address, or what does serves nobody;
 * unknown when the question failed for a reason of its own.
 */
export const readPeers = (asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>> =>
  Object.fromEntries(members.map((m): [string, Tri] => [m.id, peerOf(asks[`peer.${m.id}`], m)]));

function peerOf(asked: Asked | undefined, member: RecordedMember): Tri {
  if (asked === undefined) return "unknown";
  if (asked.code === "timedOut") return "no";
  if (asked.code !== 0) {
    return /Connection refused|No route to host|timed out|is unreachable/.test(asked.err) ? "no" : "unknown";
  }
  // The server closes a session at once while it finds no majority.
  if (asked.out === "") return "no";
  const session = readSession(asked.out);
  // Whether one without /quorate serves all that the ensemble holds is for its own node to say (`lacksHistory`).
  return session?.server === member.id && session.own !== "none" ? "yes" : "unknown";
}
