/**
 * Reads the state of a monitor from the answers of its node check.
 *
 * @module
 */
import {
  type Asked,
  type Asks,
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
import { monHostNotices } from "../settings/mon_host.ts";
import { settingsIn } from "../settings/effective.ts";
import {
  answersIn,
  membersIn,
  type MonitorStatus,
  parseJson,
  readMap,
  readStatus,
  versionIn,
} from "./mon_status.ts";
import { probingProblems } from "./probing.ts";
import { proofOf } from "./proof.ts";
import { storeNotices } from "../tasks/backup.ts";
import { exchanged } from "../upgrade/interrupted.ts";
import type { MonitorDetails } from "../details.ts";
import { accessOf } from "./access.ts";

/** `id`: the name of the node's monitor. */
export function readMonitor(asks: Asks, id: string, node: string): NodeReading {
  const [first, second, ...configured] = answersIn(asks);
  const status = readStatus(first);
  const { settings, details } = settingsIn(asks, status, configured);
  const own = (status?.members ?? membersIn(outputOf(asks.map) ?? "")).find((m) => m.id === id);
  const version = versionIn(second);
  const installed = versionIn(outputOf(asks.program)) ?? version;
  const upgrade = upgradeMarksIn(asks);
  const isUpgraded = upgrade.former !== undefined && version !== undefined && version === installed;
  return {
    view: asks.status && {
      ...viewOf(asks, status, version),
      ...accessOf(asks, id),
      ...(asks.proof && status && proofOf(asks.proof, status, node)),
    },
    disk: diskOf(asks.disk),
    damage: damageIn(asks),
    staleAddress: staleAddressOf(own, details),
    // In an unfinished bootstrap nothing was acknowledged yet, and its own store is what a monitor starts with.
    blank: outputOf(asks.disk)?.endsWith(" blank\n") === true && asks.intent?.code !== 0,
    joining: asks.joining?.code === 0,
    // What a join or an upgrade that was broken off has left to do is done with the latch.
    latchOutdated: asks.other?.code === 0 || asks.joining?.code === 0 || isUpgraded,
    dataPath: undefined,
    settings,
    details: {
      ...details,
      ...upgrade,
      state: status?.state,
      minRelease: status?.minRelease,
      stretched: status?.stretched || undefined,
      trace: outputOf(asks.trace)?.trim(),
      keyRejected: isLoginRefused(asks.record) || undefined,
      hasOsds: asks.osds?.code === 0 || undefined,
      leveldb: asks.leveldb?.code === 0 || undefined,
    } satisfies MonitorDetails,
    installed,
    notices: [
      ...storeNotices(asks, id),
      ...wrongBackendNotices(asks, id),
      ...skewNotices(outputOf(asks.record) ?? ""),
      ...monHostNotices(asks, status),
      ...probingProblems(asks, status).map(({ evidence, unblock }) =>
        ({
          code: "network",
          certainty: "probable",
          text: evidence,
          cure: unblock,
          effect: { does: "restarts" },
        }) as const
      ),
      ...exchanged(version, installed, upgrade.former),
      ...(isLoginRefused(asks.record) ? [keyNotice(id)] : []),
    ],
  };
}

/** `ceph_disk_id`. */
function diskOf(asked: Asked | undefined): NodeReading["disk"] {
  if (asked?.code === 1) return "none";
  const [, clusterId, memberId] = /^([0-9a-f]{32}T\d{14}) (\S+)(?: blank)?\n$/.exec(outputOf(asked) ?? "") ??
    [];
  return clusterId === undefined || memberId === undefined ? "unknown" : { clusterId, memberId };
}

/**
 * A monitor that is cut off calls itself the leader for 10 s more, so its own word is the local signal and no more. What it
 * reads through the cluster is the other one: the leader alone does that, unless its node is silent, and what it then takes
 * for its quorum holds for all of them.
 */
function viewOf(asks: Asks, status: MonitorStatus | undefined, version: string | undefined): ServiceView {
  const record = readMap(parseJson(/^\{.*/m.exec(outputOf(asks.record) ?? "")?.[0]));
  const paxosVersion = /^committed (\d+)$/m.exec(outputOf(asks.record) ?? "")?.[1];
  const takesPart = status !== undefined && (status.state === "leader" || status.state === "peon");
  const couldRead = status?.state === "peon" && asks.record === undefined;
  // A failed read proves nothing about the quorum: the host may be busy, or its key rejected. A monitor that is cut off stops calling
  // itself the leader within 10 s.
  const isUnread = takesPart && record === undefined;
  const linearizable: Tri = status === undefined || isUnread
    ? "unknown"
    : record !== undefined && record.clusterId === status.clusterId
    ? "yes"
    : "no";
  return {
    identity: status && { clusterId: status.clusterId, memberId: status.name },
    linearizable,
    local: status === undefined ? "unknown" : takesPart ? "yes" : "no",
    members: linearizable === "yes" ? record?.members : status?.members,
    ...(linearizable === "yes" && record !== undefined ? { inQuorum: record.quorum } : {}),
    ...(couldRead ? { couldRead } : {}),
    leaderId: takesPart ? leaderOf(status) : undefined,
    role: status?.members.some((m) => m.id === status.name) ? "voter" : undefined,
    term: status?.epoch,
    index: undefined,
    ...paxosVersion !== undefined && { committed: { "Paxos version": paxosVersion } },
    version,
    alarms: [],
    pristine: "no",
    ...(status?.state === "probing" && status.epoch === 0n && { neverJoined: true }),
    trouble: troubleOf(asks, status, linearizable),
  };
}

/** Where others than the lowest rank may lead, only the leader itself can tell. */
const leaderOf = ({ state, name, quorum, lowestLeads }: MonitorStatus): string | undefined =>
  state === "leader" ? name : lowestLeads ? quorum[0] : undefined;

/** By the node check, or by `timeout` in `ceph_ask`. */
const isTimedOut = (asked: Asked | undefined): boolean => asked?.code === "timedOut" || asked?.code === 124;

function troubleOf(asks: Asks, status: MonitorStatus | undefined, linearizable: Tri): string | undefined {
  if (status === undefined) return lastErrorOf(asks.status) ?? "its admin socket gave an incomplete answer";
  if (status.state === "probing") {
    return probingProblems(asks, status)[0]?.evidence ?? "the monitor is searching for the other monitors";
  }
  if (status.state === "synchronizing") return "the monitor is copying the data from the other monitors";
  if (status.state === "electing") return "the monitor is taking part in an election";
  if (isTimedOut(asks.record)) return "a query to the cluster through this monitor timed out";
  if (linearizable === "yes" || (linearizable === "unknown" && asks.record === undefined)) return undefined;
  return lastErrorOf(asks.record) ?? `the monitor is in the state ${status.state}`;
}

/** `ceph_peers`: about monitors whose own nodes cannot be asked. */
export function readPeers(asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>> {
  const status = readStatus(answersIn(asks)[0]);
  return Object.fromEntries(members.map((m): readonly [string, Tri] => {
    const connects = asks[`peer.${m.id}`]?.code;
    // It stays in the quorum for seconds after its death, and then does not take a connection.
    if (connects === 1) return [m.id, "no"];
    if (status === undefined || status.quorum.length === 0) return [m.id, "unknown"];
    if (!status.quorum.includes(m.id)) return [m.id, "no"];
    return [m.id, connects === 0 ? "yes" : "unknown"];
  }));
}

/** All in a quorum have the same number; who reads through the cluster is in it. Empty where it is not told. */
export const electionOf = ({ nodes }: Observation): string =>
  String(Object.values(nodes).find(({ view }) => view?.linearizable === "yes")?.view?.term ?? "");
