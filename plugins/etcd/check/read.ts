/**
 * Reads the state of an etcd member from the answers of its node check.
 *
 * @module
 */
import {
  type Asked,
  type Asks,
  type HostNode,
  type Identity,
  type NodeReading,
  outputOf,
  type RecordedMember,
  type ServiceView,
  type Tri,
} from "quorate";
import { correctsAtStart, lastingAddress, readStale, staleKeys } from "../settings/address_change.ts";
import { alarmNotices, alarmsOf } from "./alarms.ts";
import { certificateNotices, invalidCertificates } from "./certificate_expiry.ts";
import { etcdFatalLine } from "./damage.ts";
import { revisionAtIndex } from "./comparison.ts";
import { databaseOf, quotaNotices } from "./database_size.ts";
import { gatewayNotices, withGateway } from "./gateway.ts";
import {
  idOf,
  isObject,
  type JsonObject,
  listOf,
  objectOf,
  parseJson,
  textOf,
  textsOf,
  wholeOf,
} from "./json.ts";
import { etcdNotices } from "./warnings.ts";
import { type EtcdOptions, peerUrl } from "../options.ts";
import { identityOf, membersIn, storedMembers } from "./member_list.ts";
import { inEffect } from "../settings/effective.ts";
import type { EtcdSettings } from "../settings/sources.ts";
import { hasKnownFormat } from "../recovery/verified_releases.ts";
import { readSpace } from "../tasks/space.ts";
import { versionInOutput } from "../versions/version.ts";
import { readDetails, readTold } from "./read_settings.ts";
import { retentionNotices, unreadFileNotices } from "./unread_file.ts";
import { plainClientsNotice } from "../settings/tls_transition.ts";
import { lacksLogin, toQueryOf } from "./access.ts";
import { leaderlessOf } from "./leader.ts";
import { committedPosition, storedPositions } from "./position.ts";
import { otherScheme, troubleOf } from "./query_errors.ts";
import { readRunning } from "./running.ts";
import { hasUnusedSample } from "./sample.ts";
import { DATA_DAMAGED, NO_DATA, NOT_ALWAYS_ALONE, NOT_LISTENING } from "./exit_codes.ts";

/** Reads a check's answers. */
export function readEtcd(
  given: Asks,
  node: HostNode,
  options: EtcdOptions,
  service = "SERVICE",
): NodeReading {
  const asks = withGateway(given);
  const status = readStatus(asks.status);
  const configured = readTold(asks, options);
  const disk = readDisk(asks.disk);
  const stored = storedMembers(asks.recorded);
  const own = stored?.find((m) => typeof disk === "object" && m.id === disk.memberId);
  const stale = readStale(asks, configured ?? {}, node, own);
  const revision = wholeOf(objectOf(status?.header).revision);
  const settings = configured && { ...configured, ...staleKeys(asks, stale) };
  const space = readSpace(status, settings);
  const details = configured && { ...readDetails(asks, options), revision, space };
  const view = viewOf(asks, status, node, options, settings);
  const usedPath = outputOf(asks.used);
  const isSample = disk === "none" && hasUnusedSample(asks, configured);
  const installed = versionInOutput(outputOf(asks.version)) ?? textOf(status?.version);
  const running = readRunning(asks, settings, options, view?.version ?? installed);
  return {
    view,
    disk,
    unwritten: outputOf(asks.disk)?.endsWith(" pristine unwritten\n") === true,
    common: / pristine( unwritten)?\n$/.test(outputOf(asks.disk) ?? ""),
    blank: outputOf(asks.disk)?.endsWith(" blank\n") === true,
    // A later release may write its log in another format.
    damage: asks.disk?.code === DATA_DAMAGED && hasKnownFormat(installed) ? asks.disk.err.trim() : undefined,
    lastError: etcdFatalLine(outputOf(asks.logged) ?? "")?.line,
    ...stored && { storedMembers: stored },
    ...stored !== undefined && stored.length > 0 && storedPositions(asks, stored.length),
    staleAddress: lastingAddress(stale, settings ?? {}, node, options),
    // No peer has to find a sole member, so the address in its member list does not keep it from serving.
    ...stored?.length === 1 && correctsAtStart(settings ?? {}, node, options) && { startsAtNewAddress: true },
    dataPath: usedPath?.startsWith("/") && !isSample ? usedPath : undefined,
    ...(options.walDir === undefined ? {} : { logPath: logInUse(settings ?? {}, view, options) }),
    settings,
    running,
    details,
    installed,
    notices: [
      ...etcdNotices(view, installed, settings, options, details?.former),
      ...alarmNotices(status, node, options, service),
      ...quotaNotices(view ?? {}),
      ...certificateNotices(asks, options),
      ...unreadFileNotices(asks, settings ?? {}, node, options),
      ...retentionNotices(running, options),
      ...plainClientsNotice(options, settings),
      ...gatewayNotices(given, view),
    ],
  };
}

