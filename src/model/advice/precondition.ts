/**
 * Preconditions: what has to be true before Quorate can continue, and what no `quorate` command can make true. They are
 * data, like remedies, so that a program can meet them and a test can check them.
 *
 * @module
 */
import type { Reason, ReasonKind, Reasons } from "../problems/reason.ts";

/** Each kind of precondition, with its parameters. */
interface Preconditions {
  /** The host runs, and Quorate can log in. */
  readonly hostUp: { readonly node: string };
  /** The file system of `path` has at least `bytes` free. `path` defaults to the data directory. */
  readonly freeSpace: { readonly node: string; readonly bytes: number; readonly path?: string | undefined };
  readonly freeInodes: { readonly node: string; readonly path?: string | undefined };
  readonly diskWritable: { readonly node: string };
  /** The disk with the member's data is mounted at its former mount point. */
  readonly dataMounted: { readonly node: string };
  readonly readable: { readonly node: string; readonly what: Reasons["unreadable"]["what"] };
  /** These programs, or the service in this version, are installed. Without `node`: on all members. */
  readonly installed: {
    readonly node?: string | undefined;
    readonly programs?: readonly string[] | undefined;
    readonly version?: string | undefined;
  };
  /** The node `from` can connect to this port of `node`. */
  readonly portOpen: { readonly node: string; readonly from: string; readonly port: number };
  /**
   * These members reach each other, and Quorate can query them. An empty list means any members that are enough for a
   * quorum.
   */
  readonly membersConnected: { readonly nodes: readonly string[] };
  /** The host has this address. */
  readonly hasAddress: { readonly node: string; readonly address: string };
  readonly certificateValid: { readonly node?: string | undefined; readonly paths?: readonly string[] };
  /**
   * The fault that keeps the service from working on `node`, or as `member`, is fixed. If both are omitted, this
   * applies to all members.
   */
  readonly serviceWorks: { readonly node?: string | undefined; readonly member?: string | undefined };
  readonly serviceStopped: { readonly node: string };
  /** An operator has found out whose data the node has. Data that is not this member's is moved away, with its latch. */
  readonly foreignDataRemoved: { readonly node: string };
  /**
   * A setting that Quorate does not manage has `value`, or is removed if `value` is null. Without `node`, this applies
   * to all members.
   */
  readonly hostSetting: {
    readonly node?: string | undefined;
    readonly setting?: string | undefined;
    readonly value?: string | null | undefined;
    readonly file?: string | undefined;
  };
  /** The operator has chosen a value for this key of the config. `key` has the same format as in a `set` remedy. */
  readonly configured: { readonly key: string };
  /** The config has a host that is not a member yet. */
  readonly freeNode: Readonly<Record<never, never>>;
  /** A usable snapshot is on the management node. */
  readonly snapshot: Readonly<Record<never, never>>;
  /** The management node can use this file, directory or outside service. */
  readonly managerAccess: { readonly to: "state" | "lease" | "backups" | "publish" | "alerts" | "timer" };
  /** The command is run without these arguments. */
  readonly withoutArguments: { readonly args: readonly string[] };
  /** A custom playbook or plugin is corrected, or the condition that its step requires is true. */
  readonly playbookAllows: { readonly place: string };
  /** An operator has made a change that Quorate does not support. `what` is the plugin's keyword for that change. */
  readonly changedByHand: { readonly what: string; readonly node?: string | undefined };
}

/** One precondition: its `kind`, and the parameters of that kind. */
export type Precondition = {
  readonly [K in keyof Preconditions]: { readonly kind: K } & Preconditions[K];
}[keyof Preconditions];

/**
 * A disk with less free space than this counts as full. A service may keep serving from it for a while, but will soon
 * fail on a write.
 */
export const FULL_BYTES = 1024 ** 2;

const hostUp = ({ node }: { readonly node: string }): readonly Precondition[] => [{ kind: "hostUp", node }];
const works = ({ node, member }: { readonly node?: string | undefined; readonly member?: string }) =>
  [{ kind: "serviceWorks", ...node === undefined ? { member } : { node } }] as const;
const allWork = ({ members }: { readonly members: readonly string[] }): readonly Precondition[] =>
  members.flatMap((member) => works({ member }));
const notForeign = ({ node }: { readonly node: string }): readonly Precondition[] => [
  { kind: "foreignDataRemoved", node },
];
const noneForeign = ({ nodes }: { readonly nodes: readonly string[] }): readonly Precondition[] =>
  nodes.flatMap((node) => notForeign({ node }));
const connected = ({ nodes = [] }: { readonly nodes?: readonly string[] }): readonly Precondition[] => [
  { kind: "membersConnected", nodes },
];
const stopped = ({ node }: { readonly node: string }): readonly Precondition[] => [
  { kind: "serviceStopped", node },
];
const allows = ({ step }: { readonly step: string }): readonly Precondition[] => [
  { kind: "playbookAllows", place: step },
];

