/**
 * An observation of a service: the facts of all its nodes, and the member list that follows from them.
 *
 * @module
 */
import type { WorkKind } from "./allowed_work.ts";
import type { BackupPolicy, BackupStatus } from "./backup_policy.ts";
import type { DefragPolicy } from "./defrag_thresholds.ts";
import type { DrillPolicy } from "./drill.ts";
import type { Maintenance } from "./maintenance.ts";
import type { BlockedPath, Path } from "./network.ts";
import type { HostNode, Latch, NodeFacts, Notice } from "./node.ts";
import type { PositionRecord, Rollback } from "./position.ts";
import type { Stall } from "./proof.ts";
import type { Quorum } from "./quorum.ts";
import type { Refusal } from "./refusal.ts";
import type { Risk } from "./risk.ts";
import type { SettingsRecord, WrittenSetting } from "./settings.ts";
import type { Counters, Stability } from "./stability.ts";
import type { ClientRecord } from "./clients.ts";
import type { Member } from "./member.ts";

export type { Member };

export interface Observation {
  readonly service: string;
  /** The manager's monotonic clock, in milliseconds. */
  readonly at: number;
  /** The member list. It is trusted only while `state` is `held` (S2). */
  readonly members: readonly Member[];
  readonly clusterId: string | undefined;
  readonly state: "held" | "lost" | "never-formed" | "unknown";
  /** A cluster was formed, and `state` is unknown because these nodes may hold a quorum that Quorate cannot see (S24). */
  readonly unseen?: readonly string[];
  readonly quorum: Quorum;
  /** Every node of the config, by name. */
  readonly nodes: Readonly<Record<string, NodeFacts>>;
  /** Contradictions between the nodes (S3), and facts that are missing. Each forbids every change. */
  readonly conflicts: readonly Refusal[];
  /** S27. Left out: no difference was found in the members' data. */
  readonly divergence?: Divergence;
  /** S32. Left out: none is known. `hasBackups`: the plugin can restore a backup. */
  readonly rollback?: Rollback & { readonly hasBackups: boolean };
  /** S32: the nodes that still have a later history than the one that an operator has accepted. Left out: none. */
  readonly givenUp?: readonly string[];
  /** S28. Left out: no blocked path was found, or the network was not checked. */
  readonly blocked?: readonly BlockedPath[];
  /** S28. Only before a planned stop: the paths between voters on which no test of large packets had a result. */
  readonly unprovenPaths?: readonly Path[];
  /** Left out: no node was ever in maintenance. */
  readonly maintenance?: Maintenance;
  /** S30. Left out: elections and exits were not counted. */
  readonly stability?: Stability;
  /** The nodes of healthy members that the diagnosis has measured as slow. Only `status` and `audit` set it, and no rule reads it. */
  readonly slow?: readonly string[];
  /** Warnings about the service as a whole. */
  readonly notices?: readonly Notice[];
  /** Only for a command with `--accept`: the objections that its operator has accepted. */
  readonly accepted?: readonly Risk[];
  /** Only for `status` and `plan`, and only with scheduled backups. */
  readonly backups?: BackupStatus;
  /** When the newest backup in any place was taken. Only read if all data seems lost, and some was set aside. */
  readonly newestBackupMs?: number;
}

/** Members whose data differs at the same point of the history. */
export interface Divergence {
  /** The point in the history, such as `index 32`. */
  readonly at: string;
  /** Member ids by what they report there, the largest group first. */
  readonly groups: readonly { readonly is: string; readonly members: readonly string[] }[];
  /** The members that disagree with a majority of the voters. Empty: no group is a majority. */
  readonly minority: readonly string[];
}

/** The state that the config asks for. It is fixed at the start of a run (S21). */
export interface Target {
  readonly service: string;
  /** Desired members, in config order. */
  readonly desired: readonly HostNode[];
  /** Nodes that may replace a dead member. */
  readonly spares?: readonly HostNode[];
  /** Every host under `nodes:`. */
  readonly nodes: readonly HostNode[];
  /** S17, by member id: why the deletion of its host from the config does not count as a replacement. */
  readonly notReplaced?: Readonly<Record<string, string>>;
  /** S33: the recorded hosts outside the config that `apply` may change, now or when they answer. */
  readonly outsideHosts?: readonly OutsideHost[];
  /** S33: set if the manager's record says that this cluster is a copy. */
  readonly recordedCopyName?: string;
  /** `version:` of the config: what all members should run. `3.6` means any 3.6.x. Left out: members keep their version. */
  readonly version?: string;
  readonly policy: Policy;
}

/** A host that the config no longer has. */
export interface OutsideHost {
  readonly name: string;
  /** Its name or address for SSH. */
  readonly host: string;
  readonly why: "formerMember" | "givenUp";
}

