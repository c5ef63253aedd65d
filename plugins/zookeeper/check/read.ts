/**
 * Reads the state of a server from the answers of its node check. Nothing here has a default that could be taken for
 * proof: what cannot be read is unknown.
 *
 * @module
 */
import {
  advise,
  type Asked,
  type Asks,
  followProcedure,
  type HostNode,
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
import { fingerprintsOf, newestLogIn, storedFingerprints } from "./comparison.ts";
import { failureOf, loggedDamage } from "./damage.ts";
import { dedicatedLeaderIn, unlessFollowersAreSilent } from "./dedicated_leader.ts";
import { type LogEdges, logEdgesIn } from "../history/edges.ts";
import { knownErrorNotices } from "./known_errors.ts";
import { staleAddress } from "../settings/address_change.ts";
import { addressing, hostOf, listedIn, ownId, ownLineDetails } from "../settings/wildcard_address.ts";
import { zookeeperFaults } from "../versions/advisories.ts";
import {
  type EnsembleName,
  ensembleNameOf,
  identityOf,
  lacksHistory,
  readDisk,
  writtenDisk,
} from "./identity.ts";
import { idNotices, statedIds } from "./myid.ts";
import { committedPosition, storedPositions } from "./position.ts";
import { slowSyncNotices } from "./slow_sync.ts";
import { isStandalone, standaloneNotices } from "./standalone.ts";
import { NO_LOGIN } from "./sasl_login.ts";
import { isStatic, peerAddress, type ZooKeeperOptions } from "../options.ts";
import { type Ensemble, isTrue, readEnsemble, readName, readProperties, readServers } from "./member_list.ts";
import { listText } from "../static/server_list.ts";
import { type ClientSession, readSession } from "./session.ts";
import { votesIn, weighing } from "../settings/weights.ts";
import type { ZooKeeperDetails } from "../details.ts";
import { accessOf, otherPortIn } from "./access.ts";
import { hasStoppedServing, isNotServing, modeOf, versionOf, zxidOf } from "./srvr.ts";
import { lastLine, troubleOf } from "./query_errors.ts";

type Settings = NodeReading["settings"];

/** The exit codes of a yes-or-no question of the check. Any other code leaves the answer unknown. */
const EXIT_YES = 0;
const EXIT_NO = 1;

/** The version at the beginning of a text such as `3.8.0.jar`. */
const LEADING_VERSION = /^\d+\.\d+\.\d+/;
/** In the answer to `conf`, the lines `server.1=...` follow the line `membership:`. */
const MEMBERSHIP_SECTION = /^membership: *\n([^]*)$/m;

/** Reads the answers of the check on `node`. */
export function readZooKeeper(
  answers: Asks,
  options: ZooKeeperOptions,
  nodes: readonly HostNode[],
  node?: HostNode,
): NodeReading {
  const dedicatedLeader = dedicatedLeaderIn(answers, options, node);
  const asks = dedicatedLeader?.asks ?? answers;
  const ownSession = isStandalone(asks) ? undefined : readSession(outputOf(asks.read) ?? "");
  const session = dedicatedLeader?.session ?? ownSession;
  const written = writtenDisk(asks);
  const name = ensembleNameOf(asks, session, written, options);
  const disk = readDisk(asks, session, written, name);
  const settings = readSettings(asks.config);
  // In a static ensemble, the leader's /zookeeper/config may be outdated; see readLists.
  const mayBeOutdated = isStatic(options) && /^Mode: leader/m.test(outputOf(asks.srvr) ?? "");
  const running = runningList(asks) ??
    (typeof session?.config === "object" && !mayBeOutdated ? session.config.text : "");
  const voteSettings = weighing(running);
  const isHost = (address: string) => nodes.some((n) => peerAddress(n, options) === address);
  const lists = isStatic(options) ? readLists(asks, session, settings, options, isHost, node) : undefined;
  const ensemble = lists === undefined
    ? ensembleOf(asks, session, options, isHost, node)
    : lists.members && { members: lists.members, version: lists.version };
  // A server that still runs standalone gets its own advice, so its transactions are not compared.
  const edges = isStandalone(asks) ? undefined : logEdgesIn(asks);
  const served = viewOf(asks, session, ensemble, written, name, settings, options);
  const view = served && { ...served, ...hasNeverJoined(asks, edges) && { neverJoined: true as const } };
  const listed = listedIn(asks, options.clientPort);
  const stale = view?.local === "yes" ? undefined : staleAddress(
    asks,
    hostOf(listed?.find((m) => m.id === ownId(asks))),
    isTrue(settings?.quorumListenOnAllIPs) ? node?.address : undefined,
  );
  const stored = edges === undefined ? [] : storedFingerprints(edges);
  // The writes of a server that runs alone are not those of the ensemble.
  const provesCommits = settings !== undefined && !sessionsAreLocal(settings) && (listed?.length ?? 0) > 1;
  const lacksSuperUser = asks.super?.code === EXIT_NO && (session?.mayReconfigure ?? "no") === "no";
  const highestListedId = listed && String(Math.max(...listed.map((m) => Number(m.id))));
  return {
    view: unlessFollowersAreSilent(view, asks, options),
    disk,
    statedIds: statedIds(asks, options, node),
    ...stored.length > 0 && { storedFingerprints: stored },
    ...edges && newestLogIn(edges),
    ...edges && provesCommits && { storedPositions: storedPositions(edges.tail) },
    ...failureOf(asks),
    ...stale !== undefined && { staleAddress: stale },
    blank: outputOf(asks.disk)?.endsWith(" blank\n") === true,
    ...pathsOf(outputOf(asks.used)?.trim(), settings, options),
    settings: settings && { ...settings, ...voteSettings },
    details: settings && {
      counts: running === ""
        ? undefined
        : Object.entries(voteSettings).map((pair) => pair.join("=")).join(" "),
      noConfig: settings.dataDir === undefined || undefined,
      nextCounts: settings.dataDir !== undefined && isStatic(options) ? votesIn(settings) : undefined,
      restartDue: asks.restart?.code === EXIT_YES || undefined,
      noSuperUser: lacksSuperUser || undefined,
      ...outputOf(asks.super) === "digest\n" && { logsInByDigest: true },
      ...asks["peer-password"]?.code === EXIT_YES && { hasPeerPassword: true },
      loginError: asks.read?.code === NO_LOGIN ? lastLine(asks.read.err) : undefined,
      ...dedicatedLeader && { takesNoClients: true },
      listVersion: ensemble?.version,
      ...outputOf(asks.conf)?.includes("not in the whitelist") && { rejectsConf: true },
      ...(name && (name.given ? { unnamed: true } : { highest: String(name.highest) })),
      ...lists?.details,
      ...ownLineDetails(asks),
      listed: highestListedId,
      ...listed?.length === 1 && { listsOne: true },
      ...upgradeMarksIn(asks),
    } satisfies ZooKeeperDetails,
    installed: installedVersion(asks, options) ?? versionOf(asks.srvr) ?? jarIn(asks),
    notices: [
      ...zookeeperFaults.notices(view),
      ...pendingVersionNotices(asks, options),
      ...usedIdsNotices(name),
      ...standaloneNotices(asks, options),
      ...idNotices(asks, options, node, modeOf(asks.srvr) !== undefined || isStandalone(asks)),
      ...isNotServing(asks.srvr) ? slowSyncNotices(asks, settings) : [],
      ...knownErrorNotices(asks, options.config),
      ...loggedDamage(asks),
      ...loginNotices(asks),
      ...logElsewhere(asks, options),
    ],
  };
}

const jarIn = ({ jar }: Asks): string | undefined => LEADING_VERSION.exec(outputOf(jar) ?? "")?.[0];

/** A running server keeps only its transaction log open, so `used` is the directory of the log. Other paths come from zoo.cfg. */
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
  session: ClientSession | undefined,
  options: ZooKeeperOptions,
  isHost: (peerAddress: string) => boolean,
  node: HostNode | undefined,
): Ensemble | undefined {
  if (typeof session?.config !== "object") return undefined;
  const ensemble = readEnsemble(session.config.text, options.clientPort, isHost);
  const members = addressing(asks, node)(ensemble?.members);
  return ensemble && members && { ...ensemble, members };
}