/** For each kind of reason that implies preconditions, the function that derives them. */
const IMPLIED = {
  unreachable: hostUp,
  reachedByOthers: hostUp,
  reachesNobody: ({ nodes }) => nodes.flatMap((node) => hostUp({ node })),
  memberSilent: ({ node, member }) => node === undefined ? works({ member }) : hostUp({ node }),
  unreadable: ({ node, what }) => [{ kind: "readable", node, what }],
  lacksPrograms: ({ node, programs }) => [{ kind: "installed", node, programs }],
  diskReadOnly: ({ node }) => [{ kind: "diskWritable", node }],
  diskFull: ({ node }) => [{ kind: "freeSpace", node, bytes: FULL_BYTES }],
  pathBlocked: ({ from, to, port }) => [{ kind: "portOpen", node: to, from, port }],
  notInConfig: ({ node }) => [{ kind: "configured", key: `nodes.${node}` }],
  noSuchHost: ({ node }) => [{ kind: "withoutArguments", args: ["--gone", node] }],
  notPublished: () => [{ kind: "managerAccess", to: "publish" }],
  notWritable: () => [{ kind: "managerAccess", to: "state" }],
  leaseUnknown: () => [{ kind: "managerAccess", to: "lease" }],
  backupMissing: () => [{ kind: "managerAccess", to: "backups" }],

  dataMissing: ({ node }) => [{ kind: "dataMounted", node }],
  dataDamaged: ({ node }) => [{ kind: "dataMounted", node }],
  wrongData: notForeign,
  foreignData: notForeign,
  contradicts: notForeign,
  holdsData: notForeign,
  latched: notForeign,
  twoClusters: noneForeign,
  twoLeaders: noneForeign,
  joinerServedAlone: works,
  memberTwice: noneForeign,
  runs: stopped,
  answers: () => [{ kind: "configured", key: "options" }],
  unqueried: ({ nodes }) => nodes.flatMap((node) => stopped({ node })),

  notServing: works,
  damageUnproven: works,
  justRecovered: works,
  notInSync: works,
  listNotSeen: works,
  joinUnderWay: ({ member }) => works({ member }),
  marginAtRisk: ({ members }) => members.length === 0 ? [{ kind: "serviceWorks" }] : allWork({ members }),
  listsDiffer: connected,
  quorumUnknown: connected,
  membersUnread: connected,
  leaderNotSeen: () => connected({}),

  lastCopy: () => connected({}),
  quorumLost: ({ missing }) =>
    missing.length === 0 ? connected({}) : missing.flatMap((node) => works({ node })),
  notLocked: ({ node }) => node === undefined ? connected({}) : hostUp({ node }),

  notGone: ({ node }) => [{ kind: "withoutArguments", args: ["--gone", node] }],
  notRecorded: () => [{ kind: "configured", key: "members" }],
  notDesired: () => [{ kind: "configured", key: "members" }],
  upgradePaused: () => [{ kind: "configured", key: "policy.upgrade.pause" }],
  readOnly: () => [{ kind: "changedByHand", what: "readOnly" }],
  restartStopsAll: ({ node }) => [{ kind: "changedByHand", what: "restart", node }],
  runsExpired: ({ nodes }) => nodes.map((node) => ({ kind: "changedByHand", what: "restart", node })),
  bootstrapLostData: ({ nodes }) => nodes.map((node) => ({ kind: "dataMounted", node })),
  certificateExpires: () => [{ kind: "certificateValid" }],
  wrongStep: allows,
  stepUnknown: allows,
  stepForbids: allows,
  fileFault: ({ place }) => allows({ step: place }),
} as const satisfies { readonly [K in ReasonKind]?: (reason: Reasons[K]) => readonly Precondition[] };

/** A reason that implies a precondition. For example, an unreachable host implies that the host must be up. */
export type PhysicalReason = Reason<keyof typeof IMPLIED>;

/** A reason that says that data, or its identity record, may belong to another cluster or member. */
export type ContestedData = Reason<
  | "foreignData"
  | "contradicts"
  | "holdsData"
  | "latched"
  | "twoClusters"
  | "twoLeaders"
  | "memberTwice"
>;

/** The preconditions that follow from a reason. Empty if the reason is not in `IMPLIED`. */
export function impliedBy<K extends ReasonKind>(reason: Reason<K> | undefined): readonly Precondition[] {
  const table: { readonly [One in ReasonKind]?: (reason: Reasons[One]) => readonly Precondition[] } = IMPLIED;
  return (reason && table[reason.kind]?.(reason)) ?? [];
}
