/**
 * The difference between what is desired and what is recorded, as one change of a named case.
 *
 * @module
 */
import type { HostNode, LogEnd } from "./node.ts";
import type { Member } from "./observation.ts";
import type { Refusal } from "./refusal.ts";
import type { RequestedWork } from "./request.ts";

/** What each case is about. */
export interface Changes {
  /** Forms a cluster, or finishes a bootstrap. `token` is new, or that of the intent on the nodes. */
  readonly bootstrap: { readonly nodes: readonly HostNode[]; readonly token: string };
  /**
   * Starts stopped members on their own data while there is no quorum. `later`: the members that wait for the election
   * (S27).
   */
  readonly restart: { readonly nodes: readonly HostNode[]; readonly later?: readonly HostNode[] };
  readonly add: { readonly node: HostNode };
  /** `why`: the config still asks for its node, which joins again afterwards. */
  readonly remove: {
    readonly member: Member;
    readonly node?: HostNode;
    readonly why?: string;
    /** The node was reinstalled, so a fence there does not keep the member's former disk from starting. */
    readonly diskMayReturn?: true;
  };
  /** A `dead` member leaves before the node joins, and a healthy one afterwards. */
  readonly replace: {
    readonly member: Member;
    readonly oldNode?: HostNode;
    readonly node: HostNode;
    readonly dead: boolean;
  };
  /**
   * The node holds data or an enabled unit of this cluster, and its id (where known) is no current member. `impostor`: the node
   * runs a cluster of its own in place of its member. It is only fenced; `repairWiped` follows.
   */
  readonly retire: { readonly node: HostNode; readonly staleId?: string; readonly impostor?: true };
  /** `stalled`: its process runs and does not serve. Quorate kills that process before the steps of the playbook. */
  readonly repairCrashed: { readonly member: Member; readonly node: HostNode; readonly stalled?: true };
  readonly repairWiped: { readonly member: Member; readonly node: HostNode };
  /**
   * The data of a current member is set aside while the other members hold the quorum, because it is damaged or because an
   * operator has `requested` it. Without that request, the damage is tested first. `repairWiped` follows. With `why`, the
   * operator has decided that with another command.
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
    /** What differs: key → the value that it should have. */
    readonly settings: Readonly<Record<string, string>>;
    /** The peer URL that the record should name, where it names another. */
    readonly peerUrl?: string;
    /** The latch is missing, or a setting that only matters at a first start differs: nothing restarts. */
    readonly latchOnly: boolean;
    /**
     * The restart may stop the service: the member serves no clients, or the service was just recovered and still grows to
     * its full size (S19).
     */
    readonly mayStop?: true;
    /** The restart is a part of a repair, or a repair needs it first (S30). */
    readonly repairs?: true;
  };
  /** A member runs an earlier version than `version:` of the config asks for. */
  readonly upgrade: VersionChange;
  /** A member runs a later version than that, and `policy.upgrade` allows downgrades. */
  readonly downgrade: VersionChange;
  /** The node has more data set aside than `policy.backup.keep` allows (S14). */
  readonly prune: { readonly node: HostNode; readonly paths: readonly string[] };
  /** Recurring work that is not a difference in membership; see `src/playbook/dsl/task.ts`. */
  readonly task: Due & {
    readonly task: string;
    /** Set for an operator's request. Then no task has this name. */
    readonly requested?: RequestedWork;
    /** Its steps affect a running member. */
    readonly disturbs: boolean;
    /** The alarm that it ends. */
    readonly cures?: string;
  };
  /** An operator replaces a cluster that has lost its quorum with a new one, from the disk of one node (S19). */
  readonly recover: Beginning & {
    /** Whose data it is. */
    readonly memberId: string;
    /** The usable disks that the service has not loaded yet. */
    readonly toLoad?: readonly HostNode[];
    /** Where the log of `node` ends, once the service has loaded that disk. */
    readonly loadedEnd?: LogEnd;
  };
  /** Like `recover`, but from a snapshot. There need not be a cluster to replace. */
  readonly restore: Beginning & {
    readonly snapshot: KeptSnapshot;
    /** The owner of the data on the node: a member id, or `pristine`. Left out: the node has no data. */
    readonly memberId?: string;
  };
  readonly quorumLost: { readonly lost: readonly string[]; readonly refusal: Refusal };
}