/** The list that the server runs with, from its answer to `conf`. */
const runningList = ({ conf }: Asks): string | undefined =>
  MEMBERSHIP_SECTION.exec(outputOf(conf) ?? "")?.[1];

/**
 * The lists of a static ensemble. A server reports its running list only through `conf`, which must be
 * whitelisted. On 3.8.0, `/zookeeper/config` has the same list, except on a leader that started from an older
 * snapshot. So that znode is enough for a status, but not for a change.
 */
function readLists(
  asks: Asks,
  session: ClientSession | undefined,
  settings: Settings,
  options: ZooKeeperOptions,
  isHost: (peerAddress: string) => boolean,
  node: HostNode | undefined,
) {
  const read = (lines: readonly string[]) => readServers(lines, options.clientPort, isHost);
  const own = typeof session?.own === "object" ? session.own : undefined;
  const record = read(own === undefined ? [] : readName(own.text)?.servers ?? []);
  const servers = (lines: readonly string[]) => addressing(asks, node, record)(read(lines));
  const reported = runningList(asks);
  const running = reported === undefined ? undefined : servers(reported.split("\n"));
  const written = servers(Object.entries(settings ?? {}).map((pair) => pair.join("=")));
  const answer = typeof session?.config === "object" ? servers(session.config.text.split("\n")) : undefined;
  return {
    members: session === undefined ? undefined : record ?? running ?? answer,
    version: String(own?.version ?? 0),
    details: {
      servers: record && listText(record),
      running: running && listText(running),
      written: written && listText(written),
    },
  };
}

