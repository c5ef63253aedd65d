/**
 * The tasks of `policy.defrag`: routine defragmentation, and the way out of the alarm NOSPACE.
 *
 * The default thresholds are those of OpenShift's etcd operator. History is compacted only during NOSPACE: Kubernetes compacts
 * every 5 minutes, but has to write a key first, which the alarm prevents.
 *
 * @module
 */
import {
  advise,
  below,
  type Command,
  type DefragPolicy,
  type HostNode,
  inTimeWindow,
  type Member,
  node,
  type NodeFacts,
  nothing,
  parseVersion,
  pauses,
  type Precondition,
  type Refusal,
  run,
  sh,
  type Step,
  step,
  type Task,
  type TaskFacts,
  type Version,
  voters,
} from "quorate";
import { detailsOf } from "../details.ts";
import { ownEndpoint } from "../etcdctl.ts";
import { podOf } from "../kubeadm/reading.ts";
import { clientUrl } from "../options.ts";
import type { Bound } from "../context.ts";
import { nanoseconds } from "../settings/value_types.ts";
import { clientText } from "./client.ts";
import { MIB, mib, type Space, spaceDetails } from "./space.ts";

type Facts = TaskFacts<Bound>;

/** A smaller cluster loses its quorum while one member is defragmented. */
const MIN_VOTERS = 3;
/**
 * For this long after a compaction, an alarm that Quorate has not cleared counts as the same alarm, and not
 * as a new one.
 */
const SAME_ALARM_MS = 1_800_000;
/** A compaction that has freed too little is repeated after this time. */
const COMPACT_AGAIN_MS = 30_000;
const COPY_OVERHEAD = 1.1;
const LOG_SEGMENT_BYTES = 64 * MIB;
/** Longer than the timeout of etcdctl in defrag.sh. */
const TIMEOUT_MS = 660_000;
/**
 * The alarm is not cleared while a member is above this share of its quota, because etcd would raise it again
 * at once.
 */
const FULL_SHARE = 0.9;
/** Each commit leaves a few pages unused, also right after a defragmentation. */
const SLACK_BYTES = MIB / 4;
/** Bytes per second that a defragmentation is assumed to write. A slow cloud disk is no faster. */
const SLOW_DISK = 25 * MIB;
/** Earlier releases may corrupt a member that receives a snapshot during a defragmentation (versions/advisories.ts). */
const FIRST_SAFE_PATCHES: readonly Version[] = [[3, 4, 38], [3, 5, 23], [3, 6, 5]];

export const defragTasks = (policy: DefragPolicy): readonly Task<Bound>[] => [
  ...(policy.compact ? [compact, defragFull, disarm] : []),
  {
    name: "defrag",
    every: "1h",
    requestedMs: policy.requestedMs,
    due(facts) {
      const { space } = spaceDetails(facts.host);
      if (policy.requestedMs !== undefined) return defragObstacle(facts, space) ?? "an operator asked for it";
      // With fewer than 3 voters the service would stop, so only an operator decides when.
      const isDue = space !== undefined && voters(facts.seen).length >= MIN_VOTERS &&
        inTimeWindow(policy.window, facts.nowMs) &&
        isWorthDefragmenting(space, policy);
      return isDue
        ? defragObstacle(facts, space) ?? probeObstacle(facts, space) ?? unusedText(space)
        : undefined;
    },
    steps: defragSteps,
  },
];

const isWorthDefragmenting = (space: Space, policy: DefragPolicy): boolean =>
  space.size >= policy.minSizeMiB * MIB && unused(space) * 100 >= space.size * policy.unusedPercent;

const unused = ({ size, inUse }: Space): number => size - inUse;
const unusedText = (space: Space): string => `${mib(unused(space))} of ${mib(space.size)} are unused`;
/**
 * Whether a defragmentation would free enough: at least `SLACK_BYTES`, and 2 % of the file or of the quota,
 * whichever is smaller.
 */
const isReclaimable = (space: Space): boolean =>
  unused(space) >= Math.max(SLACK_BYTES, Math.min(space.quota, space.size) / 50);
const isFull = ({ size, quota }: Space): boolean => size >= quota * FULL_SHARE;

