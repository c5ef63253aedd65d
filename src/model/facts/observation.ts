/**
 * An observation of a service: the facts of all its nodes, and the member list that follows from them.
 *
 * @module
 */
import type { WorkKind } from "../policy/allowed_work.ts";
import type { ApprovedPlan } from "../policy/approval_record.ts";
import type { BackupPolicy, BackupStatus } from "../policy/backup_policy.ts";
import type { CutOffConfig } from "../policy/cut_off_config.ts";
import type { DefragPolicy } from "../policy/defrag_thresholds.ts";
import type { DrillPolicy } from "../policy/drill.ts";
import type { Maintenance } from "../policy/maintenance.ts";
import type { StatedPause } from "../policy/pause.ts";
import type { BlockedPath, Path } from "../network/network.ts";
import type { HostNode, Latch, NodeFacts, Notice } from "./node.ts";
import type { Replacement, UnlistedCluster } from "../history/old_cluster.ts";
import type { StoredBackups } from "../history/stored_backups.ts";
import type { Position, PositionRecord, Rollback } from "../history/position.ts";
import type { Stall } from "./proof.ts";
import type { Quorum } from "../quorum/quorum.ts";
import type { Refusal } from "../problems/refusal.ts";
import type { Risk } from "../problems/risk.ts";
import type { ConfiguredSettings, SettingsRecord, WrittenSetting } from "../settings/settings.ts";
import type { Counters, Stability } from "./stability.ts";
import type { ClientRecord } from "../network/clients.ts";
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
  /** The nodes that have another cluster's data, while the other nodes hold a quorum. Omitted if there are none. */
  readonly foreignData?: readonly ForeignData[];
  /**
   * Set on a mere check of the nodes. The absence of `divergence`, `rollback`, `givenUp`, `stability` and `configured` then
   * proves nothing, so no change is chosen from it (S24).
   */
  readonly unchecked?: true;
  /** Set if the members' data differs (S27). */
  readonly divergence?: Divergence;
  /** The ids of the voters that the last comparison of the data could not include (S27). */
  readonly uncompared?: readonly string[];
  /** Set if the cluster is known to have lost committed writes (S32). `hasBackups`: the plugin can restore a backup. */
  readonly rollback?: Rollback & { readonly hasBackups: boolean };
  /**
   * S32: the nodes whose data still has the later history that an operator discarded by accepting a rollback. Omitted
   * if there are none.
   */
  readonly givenUp?: readonly string[];
  /** The blocked network paths between the nodes (S28). Omitted if none was found, or if the network was not checked. */
  readonly blocked?: readonly BlockedPath[];
  /** The paths between voters on which the test of large packets had no result (S28). Only set before a planned stop. */
  readonly unprovenPaths?: readonly Path[];
  /** The maintenance state of each node. Omitted if no node was ever in maintenance. */
  readonly maintenance?: Maintenance;
  /** The recent elections and process exits (S30). Omitted if they were not counted. */
  readonly stability?: Stability;
  /** The nodes of healthy members that the diagnosis has measured as slow. Only `status` and `audit` set it, and no rule reads it. */
  readonly slow?: readonly string[];
  /** Which keys of the config an operator has ordered. Omitted if the plugin has no `configured`, or no record was read. */
  readonly configured?: ConfiguredSettings;
  /** The policy holds back edits of the settings, so a node joins or starts with those that are in force. */
  readonly settingsWait?: true;
  /** Warnings about the service as a whole. */
  readonly notices?: readonly Notice[];
  /** Only for a command with `--accept`: the objections that its operator has accepted. */
  readonly accepted?: readonly Risk[];
  /** Only for a run with `--plan`: the plan with that id, if it matches this state, and is not recorded yet. */
  readonly matchedPlan?: ApprovedPlan;
  /** Only for `status` and `plan`, and only with scheduled backups. */
  readonly backups?: BackupStatus;
  /** The snapshots and backup copies. Only reports and recoveries list them, and only if the cluster does not serve. */
  readonly storedBackups?: StoredBackups;
}

