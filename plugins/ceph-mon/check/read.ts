/**
 * Reads the state of a monitor from the answers of its node check.
 *
 * @module
 */
import {
  type Asked,
  type Asks,
  known,
  lastErrorOf,
  type NodeReading,
  type Observation,
  outputOf,
  type RecordedMember,
  type ServiceView,
  type Tri,
  upgradeMarksIn,
} from "quorate";
import { isLoginRefused, keyNotice } from "../settings/cephx.ts";
import { skewNotices } from "./clock_skew.ts";
import { damageIn, wrongBackendNotices } from "./damage.ts";
import { staleAddressOf } from "../settings/public_network.ts";
import { fsidNotices, hostsInMonHost, monHostNotices } from "../settings/mon_host.ts";
import { dropInNotices } from "../settings/drop_in.ts";
import { entryIn } from "../settings/monmap_entry.ts";
import { runningIn } from "../settings/running.ts";
import { settingsIn } from "../settings/effective.ts";
import {
  answersIn,
  isPlaceholder,
  membersIn,
  type MonitorStatus,
  parseJson,
  readMap,
  readStatus,
  versionIn,
} from "./mon_status.ts";
import { loopbackProblem } from "./probing.ts";
import { proofOf } from "./proof.ts";
import { storeNotices } from "../tasks/backup.ts";
import { versionNotices } from "../upgrade/interrupted.ts";
import type { MonitorDetails } from "../details.ts";
import { accessOf, INITIALIZING } from "./access.ts";

/** The exit code of `ceph_disk_id` for a directory without a store. */
const NO_STORE = 1;
/** The exit code of `quorate_is_open` if the port accepts no connection. */
const PORT_CLOSED = 1;
/** The exit code of `timeout`. */
const TIMED_OUT = 124;

/** The counter of the committed position (S32). */
const PAXOS_VERSION = "Paxos version";

