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
import { type EtcdOptions, peerUrl, scheme } from "../options.ts";
import { identityOf, membersIn, storedMembers } from "./member_list.ts";
import { inEffect } from "../settings/effective.ts";
import type { EtcdSettings } from "../settings/sources.ts";
import { hasKnownFormat } from "../recovery/verified_releases.ts";
import { readSpace } from "../tasks/space.ts";
import { versionSaid } from "../versions/version.ts";
import { readDetails, readTold } from "./read_settings.ts";
import { unreadFileNotices } from "./unread_file.ts";
import { plainClientsNotice } from "../settings/tls_transition.ts";
import { lacksLogin, LOGIN_ERROR, toQueryOf } from "./access.ts";
import { leaderlessOf } from "./leader.ts";
import { committedPosition } from "./position.ts";

/** Reads a check's answers. */
export function readEtcd(
  given: Asks,
  node: HostNode,
  options: EtcdOptions,
  service = "SERVICE",
): NodeReading {
  const asks = withGateway(given);
  const status = readStatus(asks.status);
  const told = readTold(asks, options);
  const disk = readDisk(asks.disk);
  const stored = storedMembers(asks.recorded);
  const own = stored?.find((m) => typeof disk === "object" && m.id === disk.memberId);
  const stale = readStale(asks, told ?? {}, node, own);
  const revision = wholeOf(objectOf(status?.header).revision);
  const settings = told && { ...told, ...staleKeys(asks, stale) };
  const space = readSpace(status, settings);
  const details = told && { ...readDetails(asks, options), revision, space };
  const view = viewOf(asks, status, node, options, settings);
  const installed = versionSaid(outputOf(asks.version)) ?? textOf(status?.version);
  return {
    view,
    disk,
    unwritten: outputOf(asks.disk)?.endsWith(" pristine unwritten\n") === true,
    common: / pristine( unwritten)?\n$/.test(outputOf(asks.disk) ?? ""),
    blank: outputOf(asks.disk)?.endsWith(" blank\n") === true,
    // A later release may write its log in another format.
    damage: asks.disk?.code === 3 && hasKnownFormat(installed) ? asks.disk.err.trim() : undefined,
    lastError: etcdFatalLine(outputOf(asks.logged) ?? "")?.line,
    ...stored && { storedMembers: stored },
    staleAddress: lastingAddress(stale, settings ?? {}, node, options),
    // No peer has to find a sole member, so the address in its member list does not keep it from serving.
    ...stored?.length === 1 && correctsAtStart(settings ?? {}, node, options) && { startsAtNewAddress: true },
    dataPath: asks.used?.code === 0 && asks.used.out.startsWith("/") ? asks.used.out : undefined,
    ...(options.walDir === undefined ? {} : { logPath: logInUse(settings ?? {}, view, options) }),
    settings,
    details,
    installed,
    notices: [
      ...etcdNotices(view, installed, settings, options, details?.former),
      ...alarmNotices(status, node, options, service),
      ...quotaNotices(view ?? {}),
      ...certificateNotices(asks, options),
      ...unreadFileNotices(asks, settings ?? {}, node, options),
      ...plainClientsNotice(options, settings),
      ...gatewayNotices(given, view),
    ],
  };
}

/** A node that has never run has no setting yet. */
const logInUse = (
  told: EtcdSettings,
  view: ServiceView | undefined,
  options: EtcdOptions,
): string | undefined =>
  inEffect(told, "ETCD_WAL_DIR")?.value ??
    (view?.identity !== undefined && view.pristine === "no" ? `${options.dataDir}/member/wal` : undefined);

const isLocal = (url: string): boolean =>
  /^[a-z]+:\/\/(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:|\/|$)/.test(url);

// ---- the running service -----------------------------------------------------------------------------------------

function readStatus(asked: Asked | undefined): JsonObject | undefined {
  const status = objectOf(listOf(parseJson(outputOf(asked) ?? ""))[0]).Status;
  return isObject(status) && identityOf(status.header) !== undefined ? status : undefined;
}

