/**
 * A change: one difference between the members in the config and the actual cluster. Its case is the kind of
 * difference.
 *
 * @module
 */
import type { HostNode, LogEnd } from "../facts/node.ts";
import type { Member } from "../facts/observation.ts";
import type { Refusal } from "../problems/refusal.ts";
import type { RequestedWork } from "./request.ts";

/** The fields of a change, for each case. */
export interface Changes {
  /** Forms a cluster, or finishes an interrupted bootstrap. `token` is new, or comes from the intent file on the nodes. */
  readonly bootstrap: { readonly nodes: readonly HostNode[]; readonly token: string };
  /**
   * Starts stopped members on their own data while there is no quorum. `later`: the members that wait for the election
   * (S27).
   */
  readonly restart: { readonly nodes: readonly HostNode[]; readonly later?: readonly HostNode[] };
  readonly add: { readonly node: HostNode } & JoinerVersion;
  /** Removes a member. `why` is set if the config still lists the member's node, which then joins again afterwards. */
  readonly remove: {
    readonly member: Member;
    readonly node?: HostNode;
    readonly why?: string;
    /** The node was reinstalled, so a fence there does not keep the member's former disk from starting. */
    readonly diskMayReturn?: true;
    /** The config has one member, so the removals go on until one voter is left. */
    readonly towardsOne?: true;
  };
  /**
   * Replaces `member` with a member on `node`. A `dead` member is removed before the node joins, and a healthy member
   * afterwards.
   */
  readonly replace: JoinerVersion & {
    readonly node: HostNode;
    readonly member: Member;
    readonly oldNode?: HostNode;
    readonly dead: boolean;
  };
  /**
   * Takes a node out of service that still has data or an enabled unit of this cluster, but is not a current member.
   * `impostor`: the node runs a separate cluster in place of its member. Such a node is only fenced, and `repairWiped`
   * follows.
   */
  readonly retire: { readonly node: HostNode; readonly staleId?: string; readonly impostor?: true };
  /**
   * Starts a member that is down. `stalled`: its process runs but does not serve, so Quorate kills it before the
   * playbook's steps.
   */
  readonly repairCrashed: { readonly member: Member; readonly node: HostNode; readonly stalled?: true };
  readonly repairWiped: { readonly node: HostNode; readonly member: Member } & JoinerVersion;
  /**
   * Sets the data of a current member aside while the other members hold the quorum; `repairWiped` follows. Either the
   * data is damaged, which is tested first, or an operator has `requested` the rebuild. `why` is set if the operator
   * has decided it with another command.
   */
  readonly rebuild: {
    readonly member: Member;
    readonly node: HostNode;
    readonly requested?: true;
    readonly why?: string;
  };
  readonly repairConfig: {
    readonly member: Member;
    readonly node: HostNode;
    /** The settings that differ from the config, each with the value that it should have. */
    readonly settings: Readonly<Record<string, string>>;
    /** The peer URL that the member list should have. Only set if the list has a different URL. */
    readonly peerUrl?: string;
    /**
     * The change needs no restart: only the latch is missing, or the setting that differs matters only at a first
     * start.
     */
    readonly latchOnly: boolean;
    /**
     * The restart may stop the service: the member serves no clients, or the service was just recovered and still grows to
     * its full size (S19).
     */
    readonly mayStop?: true;
    /** The restart is part of a repair, or must happen before a repair (S30). */
    readonly repairs?: true;
    /** The settings are those of an edit that the policy holds back, whatever else the restart would do. */
    readonly isEdit?: true;
    /** Set if another change needs these settings, and the config does not name them. */
    readonly why?: string;
    /** That other change. */
    readonly neededBy?: Change;
  };
  /** A member runs an earlier version than `version:` of the config asks for. */
  readonly upgrade: VersionChange;
  /** A member runs a later version than `version:` of the config asks for, and `policy.upgrade` allows downgrades. */
  readonly downgrade: VersionChange;
  /** The node has more data set aside than `policy.backup.keep` allows (S14). */
  readonly prune: { readonly node: HostNode; readonly paths: readonly string[] };
  /** Recurring work that is not a difference in membership; see `src/playbook/dsl/task.ts`. */
  readonly task: Due & {
    readonly task: string;
    /** Set if an operator has requested this work. `task` is then not the name of a playbook's task. */
    readonly requested?: RequestedWork;
    /** True if the task's steps affect a running member. */
    readonly disturbs: boolean;
    /** The alarm that the task clears. */
    readonly cures?: string;
  };
  /** An operator replaces a cluster that has lost its quorum with a new one, from the disk of one node (S19). */
  readonly recover: Beginning & {
    /** The id of the member whose data is on that disk. */
    readonly memberId: string;
    /** The usable disks that the service has not loaded yet. */
    readonly toLoad?: readonly HostNode[];
    /** Where the log of `node` ends, once the service has loaded that disk. */
    readonly loadedEnd?: LogEnd;
    /** By node: the `details` of its survey. */
    readonly diskDetails?: Readonly<Record<string, object | undefined>>;
  };
  /** Like `recover`, but from a snapshot. It also works if there is no cluster to replace. */
  readonly restore: Beginning & {
    readonly snapshot: KeptSnapshot;
    /** The owner of the data on the node: a member id, or `pristine`. Omitted if the node has no data. */
    readonly memberId?: string;
  };
  readonly quorumLost: { readonly lost: readonly string[]; readonly refusal: Refusal };
}