/**
 * The directory of the write-ahead log that is in use. Undefined for a node that has never run, and has no
 * setting for it.
 */
const logInUse = (
  configured: EtcdSettings,
  view: ServiceView | undefined,
  options: EtcdOptions,
): string | undefined =>
  inEffect(configured, "ETCD_WAL_DIR")?.value ??
    (view?.identity !== undefined && view.pristine === "no" ? `${options.dataDir}/member/wal` : undefined);

const isLocal = (url: string): boolean =>
  /^[a-z]+:\/\/(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:|\/|$)/.test(url);

// ---- the running service -----------------------------------------------------------------------------------------

function readStatus(asked: Asked | undefined): JsonObject | undefined {
  const status = objectOf(listOf(parseJson(outputOf(asked) ?? ""))[0]).Status;
  return isObject(status) && identityOf(status.header) !== undefined ? status : undefined;
}

/**
 * The member's own view. Undefined if no process runs and its ports are free. If the process does not answer, the
 * view has only the error.
 */
function viewOf(
  asks: Asks,
  status: JsonObject | undefined,
  node: HostNode,
  options: EtcdOptions,
  settings: NodeReading["settings"],
): ServiceView | undefined {
  if (asks.port === undefined && asks.taken?.code !== 0) return undefined;
  const identity = identityOf(status?.header);
  const members = identity && membersIn(outputOf(asks.members) ?? "", identity.clusterId);
  const linearizable = identity === undefined ? "unknown" : linearizableOf(asks.get, identity, status);
  const revision = wholeOf(objectOf(status?.header).revision);
  const leaderless = leaderlessOf(asks, status);
  const toQuery = toQueryOf(asks, options, leaderless, otherScheme(settings, options) !== undefined);
  const noLeader = leaderless === "yes" && toQuery === undefined
    ? "it reports that it has no leader"
    : undefined;
  const role = status?.isLearner === true ? "learner" : "voter";
  return {
    identity,
    leaderless,
    ...toQuery !== undefined && { toQuery },
    ...toQuery !== undefined && lacksLogin(asks, options) && { missingPathOption: "ctlEnv" },
    linearizable,
    // The read follows an entry in the log, and waits until the member has applied it.
    durable: linearizable,
    local: localOf(asks, status),
    members,
    leaderId: idOf(status?.leader),
    role: status === undefined ? undefined : role,
    term: wholeOf(status?.raftTerm),
    index: wholeOf(status?.raftAppliedIndex),
    ...linearizable === "yes" && { committed: committedPosition(asks, status) },
    fingerprints: revisionAtIndex(status, asks.get, indexAfterWrite(asks, status)),
    version: textOf(status?.version),
    ...databaseOf(status, settings),
    alarms: alarmsOf(status),
    pristine: pristineOf(members, revision, linearizable, peerUrl(node, options)),
    ...members?.length === 1 && alwaysAloneOf(asks.alone),
    trouble: memberError(asks, status, options, settings) ?? noLeader ?? troubleOf(asks, options),
  };
}

/** Whether the database of a sole member shows that its cluster never had another member. Left out if it had one. */
function alwaysAloneOf(alone: Asked | undefined): Pick<ServiceView, "alwaysAlone"> {
  if (alone === undefined || alone.code === NOT_ALWAYS_ALONE) return {};
  return { alwaysAlone: alone.code === 0 ? true : "unknown" };
}

/** The error that the member reports, apart from alarms. Without a status: the TLS problem that explains why there is none. */
function memberError(
  asks: Asks,
  status: JsonObject | undefined,
  options: EtcdOptions,
  settings: NodeReading["settings"],
): string | undefined {
  if (status !== undefined) return textsOf(status.errors).find((error) => !error.includes("alarm:"));
  const isListening = asks.port?.code === 0;
  const schemeMismatch = isListening ? otherScheme(settings, options) : undefined;
  return schemeMismatch ?? invalidCertificates(asks, options);
}

/** An index that the member had applied after the write of the check. */
function indexAfterWrite({ later, written }: Asks, status: JsonObject | undefined): bigint | undefined {
  if (later !== undefined) return wholeOf(objectOf(parseJson(later.out)).raftAppliedIndex);
  return written?.code === 0 ? (wholeOf(status?.raftAppliedIndex) ?? 0n) + 1n : undefined;
}