/**
 * No process, no view, unless another's holds its ports. A process that does not answer has one that says nothing but
 * what was said instead.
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
    role: status === undefined ? undefined : status.isLearner === true ? "learner" : "voter",
    term: wholeOf(status?.raftTerm),
    index: wholeOf(status?.raftAppliedIndex),
    ...linearizable === "yes" && { committed: committedPosition(asks, status) },
    fingerprints: revisionAtIndex(status, asks.get, indexAfterWrite(asks, status)),
    version: textOf(status?.version),
    ...databaseOf(status, settings),
    alarms: alarmsOf(status),
    pristine: pristineOf(members, revision, linearizable, peerUrl(node, options)),
    ...members?.length === 1 && asks.alone !== undefined && asks.alone.code !== 1 &&
      { alwaysAlone: asks.alone.code === 0 || "unknown" },
    trouble: textsOf(status?.errors).find((e) => !e.includes("alarm:")) ??
      (asks.port?.code === 0 && status === undefined ? otherScheme(settings, options) : undefined) ??
      (status === undefined ? invalidCertificates(asks, options) : undefined) ??
      (leaderless === "yes" && toQuery === undefined ? "it reports that it has no leader" : undefined) ??
      troubleOf(asks, options),
  };
}

/** An index that the member had applied after the write of the check. */
function indexAfterWrite({ later, written }: Asks, status: JsonObject | undefined): bigint | undefined {
  if (later !== undefined) return wholeOf(objectOf(parseJson(later.out)).raftAppliedIndex);
  return written?.code === 0 ? (wholeOf(status?.raftAppliedIndex) ?? 0n) + 1n : undefined;
}

/**
 * S5, first signal. A read that the member let through to the end counts even where the user may not read the key:
 * etcd asks that only after a majority has confirmed the read. A time-out proves nothing (S24), except that the
 * second signal then says that there is no leader.
 */
function linearizableOf(asked: Asked | undefined, own: Identity, status: JsonObject | undefined): Tri {
  if (status?.isLearner === true) return "no";
  if (asked === undefined) return "unknown";
  if (asked.code === 0) {
    const by = identityOf(objectOf(parseJson(asked.out)).header);
    return by?.memberId === own.memberId && by.clusterId === own.clusterId ? "yes" : "unknown";
  }
  if (asked.err.includes("etcdserver: permission denied")) return "yes";
  return /etcdserver: (no leader|request timed out|leader changed|not capable|server stopped)/.test(asked.err)
    ? "no"
    : "unknown";
}

/** S5, second signal. */
function localOf(asks: Asks, status: JsonObject | undefined): Tri {
  if (status !== undefined) {
    return idOf(status.leader) !== undefined && !textsOf(status.errors).includes("etcdserver: no leader")
      ? "yes"
      : "no";
  }
  // Nothing listens at the port where the process was told to listen.
  return asks.port?.code === 1 ? "no" : "unknown";
}

/** S1: one member, localhost URLs only, nothing ever written. A cluster of ours that is meant to be local is none. */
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

/** A config with TLS for a cluster without, or the other way: etcdctl would only say that time ran out. */
function otherScheme(settings: NodeReading["settings"], options: EtcdOptions): string | undefined {
  const urls = inEffect(settings ?? {}, "ETCD_LISTEN_CLIENT_URLS")?.value;
  const wanted = scheme(options);
  if (!urls || urls.split(",").some((url) => url.trim().startsWith(`${wanted}:`))) return undefined;
  return wanted === "https"
    ? "it serves clients over http, but the config has options.tls. Quorate can turn TLS on only if it manages etcd's URLs in options.envFile"
    : "it serves clients over https, but the config has no options.tls";
}