/** For a change that starts a member without data. */
type JoinerVersion = {
  /** Why the member does not get the version that it had, although an upgrade is paused. */
  readonly versionNote?: string;
};

/** A task is due on this member. */
export interface Due {
  readonly member: Member;
  readonly node: HostNode;
  /** The measurement that makes the task due, as the plan shows it: "etcd uses 2300 MiB". */
  readonly why: string;
}

/** An upgrade or downgrade of one member, to the version in the config or to an intermediate version. */
export interface VersionChange {
  readonly member: Member;
  readonly node: HostNode;
  /** The version that the member runs now, as the service prints it. */
  readonly from: string;
  /** The version that the member will run. */
  readonly to: string;
  /** This is the last member on the old version. After its upgrade, the old version can no longer start. */
  readonly last?: true;
  /** A member cannot return to the former version. */
  readonly noWayBack?: true;
}

/** The start of a new cluster on `node`. `others`: all other reachable hosts. `former`: the clusters that it replaces. */
export interface Beginning {
  readonly node: HostNode;
  readonly others: readonly HostNode[];
  /** The ids of the earlier clusters. If the new cluster is a copy, the list also has `copy-of:ID`. */
  readonly former: readonly string[];
  /** 128 random bits in hex, which give the new cluster its own id. */
  readonly token: string;
  /** The node's latch already names the new cluster, so only the prepared data remains to be activated. */
  readonly decided: boolean;
  /**
   * Set if the data lacks, or may lack, acknowledged writes. Leases and sessions that would have expired in the
   * meantime must end before a client can connect.
   *
   * `ageMs` is a lower bound for the age of the data, or 0 if the age is unknown. Unless `isExact` is set, it comes
   * from a file's modification time, and may be far too low.
   */
  readonly behind?: { readonly ageMs: number; readonly isExact?: boolean } | undefined;
}

/** A snapshot on the management node. */
export interface KeptSnapshot {
  readonly path: string;
  /** Lower-case hex SHA-256 of the whole file. */
  readonly sha256: string;
  /** The age of the snapshot, in milliseconds. */
  readonly ageMs?: number;
  /** `ageMs` comes from the file's modification time, which is reset when the file is copied. */
  readonly isFileTime?: boolean;
  /** The manager's clock, in milliseconds since 1970. */
  readonly nowMs?: number;
  /** The highest revision in any snapshot, copy or disk of the service, in decimal. */
  readonly highest?: string;
  /** The `details` that the plugin has read from the file. */
  readonly details?: object | undefined;
}

export type Case = keyof Changes;

/**
 * What the engine needs to know about a case. There are no defaults, so the author of a new case must decide each
 * trait.
 */
interface CaseTraits {
  /** Every playbook must implement this case. */
  readonly required: boolean;
  /** The change affects running members, so the cluster must stay healthy for a while afterwards (S7). */
  readonly disturbs: boolean;
  /** The change replaces or discards the node's data, so the members' data is compared first (S27). */
  readonly renewsData: boolean;
  /** Earlier failures of this change are forgotten once the node has a healthy voter. */
  readonly provenByHealth: boolean;
}

/** The names of the members that a restart has found stopped, including those that wait for the election. */
export const stoppedIn = ({ nodes, later = [] }: Changes["restart"]): readonly string[] =>
  [...nodes, ...later].map(({ name }) => name);

const TRAITS = {
  bootstrap: { required: true, disturbs: true, renewsData: false, provenByHealth: true },
  restart: { required: true, disturbs: true, renewsData: false, provenByHealth: true },
  add: { required: true, disturbs: true, renewsData: true, provenByHealth: true },
  remove: { required: true, disturbs: true, renewsData: true, provenByHealth: true },
  replace: { required: true, disturbs: true, renewsData: true, provenByHealth: true },
  retire: { required: true, disturbs: false, renewsData: false, provenByHealth: true },
  repairCrashed: { required: true, disturbs: true, renewsData: false, provenByHealth: true },
  repairWiped: { required: true, disturbs: true, renewsData: true, provenByHealth: true },
  rebuild: { required: false, disturbs: true, renewsData: true, provenByHealth: true },
  repairConfig: { required: true, disturbs: true, renewsData: false, provenByHealth: false },
  upgrade: { required: false, disturbs: true, renewsData: false, provenByHealth: false },
  downgrade: { required: false, disturbs: true, renewsData: false, provenByHealth: false },
  prune: { required: true, disturbs: false, renewsData: false, provenByHealth: false },
  task: { required: false, disturbs: true, renewsData: false, provenByHealth: false },
  recover: { required: true, disturbs: true, renewsData: false, provenByHealth: true },
  restore: { required: true, disturbs: true, renewsData: false, provenByHealth: true },
  quorumLost: { required: true, disturbs: true, renewsData: false, provenByHealth: true },
} as const satisfies Readonly<Record<Case, CaseTraits>>;