/** The data of another cluster on one node, beside a cluster that holds its quorum without that node. */
export interface ForeignData {
  readonly node: string;
  /** What the node has reported. */
  readonly facts: NodeFacts;
  /** Undefined if the data names no cluster, like that of a standalone ZooKeeper server. */
  readonly clusterId: string | undefined;
  /** Whether the other cluster answers clients now. */
  readonly serves: boolean;
  /** Whether the data is proven never to have been in a quorum. */
  readonly neverJoined: boolean;
  /** The names of the other members in its list. Undefined if the list is unknown. */
  readonly otherMembers: readonly string[] | undefined;
  /** What the data has committed, and what this cluster has. Each is empty if it is unknown. */
  readonly position: Position;
  readonly clusterPosition: Position;
  /** Why the data must stay (S15). */
  readonly objection: Refusal | undefined;
  /** The observation in which the node counts as one that has lost its data. */
  readonly without: Observation;
}

export type SettingsState = Pick<Observation, "configured" | "settingsWait">;

/** Members whose data differs at the same point of the history. */
export interface Divergence {
  /** The point in the history, such as `index 32`. */
  readonly at: string;
  /** The member ids, grouped by the fingerprint that the members report at that point. The largest group is first. */
  readonly groups: readonly { readonly is: string; readonly members: readonly string[] }[];
  /** The members that disagree with a majority of the voters. Empty if no group is a majority. */
  readonly minority: readonly string[];
}

/** The state that the config asks for. It is fixed at the start of a run (S21). */
export interface Target {
  readonly service: string;
  /** Desired members, in config order. */
  readonly desired: readonly HostNode[];
  /**
   * Set if `desired` has the members in force, because an edit of the config's list waits. `hold` is unknown for a
   * playbook's veto.
   */
  readonly waitingEdit?: { readonly desired: readonly HostNode[]; readonly hold: Refusal | undefined };
  /** Nodes that may replace a dead member. */
  readonly spares?: readonly HostNode[];
  /** `desired` already has the spares in place of the members that they replace. */
  readonly hasSparesPlaced?: true;
  /** Every host under `nodes:`. */
  readonly nodes: readonly HostNode[];
  /** By member id: why deleting the member's host from the config does not count as replacing the member (S17). */
  readonly notReplaced?: Readonly<Record<string, string>>;
  /**
   * The ids of members whose hosts were deleted from the config, if the run began without a quorum. It then cannot
   * decide whether they are replaced (S17).
   */
  readonly undecidedMembers?: readonly string[];
  /** The recorded hosts outside the config that `apply` may change, now or as soon as they are reachable (S33). */
  readonly outsideHosts?: readonly OutsideHost[];
  /** The name of the copy, if the manager's record says that this cluster is a copy of another cluster (S33). */
  readonly recordedCopyName?: string;
  /** Set if the nodes show no cluster, while another config's cluster serves under this service name (S1). */
  readonly servesElsewhere?: { readonly clusterId: string; readonly hosts: readonly string[] };
  /** The cluster that this manager has recorded, if the config has none of its hosts, and the nodes do not serve it. */
  readonly unlistedCluster?: UnlistedCluster;
  /** The ids of the members whose hosts this manager has recorded from an applied config. */
  readonly recordedMembers?: readonly string[];
  /**
   * `version:` of the config: what all members should run. `3.6` means any 3.6.x. If omitted, members keep their
   * version.
   */
  readonly version?: string;
  readonly policy: Policy;
  /** Identifies the effective config and playbook in the id of a plan. Omitted if no file has this config. */
  readonly configDigest?: string;
}

/** The target with the members that the config lists, whether or not that edit waits. */
export function asProposed(target: Target): Target {
  const { waitingEdit, hasSparesPlaced: _, ...rest } = target;
  return waitingEdit === undefined ? target : { ...rest, desired: waitingEdit.desired };
}