/** A task is due on this member. */
export interface Due {
  readonly member: Member;
  readonly node: HostNode;
  /** The measured reason, for the plan: "etcd uses 2300 MiB". */
  readonly why: string;
}

/** A member gets another version: that of the config, or one on the way there. */
export interface VersionChange {
  readonly member: Member;
  readonly node: HostNode;
  /** The version that it runs, as the service writes it. */
  readonly from: string;
  /** The version that it runs next. */
  readonly to: string;
  /** It is the last member with the former version, which cannot start after this upgrade. */
  readonly last?: true;
  /** A member cannot return to the former version. */
  readonly noWayBack?: true;
}

/** The start of a new cluster on `node`. `others`: all other reachable hosts. `former`: the clusters that it replaces. */
export interface Beginning {
  readonly node: HostNode;
  readonly others: readonly HostNode[];
  readonly former: readonly string[];
  /** 128 random bits in hex, which give the new cluster its own id. */
  readonly token: string;
  /** The node's latch already names the new cluster, so only the prepared data remains to be activated. */
  readonly decided: boolean;
  /**
   * The data lacks acknowledged writes, or may lack some. It was current at least `ageMs` milliseconds ago; 0 if nothing shows
   * when. Unless `isExact`, that age comes from the time of a file, and may be far too low.
   * Leases and sessions that would have expired since must end before a client can connect.
   */
  readonly behind?: { readonly ageMs: number; readonly isExact?: boolean } | undefined;
}

/** A snapshot on the management node. */
export interface KeptSnapshot {
  readonly path: string;
  /** Lower-case hex SHA-256 of the whole file. */
  readonly sha256: string;
  /** How long ago it was taken, in milliseconds. */
  readonly ageMs?: number;
  /** `ageMs` comes from the time of the file, which a copy renews. */
  readonly isFileTime?: boolean;
  /** The manager's clock, in milliseconds since 1970. */
  readonly nowMs?: number;
  /** The highest revision in any snapshot, copy or disk of the service, in decimal. */
  readonly highest?: string;
}

export type Case = keyof Changes;

/** What the engine has to know of a case. There are no defaults: a new case needs a decision for each trait. */
interface CaseTraits {
  /** Every playbook has it. The others came after the first release. */
  readonly required: boolean;
  /** It affects running members, so the cluster must stay healthy for a while afterwards (S7). */
  readonly disturbs: boolean;
  /** The node no longer has its former data afterwards, so the members' data is compared first (S27). */
  readonly renewsData: boolean;
  /** A healthy voter on the node proves that earlier failures are over. */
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

/** One change: its case, and what the case is about. */
export type Change = { readonly [K in Case]: { readonly case: K } & Changes[K] }[Case];

/** No operator has asked for this rebuild, so the damage has to be proven. */
export const isUnattendedRebuild = (change: Change): boolean =>
  change.case === "rebuild" && !change.requested;

/** The node for which this change runs the config's `provision` command, if it does. */
export const provisionedBy = (change: Change): string | undefined =>
  change.case === "task" && change.requested?.do === "provision" ? change.node.name : undefined;

/** What `apply` does next. */
export type Verdict =
  | { readonly kind: "steady" }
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

/** A change as events name it: "add" and "n4". */
export interface NamedChange {
  readonly case: string;
  readonly subject: string;
  /** A `repairConfig` that only writes the latch. */
  readonly latchOnly?: true;
}

export const namedChange = (change: Change): NamedChange => ({
  case: change.case,
  subject: subjectOf(change),
  ...change.case === "repairConfig" && change.latchOnly && { latchOnly: true },
});

/** Only the fields that name the change, such as those of an event. */
export const nameIn = ({ case: kind, subject, latchOnly }: NamedChange): NamedChange => ({
  case: kind,
  subject,
  ...latchOnly && { latchOnly },
});

/** A change in words: "add n4", "rejoin n2 after data loss". */
export function changeTitle({ case: kind, subject, latchOnly }: NamedChange): string {
  switch (kind) {
    case "repairCrashed":
      return `restart stopped member ${subject}`;
    case "repairWiped":
      return `rejoin ${subject} after data loss`;
    case "repairConfig":
      return latchOnly ? `record the identity of ${subject}` : `reconfigure ${subject}`;
    case "task":
      return subject;
    case "certificates":
      return `renew the certificates of ${subject}`;
    default:
      return `${kind} ${subject}`;
  }
}