/**
 * The server's own view. Undefined if no process runs and its ports are free. If the process does not answer, the
 * view has only the error.
 */
function viewOf(
  asks: Asks,
  session: ClientSession | undefined,
  ensemble: Ensemble | undefined,
  written: NodeReading["disk"],
  name: EnsembleName | undefined,
  settings: Settings,
  options: ZooKeeperOptions,
): ServiceView | undefined {
  if (asks.port === undefined && asks.taken?.code !== EXIT_YES) return undefined;
  const mode = modeOf(asks.srvr);
  const identity = session === undefined ? undefined : identityOf(session, written, name);
  const zxid = session === undefined ? zxidOf(asks.srvr) : BigInt(`0x${session.zxid}`);
  const isIncomplete = lacksHistory(asks, session, written);
  const hasLocalSessions = provesNoQuorum(settings, options);
  // A local session gets no zxid.
  const fingerprints = session === undefined || sessionsAreLocal(settings)
    ? []
    : fingerprintsOf(outputOf(asks.srvr) ?? "", session);
  // If the server's data is incomplete, its member list may be incomplete too.
  const members = isIncomplete ? undefined : ensemble?.members;
  const followed = mode === "follower" ? leaderOf(asks, members) : undefined;
  const role = mode === "observer" ? "learner" : "voter";
  const sessionTrouble = hasLocalSessions
    ? `localSessionsEnabled is set: ${LOCAL.evidence}: ${LOCAL.change}`
    : troubleOf(asks, session, ensemble, identity, options);
  return {
    identity,
    linearizable: linearizableOf(asks, session, hasLocalSessions),
    local: isIncomplete ? "no" : localOf(asks),
    ...accessOf(asks, options),
    members,
    durable: durableOf(asks, identity !== undefined && !hasLocalSessions),
    leaderId: mode === "leader" ? identity?.memberId : followed,
    role: mode === undefined ? undefined : role,
    // The upper half of a zxid is the epoch of its leader.
    term: zxid === undefined ? undefined : zxid >> 32n,
    index: zxid,
    ...session && { committed: committedPosition(session) },
    ...(fingerprints.length === 0 ? {} : { fingerprints }),
    version: versionOf(asks.srvr),
    alarms: [],
    pristine: "no",
    trouble: isIncomplete
      ? "it serves without the znode /quorate. Run `get /quorate` on the other servers. If they have the znode, this server did not " +
        "get all data from the leader: run `quorate rebuild SERVICE NODE` for this server. If no server has the znode, it " +
        'was deleted. In that case, leave the data in place, and create the znode again as "NAME HIGHEST-ID", with the NAME from the file ' +
        "quorate-ensemble beside the data"
      : sessionTrouble,
  };
}

/** The server has accepted no leader's epoch, and has no transaction. The data of a standalone server also has epoch 0. */
const hasNeverJoined = (asks: Asks, edges: LogEdges | undefined): boolean =>
  isNotServing(asks.srvr) && outputOf(asks.epochs) === "0 0\n" && edges?.snapshot === 0n &&
  edges.newestLog === undefined;

/** Opening a session is a write, which is answered only after a majority has stored it. */
function linearizableOf(asks: Asks, session: ClientSession | undefined, hasLocalSessions: boolean): Tri {
  if (session === undefined) return isNotServing(asks.srvr) ? "no" : "unknown";
  return hasStoppedServing(asks) || hasLocalSessions ? "unknown" : "yes";
}