/** The cluster id (see mon_status.ts) and the monitor's name, followed by `blank` if the store has nothing to serve. */
const DISK_IDS = /^([0-9a-f]{32}T\d{14}) (\S+)(?: blank)?\n$/;
/** The first line of JSON that `ceph_record` prints is the monitor map. */
const MONMAP_LINE = /^\{.*/m;

/** Reads the state of the monitor named `id` from the answers of its node check. */
export function readMonitor(asks: Asks, id: string, node: string): NodeReading {
  const [statusAnswer, versionAnswer, ...configured] = answersIn(asks);
  const status = readStatus(statusAnswer);
  const { settings, details } = settingsIn(asks, status, configured);
  const reported = status ?? readStatus(answersIn(asks, "late-status")[0]);
  const own = (reported?.members ?? membersIn(outputOf(asks.map) ?? "")).find((m) => m.id === id);
  const version = versionIn(versionAnswer);
  const installed = versionIn(outputOf(asks.program)) ?? version;
  const upgrade = upgradeMarksIn(asks);
  const disk = diskOf(asks.disk);
  const hasOtherStoreThanLatched = asks.other?.code === 0;
  const isUpgraded = upgrade.former !== undefined && version !== undefined && version === installed;
  const storedVersion = /^\d+$/m.exec(outputOf(asks["stored-version"]) ?? "")?.[0];
  const running = runningIn(asks);
  return {
    view: asks.status && {
      ...viewOf(asks, status, version),
      ...accessOf(asks, id),
      ...(asks.proof && status && proofOf(asks.proof, status, node)),
    },
    disk,
    ...storedVersion !== undefined && { storedPositions: [{ [PAXOS_VERSION]: storedVersion }] },
    damage: damageIn(asks),
    staleAddress: staleAddressOf(own, details),
    // An unfinished bootstrap has acknowledged nothing, so a monitor may start on its unused store.
    blank: outputOf(asks.disk)?.endsWith(" blank\n") === true && asks.intent?.code !== 0,
    joining: asks.joining?.code === 0,
    // The change that writes the latch also finishes an interrupted join or upgrade.
    latchOutdated: hasOtherStoreThanLatched || asks.joining?.code === 0 || isUpgraded,
    dataPath: undefined,
    settings,
    running,
    details: {
      ...details,
      ...upgrade,
      state: status?.state,
      minRelease: status?.minRelease,
      stretched: status?.stretched || undefined,
      tiebreaker: status?.tiebreaker,
      entries: status?.entries,
      keptEntry: entryIn(asks.entry),
      isConfigUnread: isTimedOut(asks.settings) || undefined,
      trace: outputOf(asks.trace)?.trim(),
      monHosts: hostsInMonHost(asks).join(" ") || undefined,
      keyRejected: isLoginRefused(asks.record) || undefined,
      isProxmox: asks.proxmox?.code === 0 || isTimedOut(asks.proxmox) || undefined,
      hasOsds: asks.osds?.code === 0 || undefined,
      leveldb: asks.leveldb?.code === 0 || undefined,
    } satisfies MonitorDetails,
    installed,
    notices: [
      ...storeNotices(asks, id),
      ...wrongBackendNotices(asks, id),
      ...skewNotices(outputOf(asks.record) ?? ""),
      ...monHostNotices(asks, status),
      ...dropInNotices(asks, running, id),
      ...fsidNotices(asks, typeof disk === "object" ? disk.clusterId : undefined),
      ...[loopbackProblem(asks, status) ?? []].flat().map(({ evidence, unblock }) =>
        ({
          code: "network",
          certainty: "proven",
          text: evidence,
          cure: unblock,
          effect: { does: "restarts" },
        }) as const
      ),
      ...versionNotices(version, installed, upgrade.former),
      ...(isLoginRefused(asks.record) ? [keyNotice(id)] : []),
    ],
  };
}

/** Reads the output of `ceph_disk_id`. */
function diskOf(asked: Asked | undefined): NodeReading["disk"] {
  if (asked?.code === NO_STORE) return "none";
  const [, clusterId, memberId] = DISK_IDS.exec(outputOf(asked) ?? "") ??
    [];
  return clusterId === undefined || memberId === undefined ? "unknown" : { clusterId, memberId };
}

/**
 * A partitioned monitor calls itself the leader for another 10 s, so its state is only the local signal (S5). The second
 * signal is a read through the cluster. One such read, usually the leader's, covers all members of its quorum.
 */
function viewOf(asks: Asks, status: MonitorStatus | undefined, version: string | undefined): ServiceView {
  const record = readMap(parseJson(MONMAP_LINE.exec(outputOf(asks.record) ?? "")?.[0]));
  const paxosVersion = /^committed (\d+)$/m.exec(outputOf(asks.record) ?? "")?.[1];
  const takesPart = status !== undefined && isInQuorum(status);
  const couldRead = status?.state === "peon" && asks.record === undefined;
  const neverJoined = status?.state === "probing" && status.epoch === 0n && status.hasSeedMap === true;
  const linearizable = readResult(status, record?.clusterId);
  const storedList = neverJoined && status.members.some(isPlaceholder) ? undefined : status?.members;
  return {
    identity: status && { clusterId: status.clusterId, memberId: status.name },
    linearizable,
    local: status === undefined ? "unknown" : known(takesPart),
    members: linearizable === "yes" ? record?.members : storedList,
    ...(linearizable === "yes" && record !== undefined ? { inQuorum: record.quorum } : {}),
    ...couldRead && { couldRead },
    leaderId: takesPart ? leaderOf(status) : undefined,
    role: status?.members.some((m) => m.id === status.name) ? "voter" : undefined,
    term: status?.epoch,
    index: undefined,
    ...paxosVersion !== undefined && { committed: { [PAXOS_VERSION]: paxosVersion } },
    version,
    alarms: [],
    pristine: "no",
    ...neverJoined && { neverJoined },
    trouble: troubleOf(asks, status, linearizable),
  };
}

const isInQuorum = ({ state }: MonitorStatus): boolean => state === "leader" || state === "peon";

/**
 * Whether a linearizable read has succeeded. `readCluster` is the id of the cluster that answered the read,
 * if any.
 */
function readResult(status: MonitorStatus | undefined, readCluster: string | undefined): Tri {
  if (status === undefined) return "unknown";
  // A failed read proves nothing about the quorum: the host may be busy, or its key rejected.
  if (readCluster === undefined && isInQuorum(status)) return "unknown";
  return known(readCluster === status.clusterId);
}

function leaderOf({ state, name, quorum, lowestLeads }: MonitorStatus): string | undefined {
  if (state === "leader") return name;
  // With another election strategy, the status of a follower does not show the leader.
  return lowestLeads ? quorum[0] : undefined;
}

/** Whether the command timed out, either in the node check or by the `timeout` in `ceph_ask`. */
const isTimedOut = (asked: Asked | undefined): boolean =>
  asked?.code === "timedOut" || asked?.code === TIMED_OUT;

function troubleOf(asks: Asks, status: MonitorStatus | undefined, linearizable: Tri): string | undefined {
  if (status === undefined) return lastErrorOf(asks.status) ?? "its admin socket gave an incomplete answer";
  if (status.state === "probing") {
    return loopbackProblem(asks, status)?.evidence ?? "the monitor is searching for the other monitors";
  }
  if (status.state === INITIALIZING) return "the monitor is starting, and does not listen yet";
  if (status.state === "synchronizing") return "the monitor is copying the data from the other monitors";
  if (status.state === "electing") return "the monitor is taking part in an election";
  if (isTimedOut(asks.record)) return "a query to the cluster through this monitor timed out";
  if (linearizable === "yes" || (linearizable === "unknown" && asks.record === undefined)) return undefined;
  return lastErrorOf(asks.record) ?? `the monitor is in the state ${status.state}`;
}

/** Reads the answers to `askPeers`: whether the monitors on unreachable nodes are alive. */
export function readPeers(asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>> {
  const status = readStatus(answersIn(asks)[0]);
  const isAlive = (id: string): Tri => {
    const connectCode = asks[`peer.${id}`]?.code;
    // A failed monitor stays in the quorum for some seconds, but accepts no connection.
    if (connectCode === PORT_CLOSED) return "no";
    if (status === undefined || status.quorum.length === 0) return "unknown";
    if (!status.quorum.includes(id)) return "no";
    return connectCode === 0 ? "yes" : "unknown";
  };
  return Object.fromEntries(members.map(({ id }) => [id, isAlive(id)]));
}

/** The election epoch of the quorum; empty if no monitor has read through the cluster. */
export const electionOf = ({ nodes }: Observation): string =>
  String(Object.values(nodes).find(({ view }) => view?.linearizable === "yes")?.view?.term ?? "");