/** A host that the config no longer has. */
export interface OutsideHost {
  readonly name: string;
  /** The name or address for SSH. */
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
  /** `policy.defrag`. If omitted, no member is defragmented automatically. */
  readonly defrag?: DefragPolicy;
  readonly drill?: DrillPolicy;
  /** `policy.reboot`. If omitted, no host is rebooted automatically. */
  readonly reboot?: { readonly window: string };
  /** `policy.paused` of the config. In the input of a decision, it is also set by `pause`. */
  readonly paused: boolean;
  /** The pause of `maintain --pause`. Only `withStatedPause` sets it. */
  readonly pause?: StatedPause;
  /** The kinds of work that may happen without an operator (S23). If omitted, all kinds may. */
  readonly allow?: readonly WorkKind[];
  /** The kinds of work that an operator has approved for this run with `--allow`. */
  readonly approved?: readonly WorkKind[];
  /** Like `approved`, but also with the kinds that a command such as `failback` implies. They need not wait for `window`. */
  readonly requestedKinds?: readonly WorkKind[];
  /** When planned work may begin (S23). If omitted, it may begin at any time. */
  readonly window?: string;
  /** The id in `--plan`. The run then makes the planned changes of that plan, and no others (S23). */
  readonly planId?: string;
  /** The user and host that have given `--plan`, for the record of the plan. */
  readonly approver?: string;
  /** `allow` as the config has it. Only set if an operator has added kinds to `allow` for this run. */
  readonly configuredAllow?: readonly WorkKind[];
  /** Set while the changes for a plan's id are listed. No rule of the policy holds them back. */
  readonly previewsPlan?: true;
  /** Why Quorate may only check this service and take backups (S23). Omitted if Quorate may change the service. */
  readonly readOnly?: string;
  /** The period over which the limit on removals applies, across runs (S9). If omitted, the limit applies to each run. */
  readonly removalWindowMs?: number;
  /** How long a member must be down before a spare replaces it, and how many are replaced in 24 hours. */
  readonly replaceAfterMs?: number;
  readonly replaceLimit?: number;
  /** S10: the shortest list of members to which a run may shrink the cluster. If omitted, that is three. */
  readonly minMembers?: number;
  /** Set while the config looks cut off, and no operator has confirmed it. */
  readonly cutOff?: CutOffConfig;
  /** S10: one edit of the config may replace all members. */
  readonly moveAll: boolean;
  /** S1: the key `existing` of the service. The cluster may have no latches, and is never bootstrapped. */
  readonly existing?: true;
  /** The name of the cluster copy for which the config's backup targets and hooks are confirmed (S33). */
  readonly confirmedCopy?: string;
  /** S17: a member may be removed although the config lacks its host. */
  readonly removeUnfenced: boolean;
  /** S17: the config itself says `removeUnfenced: false`, so Quorate contacts no former host. */
  readonly onlyListedHosts?: true;
  /** S29: units that the removal of a member may stop for good; `true` allows all. If omitted, it may stop none. */
  readonly stopDependents?: true | readonly string[];
  /** How long a member may run without serving before it is restarted. If omitted, it is never restarted. */
  readonly restartAfterMs?: number;
  /** `policy.startCheck: false`: a planned stop has no restart preflight (S12). */
  readonly skipStartCheck?: true;
  /** After this many failed tries of one change, Quorate sends an alert, and tries less often. */
  readonly repairTries: number;
  /** How long a host must be unreachable before Quorate sends an alert. */
  readonly alertAfterMs: number;
  readonly upgrade?: {
    /** Where an upgrade stops (S23). If omitted, all members are upgraded. */
    readonly pause?: "after-first" | "before-last";
    /** Downgrades are allowed: `version:` may name an earlier version than the members run. */
    readonly downgrade?: boolean;
  };
}