/** Why this member must not be defragmented. */
function defragObstacle(
  { member, node: { name }, host: { disk } }: Pick<Facts, "member" | "host"> & {
    readonly node: Pick<HostNode, "name">;
  },
  space: Space | undefined,
): Refusal | undefined {
  const version = parseVersion(member.version);
  if (version === undefined || space === undefined || disk === undefined) {
    return {
      rule: "S24",
      evidence:
        `${name} is not defragmented, because its etcd version, its database size or its free disk space is unknown`,
      unblock: advise({ see: "quorate status" }),
      reason: { kind: "stepUnknown", step: "defrag" },
      preconditions: [{ kind: "serviceWorks", node: name }],
    };
  }
  const [major, minor] = version;
  const fixed = FIRST_SAFE_PATCHES.find((patch) =>
    patch[0] === major && patch[1] === minor && below(version, patch)
  );
  if (fixed !== undefined) {
    return {
      rule: "S22",
      evidence: `${name} runs etcd ${member.version}, whose defragmentation can corrupt data`,
      unblock: advise({ upgrade: `to ${fixed.join(".")} or later` }, "or", { removeKey: "policy.defrag" }),
      reason: { kind: "unsupported", what: "defrag", version: member.version },
      preconditions: [{ kind: "installed", version: fixed.join(".") }],
    };
  }
  // etcd writes a second database file beside the first, and its log needs room for another segment
  // meanwhile.
  const needed = space.inUse * COPY_OVERHEAD + LOG_SEGMENT_BYTES;
  return disk.freeBytes >= needed ? undefined : {
    rule: "node",
    evidence: `defragmenting ${name} needs ${mib(needed)} on its data disk, but only ${
      mib(disk.freeBytes)
    } are free`,
    unblock: advise({ free: "some space", on: name }),
    reason: { kind: "diskFull", node: name },
    preconditions: [{ kind: "freeSpace", node: name, bytes: needed }],
  };
}

/** For how many seconds the kubelet lets a member fail its liveness probe, which reads the database. */
const probeSeconds = (host: NodeFacts | undefined): number | undefined =>
  podOf(host)?.manifest?.livenessSeconds;

/**
 * Refuses a routine defragmentation that would outlast the pod's liveness probe. A restart loses no data, so
 * an operator's request and the repair of NOSPACE still go ahead.
 */
function probeObstacle({ node: { name }, host }: Facts, { inUse }: Space): Refusal | undefined {
  const seconds = probeSeconds(host);
  return seconds === undefined || inUse / SLOW_DISK <= seconds ? undefined : {
    rule: "node",
    evidence:
      `${name} is not defragmented, because the kubelet restarts etcd after ${seconds} s without an answer, and ` +
      `rewriting ${mib(inUse)} may take longer`,
    unblock: advise(
      { raise: "livenessProbe.failureThreshold", in: "etcd's manifest", on: name },
      "or",
      { if: "the disk is fast", run: "quorate defrag" },
    ),
    reason: { kind: "unsupported", what: "defrag", node: name },
    preconditions: [{ kind: "hostSetting", node: name, setting: "livenessProbe.failureThreshold" }],
  };
}

/** Where an operator raises the quota. `options.env` has no effect on a static pod. */
function quotaSetting({ options: { etcd } }: Facts): { place: string; precondition: Precondition } {
  if (etcd.manifest !== undefined) {
    return {
      place: `--quota-backend-bytes in ${etcd.manifest}, on one node at a time`,
      precondition: { kind: "hostSetting", setting: "--quota-backend-bytes" },
    };
  }
  return {
    place: "ETCD_QUOTA_BACKEND_BYTES under options.env",
    precondition: { kind: "configured", key: "options.env.ETCD_QUOTA_BACKEND_BYTES" },
  };
}

/**
 * Why a compaction would discard the history without clearing the alarm: the file shrinks only in a
 * defragmentation. The disk space that the defragmentation needs is not known before the compaction.
 */
function compactionObstacle(facts: Facts): Refusal | undefined {
  const { seen, node } = facts;
  const count = voters(seen).length;
  if (count < MIN_VOTERS) {
    const quota = quotaSetting(facts);
    return {
      rule: "S6",
      evidence:
        "the history is not compacted, because a cluster of fewer than 3 voters is unavailable during the defragmentation that must follow",
      unblock: advise(
        { raise: quota.place },
        "or",
        { once: "clients can wait", fix: "the alarm as its own advice says" },
      ),
      reason: { kind: "restartStopsAll", node: node.name, settings: {}, voters: count },
      preconditions: [quota.precondition],
    };
  }
  return seen.members.flatMap((member) => {
    const { node: name = "" } = member;
    const host = seen.nodes[name];
    const { space } = spaceDetails(host);
    return (host && defragObstacle({ member, node: { name }, host }, space && { ...space, inUse: 0 })) ?? [];
  })[0];
}

const clientOf = (
  { options: { etcd }, seen }: Pick<Facts, "options" | "seen">,
  member: Member,
  host: HostNode,
): string =>
  slowerPings(seen.nodes[host.name]) +
  clientText(etcd, ownEndpoint(member, host, etcd, seen) ?? clientUrl(host, etcd));

/** gRPC lets etcdctl ping at most this often. */
const PING_SECONDS = 10n;

/** etcd closes the connection after three pings that come sooner than it allows, and a defragmentation sends nothing meanwhile. */
function slowerPings(facts: NodeFacts | undefined): string {
  const allowed = nanoseconds(facts?.running?.ETCD_GRPC_KEEPALIVE_MIN_TIME?.value ?? "") ?? 0n;
  const seconds = allowed / 1_000_000_000n + 1n;
  return seconds > PING_SECONDS ? `export ETCDCTL_KEEPALIVE_TIME=${seconds}s; ` : "";
}