/** The errors with which etcd itself says that it cannot serve a read. */
const CANNOT_SERVE = /etcdserver: (no leader|request timed out|leader changed|not capable|server stopped)/;

/**
 * Whether the member has served a linearizable read: the first signal of health (S5).
 * A read also counts if the user may not read the key, because etcd checks that only after
 * a majority has confirmed the read. A timeout of the client proves nothing (S24).
 */
function linearizableOf(asked: Asked | undefined, own: Identity, status: JsonObject | undefined): Tri {
  if (status?.isLearner === true) return "no";
  if (asked === undefined) return "unknown";
  if (asked.code === 0) {
    const answering = identityOf(objectOf(parseJson(asked.out)).header);
    return answering?.memberId === own.memberId && answering.clusterId === own.clusterId ? "yes" : "unknown";
  }
  if (asked.err.includes("etcdserver: permission denied")) return "yes";
  return CANNOT_SERVE.test(asked.err) ? "no" : "unknown";
}

/** Whether the member itself reports that it has a leader: the second signal of health (S5). */
function localOf(asks: Asks, status: JsonObject | undefined): Tri {
  if (status !== undefined) {
    return idOf(status.leader) !== undefined && !textsOf(status.errors).includes("etcdserver: no leader")
      ? "yes"
      : "no";
  }
  // Nothing listens on the configured port.
  return asks.port?.code === NOT_LISTENING ? "no" : "unknown";
}

/**
 * Whether this is a package's default cluster (S1): one member, only localhost URLs that are not the config's, and
 * no writes.
 */
function pristineOf(
  members: readonly RecordedMember[] | undefined,
  revision: bigint | undefined,
  linearizable: Tri,
  ownPeerUrl: string,
): Tri {
  const [only, ...others] = members ?? [];
  if (revision !== undefined && revision > 1n) return "no";
  if (only === undefined || revision === undefined) return "unknown";
  const urls = [...only.peerUrls, ...only.clientUrls];
  if (others.length > 0 || !urls.every(isLocal) || only.peerUrls.includes(ownPeerUrl)) return "no";
  return linearizable === "yes" ? "yes" : "unknown";
}

// ---- the disk and the files of the node --------------------------------------------------------------------------

/** The cluster id, the member id, and the remarks that disk_identity.sh explains: `cdf818194e3a8c32 8e9e05c52164694d pristine`. */
const DISK_IDS =
  /^([1-9a-f][0-9a-f]{0,15}) ([1-9a-f][0-9a-f]{0,15})( pristine| pristine unwritten| blank)?\n$/;

function readDisk(asked: Asked | undefined): Identity | "none" | "unknown" {
  if (asked?.code === NO_DATA) return "none";
  const [, clusterId, memberId] = DISK_IDS.exec(
    outputOf(asked) ?? "",
  ) ?? [];
  return clusterId === undefined || memberId === undefined ? "unknown" : { clusterId, memberId };
}

/**
 * Whether each member answers a healthy one (S4). "yes" needs an answer with the member's own id. If the query
 * failed on the asking side, for its credentials or a missing etcdctl, the result is unknown.
 */
export function readPeers(asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>> {
  return Object.fromEntries(members.map((m) => [m.id, peerOf(asks[`peer.${m.id}`], m)]));
}
function peerOf(asked: Asked | undefined, member: RecordedMember): Tri {
  if (asked === undefined) return member.name === "" && member.clientUrls.length === 0 ? "no" : "unknown";
  if (asked.code === "timedOut") return "no";
  if (asked.code !== 0) {
    if (asked.err.includes("etcdserver: permission denied")) return "yes";
    const silent =
      /deadline exceeded|connection refused|no route to host|no leader|request timed out|i\/o timeout|reset by peer/;
    const askersFault =
      /x509|tls: |certificate|authentication handshake|user name is empty|auth token|cannot read/;
    return silent.test(asked.err) && !askersFault.test(asked.err) ? "no" : "unknown";
  }
  if (member.role === "voter") {
    return identityOf(objectOf(parseJson(asked.out)).header)?.memberId === member.id ? "yes" : "unknown";
  }
  // One of its URLs is enough; the others may be for other networks.
  const statuses = listOf(parseJson(asked.out)).map((e) => objectOf(objectOf(e).Status));
  const own = statuses.find((s) => identityOf(s.header)?.memberId === member.id);
  return own === undefined ? "unknown" : localOf({}, own);
}