export const isCase = (name: string): name is Case => Object.hasOwn(TRAITS, name);
export const caseNames: readonly Case[] = Object.keys(TRAITS).filter(isCase);
export const caseTraits = (kind: Case): CaseTraits => TRAITS[kind];

/** The cases that a playbook may leave out. */
export type LaterCase = { [K in Case]: typeof TRAITS[K]["required"] extends true ? never : K }[Case];
export const neededCases: readonly Case[] = caseNames.filter((name) => TRAITS[name].required);

/** Whether this change affects running members. */
export const disturbs = (change: Change): boolean =>
  change.case === "task"
    ? change.disturbs
    : TRAITS[change.case].disturbs && !(change.case === "repairConfig" && change.latchOnly);

/** One change: its case, and the fields of that case. */
export type Change = { readonly [K in Case]: { readonly case: K } & Changes[K] }[Case];

/** No operator has asked for this rebuild, so the damage has to be proven. */
export const isUnattendedRebuild = (change: Change): boolean =>
  change.case === "rebuild" && !change.requested;

/** The node for which this change runs the config's `provision` command, if it does. */
export const provisionedBy = (change: Change): string | undefined =>
  change.case === "task" && change.requested?.do === "provision" ? change.node.name : undefined;

/** What `apply` does next. */
export type Verdict =
  /** Nothing is due now. `deferred`: the planned work that waits for its time. */
  | { readonly kind: "steady"; readonly deferred?: readonly Refusal[] }
  | { readonly kind: "change"; readonly change: Change }
  /** Check again. `refusals` are reported if the wait times out. */
  | { readonly kind: "wait"; readonly why: string; readonly refusals: readonly Refusal[] }
  | { readonly kind: "refused"; readonly refusals: readonly Refusal[] }
  | { readonly kind: "quorumLost"; readonly lost: readonly string[]; readonly refusal: Refusal };

/** Which node or member a change is about, for one line of text and for counting tries. */
export function subjectOf(change: Change): string {
  switch (change.case) {
    case "bootstrap":
    case "restart":
      return change.nodes.map((n) => n.name).join(",");
    case "replace":
      return `${change.oldNode?.name ?? change.member.id}→${change.node.name}`;
    case "remove":
      return change.node?.name ?? change.member.id;
    case "quorumLost":
      return change.lost.join(",");
    case "upgrade":
    case "downgrade":
      return `${change.node.name} to ${change.to}`;
    case "task":
      return `${change.task} on ${change.node.name}`;
    default:
      return change.node.name;
  }
}

/** How events name a change: its case, such as "add", and its subject, such as "n4". */
export interface NamedChange {
  readonly case: string;
  readonly subject: string;
  /** Set for a `repairConfig` change that only writes the latch. */
  readonly latchOnly?: true;
}

export const namedChange = (change: Change): NamedChange => ({
  case: change.case,
  subject: subjectOf(change),
  ...change.case === "repairConfig" && change.latchOnly && { latchOnly: true },
});

/** Copies only the fields that name a change from a larger object, such as an event. */
export const nameIn = ({ case: kind, subject, latchOnly }: NamedChange): NamedChange => ({
  case: kind,
  subject,
  ...latchOnly && { latchOnly },
});

/** A change in words: "add n4", "rejoin n2 after data loss". */
export function changeTitle({ case: kind, subject, latchOnly }: NamedChange): string {
  switch (kind) {
    case "repairCrashed":
      return `restart unhealthy member ${subject}`;
    case "repairWiped":
      return `rejoin ${subject} after data loss`;
    case "repairConfig":
      return latchOnly ? `record the identity of ${subject}` : `reconfigure ${subject}`;
    case "task":
      return subject;
    case "certificates":
      return `issue certificates for ${subject}`;
    default:
      return `${kind} ${subject}`;
  }
}

/** Why nothing is changed, or not yet. */
export function refusalsOf(verdict: Verdict): readonly Refusal[] {
  if (verdict.kind === "quorumLost") return [verdict.refusal];
  return verdict.kind === "refused" || verdict.kind === "wait" ? verdict.refusals : [];
}