/** What this manager remembers between runs. The memory can forbid or delay a change, but never permit one (S4). */
export interface Memory {
  /** The id of the cluster that this manager has seen running. It forbids another bootstrap (S1). */
  readonly clusterId?: string;
  /** The clusters that a recovery has replaced (S19). */
  readonly former?: readonly string[];
  /** The last replacement of a cluster that this manager has begun. */
  readonly replacement?: Replacement;
  /** The members' data differed at the last comparison, so the next run compares it thoroughly again (S27). */
  readonly diverged?: true;
  /** The last position that the quorum was seen to have committed (S32). */
  readonly committed?: PositionRecord;
  /** When each task was last completed on each node. The keys are those of `tryKey`. */
  readonly done?: Readonly<Record<string, number>>;
  /**
   * Set if an unfinished change has sent a reboot: the change's key (`tryKey`), and the host's boot id before the
   * reboot.
   */
  readonly reboot?: { readonly change: string; readonly boot: string; readonly atMs: number };
  /** The last change that began with a snapshot, and the time of the newest snapshot before its first try (S18). */
  readonly snapshotsOf?: { readonly change: string; readonly afterMs: number };
  /** The removals of the last run that removed a member, and the wall-clock time at which that run started (S9). */
  readonly removals?: Removals & { readonly sinceMs: number };
  /**
   * Set if a change has begun to remove a voter, and has not confirmed that. Once `member` is no longer in the member
   * list, the other fields replace `removals`.
   */
  readonly unconfirmedRemoval?: Removals & { readonly sinceMs: number; readonly member: string };
  /**
   * By node: how long its member has been seen down, the wall-clock times of the first and the last check that saw it
   * down, and the number of long gaps between checks.
   */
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
  /** By node: the settings with which its member last ran. */
  readonly settings?: Readonly<Record<string, SettingsRecord>>;
  /** The keys of the config, and whether each was edited or has been in effect. */
  readonly configured?: ConfiguredSettings;
  /** By node and key: the settings that Quorate has corrected. */
  readonly written?: Readonly<Record<string, Readonly<Record<string, WrittenSetting>>>>;
  /** The clients of the service, and the addresses that they have (S31). */
  readonly clients?: ClientRecord;
  /** The number of voters when it last equalled the number of desired members. */
  readonly usualVoters?: number;
  /** The digest of this manager's config, and the serial number of the newest plan when it first had that config. */
  readonly configSince?: { readonly digest: string; readonly serial: number };
  /** The voters, by node or else by id, that were seen healthy while the config no longer listed them. */
  readonly leaving?: readonly string[];
  /** The nodes whose repairs take them out of the member list, the number of voters before that, and the serial number of the last finished plan. */
  readonly rejoining?: {
    readonly nodes: readonly string[];
    readonly voters: number;
    readonly afterPlan: number;
  };
  /** By node: the version that its member last ran. Only recorded while `policy.upgrade.pause` is set. */
  readonly versions?: Readonly<Record<string, string>>;
  /** The wall-clock time of each recent replacement by a spare. */
  readonly replaced?: readonly number[];
  /** Set if a step had an effect that it did not declare. That blocks further changes until `apply --retry` (S13). */
  readonly undeclared?: UndeclaredEffect;
  /** The failed tries by change, such as "repairCrashed:n2". */
  readonly attempts: Readonly<Record<string, Attempts>>;
}

/** The record of a step that changed the cluster in a way that the step did not declare. */
export interface UndeclaredEffect {
  readonly clusterId: string;
  /** The key of the change (`tryKey`), and the id of the step. */
  readonly change: string;
  readonly step: string;
  readonly text: string;
}

export interface Attempts {
  readonly count: number;
  /** The wall-clock time of the last try. */
  readonly lastMs: number;
  /** The error of the last try, and the node that had it. Omitted if the connection failed. */
  readonly error?: string;
  readonly node?: string;
  /** The change is a rebuild, and the tests have not confirmed that the data is damaged. `error` says what they found. */
  readonly unproven?: true;
}