/** After a write to its log has failed, a server of 3.8.0 can keep answering without its `SyncThread`. */
function durableOf({ logs }: Asks, hasWritten: boolean): Tri {
  if (logs?.code === EXIT_YES) return "yes";
  return hasWritten && logs?.code === EXIT_NO ? "no" : "unknown";
}

function localOf(asks: Asks): Tri {
  const { srvr, port } = asks;
  if (otherPortIn(asks) !== undefined) return "unknown";
  if (isNotServing(srvr)) return "no";
  if (modeOf(srvr) !== undefined) return "yes";
  return port?.code === EXIT_NO ? "no" : "unknown";
}

/** Why local sessions prove no quorum, and the setting that helps. */
export const LOCAL = {
  evidence:
    "with local sessions, a server opens sessions without the leader, so a session does not prove that there is a quorum",
  change: advise({
    add: ['localSessionsEnabled: "true"', "options.settings"],
    soThat: "Quorate proves the quorum by a write",
  }),
} as const;
export const sessionsAreLocal = (settings: Settings): boolean => isTrue(settings?.localSessionsEnabled);

/** The check sends a write only if the config has the setting, too (`zk_after_write`). */
export const provesNoQuorum = (settings: Settings, options: ZooKeeperOptions): boolean =>
  sessionsAreLocal(settings) && !sessionsAreLocal(options.settings);

/** A follower does not say whom it follows, but it has one connection to a quorum port. */
function leaderOf(asks: Asks, members: readonly RecordedMember[] | undefined): string | undefined {
  const connectedTo = (outputOf(asks.follows) ?? "").split("\n").map(readKernelAddress).filter((a) =>
    a !== undefined
  );
  const found = (members ?? []).filter((member) =>
    member.role === "voter" && member.peerUrls.some((url) => connectedTo.includes(hostIn(url)))
  );
  return found.length === 1 ? found[0]?.id : undefined;
}

// ---- the disk and the files of the node --------------------------------------------------------------------------

function readSettings(asked: Asked | undefined): Settings {
  const text = outputOf(asked);
  if (text !== undefined) return readProperties(text);
  return asked !== undefined && /: No such file or directory\s*$/.test(asked.err) ? {} : undefined;
}

const WARN_FROM_ID = 240;

/** Warns before the server ids, which end at 255, are used up and a join fails. */
const usedIdsNotices = (name: EnsembleName | undefined): readonly Notice[] =>
  name === undefined || name.highest < WARN_FROM_ID
    ? []
    : [{ code: "alarm", certainty: "proven", text: `${name.highest} of 255 server ids have been used` }];

/** Reports a failed login. The server may be healthy, but the next change through it would fail. */
const loginNotices = ({ read }: Asks): readonly Notice[] =>
  read?.code === NO_LOGIN ? [{ code: "tool", certainty: "proven", text: lastLine(read.err) }] : [];

/** The version that the next start runs. Unknown where a unit that Quorate did not write may have its jars elsewhere. */
const installedVersion = (asks: Asks, { configureMembers }: ZooKeeperOptions): string | undefined =>
  configureMembers || asks.former !== undefined ? jarIn(asks) : undefined;

/** Reports that another version was installed while the server still runs the former version. */
function pendingVersionNotices(asks: Asks, options: ZooKeeperOptions): readonly Notice[] {
  const runs = versionOf(asks.srvr);
  const next = installedVersion(asks, options);
  return runs === undefined || next === undefined || runs === next ? [] : [{
    code: "version",
    certainty: "proven",
    text: `ZooKeeper ${runs} runs, and ${next} is installed: the next start uses the installed version`,
  }];
}

/** Quorate does not move the log of a running server, so it reports a mismatch with `options.dataLogDir`. */
function logElsewhere(asks: Asks, { dataLogDir }: ZooKeeperOptions): readonly Notice[] {
  const used = outputOf(asks.used)?.trim();
  if (used === undefined || dataLogDir === undefined) return [];
  return used === dataLogDir || used === outputOf(asks["log-path"]) ? [] : [{
    code: "disk",
    certainty: "proven",
    text:
      `ZooKeeper has its log in ${used}, but options.dataLogDir is ${dataLogDir}: correct the option, or ` +
      followProcedure("move-data", `from ${used}/version-2 to ${dataLogDir}/version-2`),
    effect: { does: "restarts", otherwise: advise({ correct: "options.dataLogDir" }) },
  }];
}