/** A step on one node that does not interrupt its member. */
const onNode = (id: string, title: string, host: HostNode, command: Command): Step =>
  step(id, run(command), { title, on: node(host), effect: nothing, idempotent: true, timeoutMs: TIMEOUT_MS });

function defragSteps(facts: Pick<Facts, "options" | "member" | "node" | "seen">): readonly Step[] {
  const client = clientOf(facts, facts.member, facts.node);
  const seconds = probeSeconds(facts.seen.nodes[facts.node.name]);
  const defrag = sh`etcd_defrag_durably ${facts.options.etcd.dataDir} ${client}`;
  const command = seconds === undefined ? defrag : sh`${defrag} ${String(seconds)}`;
  return [
    step(`defrag:${facts.node.name}`, run(command), {
      title: `defragment ${facts.node.name}, which does not serve meanwhile`,
      on: node(facts.node),
      effect: pauses(facts.node),
      idempotent: true,
      timeoutMs: TIMEOUT_MS,
    }),
  ];
}

/** The sizes of all members; undefined unless all are healthy and known. */
function spaces({ seen }: Facts): readonly (Space & { readonly node: string })[] | undefined {
  const known = seen.members.flatMap(({ node = "", health }) => {
    const { space } = spaceDetails(seen.nodes[node]);
    return health === "healthy" && space !== undefined ? [{ ...space, node }] : [];
  });
  return known.length === seen.members.length ? known : undefined;
}

/**
 * The NOSPACE tasks have no interval. Only the facts decide whether they are due, so they resume after a
 * crash.
 */
const duringAlarm = { cures: "NOSPACE", every: "1ms" } as const;

const compact: Task<Bound> = {
  ...duringAlarm,
  name: "compact",
  once: true,
  due(facts) {
    const sizes = spaces(facts);
    if (sizes === undefined) return undefined;
    const blocked = compactionObstacle(facts);
    // After the quota was raised, only the alarm is left to clear.
    if (blocked !== undefined) return sizes.some(isFull) ? blocked : undefined;
    const lastMs = facts.completedMs("compact");
    const ageMs = Math.abs(facts.nowMs - lastMs);
    const isNewAlarm = lastMs <= facts.completedMs("disarm") || ageMs > SAME_ALARM_MS;
    // An operator may have deleted keys since the last compaction.
    const isStuck = ageMs > COMPACT_AGAIN_MS && sizes.some(isFull) && !sizes.some(isReclaimable);
    const isDue = (isNewAlarm && !facts.isPlanned("compact")) || isStuck;
    return isDue ? "the alarm NOSPACE is raised" : undefined;
  },
  steps(facts) {
    const revision = `${detailsOf(facts.seen.nodes[facts.node.name]).revision ?? 1}`;
    return voters(facts.seen).flatMap((member) =>
      facts.options.nodes.filter(({ name }) => name === member.node).map((host) =>
        onNode(
          `compact:${host.name}`,
          `discard the history before revision ${revision}, and wait until ${host.name} has done so`,
          host,
          sh`etcd_compact ${clientOf(facts, member, host)} ${revision}`,
        )
      )
    );
  },
};

const defragFull: Task<Bound> = {
  ...duringAlarm,
  name: "defrag-full",
  due(facts) {
    const { space } = spaceDetails(facts.host);
    if (facts.isPlanned("compact")) return defragObstacle(facts, space) ?? "the compaction frees space";
    return space !== undefined && isReclaimable(space)
      ? defragObstacle(facts, space) ?? unusedText(space)
      : undefined;
  },
  steps: defragSteps,
};

const disarm: Task<Bound> = {
  ...duringAlarm,
  name: "disarm",
  once: true,
  due(facts) {
    const sizes = spaces(facts);
    if (sizes === undefined) return undefined;
    const full = sizes.filter(isFull);
    if (full.length === 0 || facts.isPlanned("defrag-full")) return "all members are below their quota";
    const stuck = full.find((space) => !isReclaimable(space));
    if (stuck === undefined) return undefined;
    const awaitsCompaction = facts.isPlanned("compact") || compactionObstacle(facts) !== undefined;
    if (awaitsCompaction) return undefined;
    const quota = quotaSetting(facts);
    return {
      rule: "alarm",
      evidence: `live data fills the quota: after compaction, ${stuck.node} uses ${mib(stuck.inUse)} of ${
        mib(stuck.quota)
      }`,
      unblock: advise(
        { raise: quota.place },
        "or",
        { lower: "the amount of data that the clients store" },
        { note: "`quorate apply` then clears the alarm" },
      ),
      reason: { kind: "unsupported", what: "liveData" },
      preconditions: [quota.precondition],
    };
  },
  steps: (facts) => [
    onNode(
      "disarm",
      "clear the alarm NOSPACE",
      facts.node,
      sh`etcd_disarm ${clientOf(facts, facts.member, facts.node)}`,
    ),
  ],
};