/** What was said instead of the first answer that is missing, in one line. */
function troubleOf(asks: Asks, { ctlEnv, clientPort, peerPort, tls }: EtcdOptions): string | undefined {
  if (asks.port === undefined) {
    return `a process outside this service listens on port ${clientPort} or ${peerPort}`;
  }
  if (asks.port.code === 1) return "etcd does not listen yet";
  const failed = [asks.status, asks.get, asks.members].find((a) => a !== undefined && a.code !== 0);
  if (failed === undefined) return undefined;
  if (failed.code === "timedOut") return "etcdctl did not answer in time";
  if (failed.code === 127) return "etcdctl was not found";
  const unsafe = tls && tlsTrouble(failed.err, tls.clientCert ?? tls.cert);
  if (unsafe !== undefined) return unsafe;
  const said = failed.err.split("\n").filter((line) => line.trim() !== "");
  // etcdctl logs each try as a line of JSON; what it came to in the end is plain.
  const last = said.findLast((line) => !line.startsWith("{")) ?? said.at(-1) ?? "etcdctl failed";
  const why = last.replace(/^Error: /, "").slice(0, 300);
  if (failed === asks.status && failed.err.includes("etcdserver: permission denied")) {
    return `${why}: before versions 3.5.32 and 3.6.12, etcd reports its status only to a user with the role root`;
  }
  if (failed.err.includes("not supported for learner") && asks.gateway !== undefined) {
    const overHttp = asks.gateway.err.trim().split("\n").at(-1);
    const cause = asks.gateway.code === "timedOut" ? "no answer in time" : overHttp;
    return `the learner accepts no login, and its status could not be read over HTTP: ${cause}`;
  }
  if (ctlEnv !== undefined && failed.err.includes("invalid user ID or password")) {
    return `etcd does not accept the user and the password in ${ctlEnv}`;
  }
  const rejection = LOGIN_ERROR.exec(failed.err)?.[0];
  // A file that etcdctl may not read has the same words as a missing right.
  if (rejection === undefined || /open \S+: permission denied/.test(why)) return why;
  const lack = ctlEnv === undefined
    ? "options.ctlEnv is not set"
    : `${ctlEnv} must be a file with ETCDCTL_USER`;
  return `authentication is on ("${rejection}"), and ${lack}`;
}

/** Why no TLS connection comes about: etcdctl says it in its log only, and ends with a time-out. */
function tlsTrouble(err: string, clientCert: string): string | undefined {
  if (/remote error: tls|client preface|server preface/.test(err)) {
    return `etcd closes the TLS connection: it may not trust ${clientCert}. etcd reads a new CA only at startup`;
  }
  const why = /authentication handshake failed: ([^\n]*?)\\*"/.exec(err)?.[1];
  return why === undefined ? undefined : `no TLS connection to etcd: ${why.slice(0, 300)}`;
}

// ---- the disk and the files of the node --------------------------------------------------------------------------

function readDisk(asked: Asked | undefined): Identity | "none" | "unknown" {
  if (asked?.code === 1) return "none";
  const [, clusterId, memberId] =
    /^([1-9a-f][0-9a-f]{0,15}) ([1-9a-f][0-9a-f]{0,15})( pristine| pristine unwritten| blank)?\n$/.exec(
      outputOf(asked) ?? "",
    ) ?? [];
  return clusterId === undefined || memberId === undefined ? "unknown" : { clusterId, memberId };
}

// ---- what others say of a member ---------------------------------------------------------------------------------

/**
 * S4: "yes" only from the member itself, by its id; "no" when it does not answer a member that can be asked; unknown
 * when the question failed for a reason of its own (credentials, certificates, no etcdctl).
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
    const own = /x509|tls: |certificate|authentication handshake|user name is empty|auth token|cannot read/;
    return silent.test(asked.err) && !own.test(asked.err) ? "no" : "unknown";
  }
  if (member.role === "voter") {
    return identityOf(objectOf(parseJson(asked.out)).header)?.memberId === member.id ? "yes" : "unknown";
  }
  // One of its URLs is enough; the others may be for other networks.
  const statuses = listOf(parseJson(asked.out)).map((e) => objectOf(objectOf(e).Status));
  const own = statuses.find((s) => identityOf(s.header)?.memberId === member.id);
  return own === undefined ? "unknown" : localOf({}, own);
}
