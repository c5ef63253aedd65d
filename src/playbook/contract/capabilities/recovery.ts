import type { AdviceText } from "../../../model/advice/advice_text.ts";
import type { HostNode, LogEnd, NodeFacts, RecordedMember } from "../../../model/facts/node.ts";
import type { Objection } from "../../../model/problems/refusal.ts";
import type { Asks } from "../asks.ts";
import type { NodeReader } from "../node_reader.ts";
import type { SnapshotSight } from "../snapshot.ts";
import type { Observation } from "../../../model/facts/observation.ts";
import type { Tri } from "../../../model/facts/tri.ts";
import type { Command } from "../../dsl/command.ts";
import type { Beginning } from "../../../model/runs/change.ts";

/** Brings a service back after it has lost its quorum for good (S19). */
export interface RecoveryCapability {
  /** How the nodes are checked before an operator gives the cluster up (S19). If undefined, `recover` is not supported. */
  readonly survey: Survey | undefined;
  /**
   * Why this snapshot cannot be restored on a node. Undefined instead of a function: `restore` is not supported. With `isLimit`,
   * the node can read the snapshot, so a drill still restores it in isolation.
   */
  readonly cannotRestore: ((snapshot: SnapshotSight, on: NodeFacts) => Objection | undefined) | undefined;
  /**
   * Advice on the service's own recovery procedure for when no member has data, if that is better than a snapshot. It is a
   * sentence without its full stop.
   */
  readonly withoutData?: AdviceText;
  /** What a new cluster from this data means for the clients. `recover`, `restore` and `audit` call it. */
  readonly consequences?: (source: RecoverySource) => Consequences;
}

/** The data that a new cluster would start from: the disk of `node`, or a snapshot that is restored there. */
export interface RecoverySource extends Pick<Beginning, "node" | "behind"> {
  readonly case: "recover" | "restore";
  readonly seen: Observation;
  /** The reports of all reachable nodes. Advice may be computed without a survey, and has no optional fields then. */
  readonly surveyed: Readonly<Record<string, Surveyed>>;
  /** The snapshot's metadata. Only `restore` itself reads the snapshot, so other callers leave this out. */
  readonly snapshot?: SnapshotSight | undefined;
}

/** The effects of a recovery, besides the loss of later writes. */
export interface Consequences {
  /** Kinds of data that the new cluster lacks, such as "the keys of the v2 API", and whether the old cluster has any. */
  readonly drops?: readonly { readonly what: string; readonly present: Tri }[];
  /** What Quorate ends before a client can connect, such as "short leases". Advice lists it as a loss; `clients` has the details. */
  readonly revokes?: readonly string[];
  /** What happens to clients, and what they must do: sentences without their full stop. */
  readonly clients?: readonly string[];
  /** Why this data must not be used, for example because a client has seen later data. */
  readonly objection?: Objection | undefined;
}

export type { LogEnd };

/** What a node reports about itself, and about the hosts that Quorate cannot reach. */
export interface Surveyed {
  /** Read from the disk; `none` where there is no data. */
  readonly log: LogEnd | "none" | "unknown";
  /** The data contains everything in the log, although it may count as `blank`. An operator or another tool has put it there. */
  readonly complete?: true;
  /** The member cannot start on this data, but the steps of `recover` can rebuild the data from its log. */
  readonly replayable?: true;
  /** Why `log` is unknown. */
  readonly why?: string;
  /** The log is damaged after `log`; the text says what that loses. `recover` shows it before it asks for confirmation. */
  readonly gap?: string;
  /** What an operator has to know before a recovery from this disk. `recover` shows it before it asks for confirmation. */
  readonly caveat?: string;
  /** The member list in this node's data, where the service can read it without a quorum. It may be newer than the latches. */
  readonly members?: readonly RecordedMember[];
  /** The newest revision of the data, counted as in `SnapshotSight`. After a restore, the new cluster starts above it. */
  readonly revision?: bigint;
  /** A readable file in the data directory, by its relative path, that `restore` accepts as a snapshot. */
  readonly database?: string;
  /** The unreachable hosts on which the service answers this node, or which this node cannot test. */
  readonly answering: readonly string[];
  /** Those of `answering` that have given no answer, because this node cannot test them. */
  readonly untested?: readonly string[];
  /**
   * The cluster id of the new data that a recovery has prepared on this node, as `readyIn` reads it. It is `none` if
   * no data is prepared, and `unknown` if the id cannot be read.
   */
  readonly ready?: string;
  /** How long ago the data was last written, in milliseconds by the node's own clock. */
  readonly ageMs?: number;
  /** What else the plugin has read, for its own `consequences`, `load` and steps. */
  readonly details?: object;
}

export interface Survey {
  /**
   * Shell text: lines of `ask NAME SECONDS COMMAND…`, with `$dir` as in a check. `isConfirmed`: the operator has confirmed a recovery.
   * Until then a question must not open any store in place, because `audit` and `--dry-run` change nothing.
   */
  ask(node: HostNode, silent: readonly HostNode[], isConfirmed?: boolean): string;
  read(asks: Asks, silent: readonly HostNode[]): Surveyed;
  /** Reads files that are too large for `ask`, beside it. Each command has the time limit of `ask`. Its fields override those of `read`. */
  readDisk?(read: NodeReader): Promise<Partial<Surveyed>>;
  /** `read` only estimates. With this, `recover` lets the service itself read each usable disk before anything is stopped. */
  readonly load?: DiskLoad;
  /** The time limit of `ask`. Default: 5 minutes. */
  readonly timeoutMs?: number;
}

/** The step `load:NODE` of `recover`. */
export interface DiskLoad {
  /** The time limit of `command`. Default: an hour. */
  readonly timeoutMs?: number;
  /**
   * Starts the service's binary on a whole copy of the node's data, where no client or member can reach it. Deletes the copy, and
   * prints the result as its last line. The member itself may be running. This command, or another step before the first fence,
   * queries the copy with the configured credentials. `details` are those of the node's survey.
   */
  command(node: HostNode, seen: Observation, details?: object): Command;
  /**
   * Parses the last line of `command`, and returns the fields of the estimate that it corrects. `log` must be comparable
   * with the estimates of other disks.
   */
  read(line: string, estimate: Surveyed): Partial<Surveyed>;
}