export interface MemberOutage {
  /** The number of outages in close succession. */
  readonly count: number;
  /** The wall-clock time of a recent check that found the voter down, or of the first check that found it healthy again. */
  readonly atMs: number;
  readonly isDown?: true;
}

/** The number of removed voters that have not been replaced, and the number of voters before those removals (S9). */
export interface Removals {
  readonly done: number;
  readonly votersAtStart: number;
}

/** Whether any node has a latch. */
export const isAdopted = ({ nodes }: Observation): boolean =>
  Object.values(nodes).some(({ latch }) => typeof latch === "object");

export const voters = (seen: Observation): readonly Member[] =>
  seen.members.filter((member) => member.role === "voter");
export const memberOn = (seen: Observation, node: string): Member | undefined =>
  seen.members.find((member) => member.node === node);
export const memberById = (seen: Observation, id: string): Member | undefined =>
  seen.members.find((member) => member.id === id);
/** Whether the member answers and takes part in elections, even if it does not count as healthy. */
export const takesPart = (member: Member): boolean =>
  member.health === "healthy" || member.diverged === true || member.writeFault !== undefined;
/** Whether the member was added to the member list, but has never started (S25). */
export const neverStarted = (member: Member): boolean => member.name === "";
/**
 * Whether the latch records the current ids and voters. The latch may name additional nodes, because a voter matches no
 * node if the config has a wrong host for it.
 */
export function latchHolds(latch: Latch, member: Member, seen: Observation): boolean {
  const all = voters(seen);
  const named = all.flatMap((member) => member.node === undefined ? [] : [member.node]);
  return latch.outdated !== true && latch.memberId === member.id && latch.clusterId === seen.clusterId &&
    latch.voters.length <= all.length &&
    named.every((name) => latch.voters.includes(name));
}

const COPY_OF = "copy-of:";
/**
 * The marker in a latch's list of former clusters which says that this cluster is a copy of `original`
 * (docs/design/copies.md).
 */
export const copyMark = (original: string): string => COPY_OF + original;
/** The ids of the original clusters that the copy markers in a latch's list of former clusters name. */
const originalsIn = (former: readonly string[]): readonly string[] => [
  ...new Set(former.filter((id) => id.startsWith(COPY_OF)).map((id) => id.slice(COPY_OF.length))),
];
/**
 * The ids in a latch's list of former clusters that were really replaced. It omits the `copy-` markers, and the
 * originals that they name.
 */
export const replacedClusters = (former: readonly string[]): readonly string[] =>
  former.filter((id) => !id.startsWith("copy-") && !former.includes(copyMark(id)));
const latchedFormer = (nodes: Observation["nodes"]): readonly string[] =>
  Object.values(nodes).flatMap(({ latch }) => typeof latch === "string" ? [] : latch.former ?? []);
/** The clusters of which this one is a copy, according to the latches. */
export const originalClusters = (nodes: Observation["nodes"]): readonly string[] =>
  originalsIn(latchedFormer(nodes));

/**
 * The clusters that a recovery has replaced, according to the latches (S19), and the copy markers. A copy replaces its
 * original only on the hosts that its recovery has fenced. If any other host has the original, the two count as
 * separate clusters.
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
  member.node ??
    (member.name === ""
      ? `member ${member.id}`
      : `${member.name.replaceAll(/\p{Cc}+/gu, " ")} (${member.id})`);
/** The context that a playbook receives when it plans the steps of a change. */
export const stepContext = ({ desired, policy }: Target, seen: Observation) =>
  ({ seen, desired, backup: policy.backup !== false, joinTimeoutMs: policy.joinTimeoutMs }) as const;

/** Whether the cluster exists, but no member was seen to serve. Only the state `lost` proves that no member serves. */
export const showsNoQuorum = ({ state, unseen }: Observation): boolean =>
  state === "lost" || unseen !== undefined;