/** `policy:` of a service. Durations are in milliseconds. */
export interface Policy {
  readonly stabilizeMs: number;
  readonly deadAfterMs: number;
  readonly deadlineMs: number;
  readonly joinTimeoutMs: number;
  readonly backup: BackupPolicy | false;
  /** Left out: no defragmentation. */
  readonly defrag?: DefragPolicy;
  readonly drill?: DrillPolicy;
  /** Left out: no unattended reboots. */
  readonly reboot?: { readonly window: string };
  readonly paused: boolean;
  /** What may happen without an operator (S23). Left out: everything. */
  readonly allow?: readonly WorkKind[];
  /** Why Quorate may only observe this service, and take backups (S23). Left out: it may change it. */
  readonly readOnly?: string;
  /** S9: the limit on removals holds for this long, over all runs. Left out: for one run. */
  readonly removalWindowMs?: number;
  /** How long a member must be down before a spare replaces it, and how many are replaced in 24 hours. */
  readonly replaceAfterMs?: number;
  readonly replaceLimit?: number;
  /** S10: one edit of the config may replace all members. */
  readonly moveAll: boolean;
  /** S1: the key `existing` of the service. The cluster may have no latches, and is never bootstrapped. */
  readonly existing?: true;
  /** S33: the name of the copy that the config's targets and hooks are meant for. */
  readonly confirmedCopy?: string;
  /** S17: a member may be removed although the config lacks its host. */
  readonly removeUnfenced: boolean;
  /** S17: the config itself says `removeUnfenced: false`, so Quorate contacts no former host. */
  readonly onlyListedHosts?: true;
  /** S29: units that the removal of a member may stop for good; `true` allows all. Left out: none. */
  readonly stopDependents?: true | readonly string[];
  /** How long a member may run without serving before it is restarted. Left out: it is never restarted. */
  readonly restartAfterMs?: number;
  /** `policy.startCheck: false`: a planned stop has no restart preflight (S12). */
  readonly skipStartCheck?: true;
  /** After this many failed tries of one change, Quorate sends an alert, and tries less often. */
  readonly repairTries: number;
  /** How long a host must be unreachable before Quorate sends an alert. */
  readonly alertAfterMs: number;
  readonly upgrade?: {
    /** An upgrade stops before its last member (S23). Left out: the last member is upgraded, too. */
    readonly pause?: "before-last";
    /** Downgrades are allowed: `version:` may name an earlier version than the members run. */
    readonly downgrade?: boolean;
  };
}

/** What this manager remembers between runs: it may forbid or delay, never permit (S4). */
export interface Memory {
  /** The cluster that this manager once saw formed (S1). */
  readonly clusterId?: string;
  /** The clusters that a recovery has replaced (S19). */
  readonly former?: readonly string[];
  /** The members' data differed at the last comparison, so the next run compares it thoroughly again (S27). */
  readonly diverged?: true;
  /** The last position that the quorum was seen to have committed (S32). */
  readonly committed?: PositionRecord;
  /** When each task was last completed on each node, by the key of its tries. */
  readonly done?: Readonly<Record<string, number>>;
  /** The reboot that was sent for a change which is not complete: the key of its tries, and the boot id before it. */
  readonly reboot?: { readonly change: string; readonly boot: string; readonly atMs: number };
  /** The removals of the last run that made any, and the wall clock at its start (S9). */
  readonly removals?: Removals & { readonly sinceMs: number };
  /** By node: for how long its member has been seen down, the wall clock of the first and of the last such check, and the count of long gaps. */
  readonly down?: Readonly<
    Record<
      string,
      {
        readonly forMs: number;
        readonly sinceMs?: number;
        readonly seenMs: number;
        readonly pausesMs?: number;
      }
    >
  >;
  /** By node: since when its process has neither served nor made progress, while the other members held the quorum. */
  readonly stalled?: Readonly<Record<string, Stall>>;
  /** By node: the recent outages of its voter that no stop or start explains (S6). */
  readonly outages?: Readonly<Record<string, MemberOutage>>;
  /** The term and the restarts at the last check, and the recent elections and exits (S30). */
  readonly counters?: Counters;
  /** By node: what its member last ran with. */
  readonly settings?: Readonly<Record<string, SettingsRecord>>;
  /** By node and key: the settings that Quorate has corrected. */
  readonly written?: Readonly<Record<string, Readonly<Record<string, WrittenSetting>>>>;
  /** The clients of the service, and the addresses that they have (S31). */
  readonly clients?: ClientRecord;
  /** The wall clock of each recent replacement by a spare. */
  readonly replaced?: readonly number[];
  /** It holds back changes until `apply --retry` (S13). */
  readonly undeclared?: UndeclaredEffect;
  /** The failed tries by change, such as "repairCrashed:n2". */
  readonly attempts: Readonly<Record<string, Attempts>>;
}

