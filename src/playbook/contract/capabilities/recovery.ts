import type { HostNode, NodeFacts, RecordedMember } from "../../../model/node.ts";
import type { Refusal } from "../../../model/refusal.ts";
import type { Asks } from "../plugin.ts";
import type { SnapshotSight } from "../snapshot.ts";

/** Brings a service back after it has lost its quorum for good (S19). */
export interface RecoveryCapability {
  /** How a lost service is looked at before a person gives it up (S19); undefined: it can only be restored, or not at all. */
  readonly survey: Survey | undefined;
  /** Why this snapshot cannot be restored on a node; undefined as a whole: none can. */
  readonly cannotRestore: ((snapshot: SnapshotSight, on: NodeFacts) => Refusal | undefined) | undefined;
}

/** How far the log of a member goes: that of the highest (term, index) holds what was committed, if any of them does. */
export interface LogEnd {
  readonly term: bigint;
  readonly index: bigint;
  /** As the service's own tools write it; left out: `term T, index I`. */
  readonly called?: string;
}

/** What a node says of itself, and of hosts that nobody else can ask. */
export interface Surveyed {
  /** Read from the disk; `none` where there is no data. */
  readonly log: LogEnd | "none" | "unknown";
  /** The data has all that the log says, also where it counts as `blank`: another hand has put it there. */
  readonly complete?: true;
  /** Why it is unknown. */
  readonly why?: string;
  /** The log is damaged after `log`; the text says what that loses. `recover` shows it before it asks for confirmation. */
  readonly gap?: string;
  /** The member list in this node's data, where the service can read it without a quorum. It may be newer than the latches. */
  readonly members?: readonly RecordedMember[];
  /** How far the data goes, as `SnapshotSight` counts. A restore makes the new cluster start above it. */
  readonly revision?: bigint;
  /** A readable file in the data directory, by its relative path, that `restore` accepts as a snapshot. */
  readonly database?: string;
  /** Those of the silent hosts on which the service answers this node. */
  readonly answering: readonly string[];
  /** The cluster whose data lies ready to take the place of the node's own (`readyIn`), `none`, or `unknown`. */
  readonly ready?: string;
}

export interface Survey {
  /** Shell text: lines of `ask NAME SECONDS COMMAND…`, with `$dir` as in a check. */
  ask(node: HostNode, silent: readonly HostNode[]): string;
  read(asks: Asks, silent: readonly HostNode[]): Surveyed;
}