/** Something has changed during a step that the step does not declare. */
export interface UndeclaredEffect {
  readonly clusterId: string;
  /** The key of the change's tries, and the id of the step. */
  readonly change: string;
  readonly step: string;
  readonly text: string;
}

export interface Attempts {
  readonly count: number;
  /** The wall clock of the last try. */
  readonly lastMs: number;
  /** The error of the last try, and the node that had it. Left out: the connection failed. */
  readonly error?: string;
  readonly node?: string;
  /** The change is a rebuild, and its tests have not allowed it. `error` says what they found. */
  readonly unproven?: true;
}

export interface MemberOutage {
  /** The outages that have followed each other closely. */
  readonly count: number;
  /** The wall clock of a recent check that found the voter down, or of the first that found it healthy again. */
  readonly atMs: number;
  readonly isDown?: true;
}

/** Removals that no replacement has made up for, and the number of voters before them (S9). */
export interface Removals {
  readonly done: number;
  readonly votersAtStart: number;
}

export const voters = (seen: Observation): readonly Member[] =>
  seen.members.filter((member) => member.role === "voter");
export const memberOn = (seen: Observation, node: string): Member | undefined =>
  seen.members.find((member) => member.node === node);
export const memberById = (seen: Observation, id: string): Member | undefined =>
  seen.members.find((member) => member.id === id);
/** It answers, and takes part in elections, whether or not it counts as healthy. */
export const takesPart = (member: Member): boolean =>
  member.health === "healthy" || member.diverged === true || member.writeFault !== undefined;
/** Registered and never started (S25). */
export const neverStarted = (member: Member): boolean => member.name === "";
/**
 * Whether the latch has the present ids and voters. It may name further nodes, because a voter matches no node if the
 * config has a wrong host for it.
 */
export function latchHolds(latch: Latch, member: Member, seen: Observation): boolean {
  const all = voters(seen);
  const named = all.flatMap((member) => member.node === undefined ? [] : [member.node]);
  return latch.outdated !== true && latch.memberId === member.id && latch.clusterId === seen.clusterId &&
    latch.voters.length <= all.length &&
    named.every((name) => latch.voters.includes(name));
}

const COPY_OF = "copy-of:";
/** The entry among a latch's former clusters which says that this cluster is only a copy of `original` (docs/design/copies.md). */
export const copyMark = (original: string): string => COPY_OF + original;
/** The ids that the copy marks in a list of former clusters name. */
const originalsIn = (former: readonly string[]): readonly string[] => [
  ...new Set(former.filter((id) => id.startsWith(COPY_OF)).map((id) => id.slice(COPY_OF.length))),
];
/** The ids in such a list that were really given up. Entries that begin with `copy-` are marks. */
export const replacedClusters = (former: readonly string[]): readonly string[] =>
  former.filter((id) => !id.startsWith("copy-") && !former.includes(copyMark(id)));
const latchedFormer = (nodes: Observation["nodes"]): readonly string[] =>
  Object.values(nodes).flatMap(({ latch }) => typeof latch === "string" ? [] : latch.former ?? []);
/** The clusters of which this one is a copy, according to the latches. */
export const originalClusters = (nodes: Observation["nodes"]): readonly string[] =>
  originalsIn(latchedFormer(nodes));

/**
 * The clusters that a recovery has replaced, according to the latches (S19), and the copy marks. A copy replaces its original only
 * on the hosts that its recovery has fenced. If any other host has the original, the two count as separate clusters.
 */
export function formerClusters(nodes: Observation["nodes"]): ReadonlySet<string> {
  const former = latchedFormer(nodes);
  const unfenced = originalsIn(former).filter((original) =>
    Object.values(nodes).some(({ decider, view, data }) =>
      decider === undefined &&
      [view?.identity, data.identity].some((owner) =>
        typeof owner === "object" && owner.clusterId === original
      )
    )
  );
  return new Set(former.filter((id) => !unfenced.includes(id)));
}
/** The name of a member in messages: its node, or else its name and id. */
export const memberText = (member: Member): string =>
  member.node ?? (member.name === "" ? `member ${member.id}` : `${member.name} (${member.id})`);
/** What a playbook gets to write the steps of a change. */
export const stepContext = ({ desired, policy }: Target, seen: Observation) =>
  ({ seen, desired, backup: policy.backup !== false, joinTimeoutMs: policy.joinTimeoutMs }) as const;

/** A cluster was formed, and no member was seen to serve. Only the state `lost` proves that none does. */
export const showsNoQuorum = ({ state, unseen }: Observation): boolean =>
  state === "lost" || unseen !== undefined;
