/**
 * What a running member reports about itself and its cluster.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import type { Position } from "../history/position.ts";
import type { Tri } from "./tri.ts";

/** The cluster id and the member id, as the service prints them. For etcd, that is lower-case hex. */
export interface Identity {
  readonly clusterId: string;
  readonly memberId: string;
}

/** An entry in the service's own member list. */
export interface RecordedMember {
  readonly id: string;
  /** Empty if the member was added, but has never started (S25). */
  readonly name: string;
  readonly role: "voter" | "learner" | "observer";
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** The setting that keeps this voter from leading, such as `disallowed_leaders`. A quorum needs a voter that may lead. */
  readonly mayNotLead?: string;
}

/**
 * A summary of a member's data at one point of the replicated history. Members that report the same `at` must report the same
 * `is`; otherwise their data has diverged (S27). Both texts are shown to operators.
 */
export interface Fingerprint {
  /** The point in the history, such as `index 32`. */
  readonly at: string;
  /** The data at that point, such as `revision 22`. */
  readonly is: string;
  /**
   * `at` and `is` may have been read a moment apart. A difference then proves nothing, and only triggers a thorough
   * comparison.
   */
  readonly approximate?: true;
  /**
   * Set if the fingerprint does not cover all data: the reason. A difference still counts, but equal fingerprints do
   * not prove equal data.
   */
  readonly partial?: string;
}

/** Why a member that runs, and may answer reads, does not count as a voter (S5). */
export interface WriteFault {
  /** A clause about the member, such as "its transaction log does not grow". */
  readonly why: string;
  /** What an operator has to do. If omitted, a restart helps. */
  readonly fix?: AdviceText;
}

/** What the service reports when it is queried on its own node. */
export interface ServiceView {
  /** The ids that the process reports for itself. */
  readonly identity: Identity | undefined;
  /** Whether a linearizable read through this member has succeeded. This is the first of the two health signals (S5). */
  readonly linearizable: Tri;
  /** Whether the member's local status answers and names a leader. This is the second of the two health signals (S5). */
  readonly local: Tri;
  /**
   * S19: `yes` if the member itself has answered, in this check, that it has no leader. A query that was refused, timed
   * out or cannot be parsed is `unknown`. If omitted, it counts as `yes` if the member reported its `identity` and no
   * `leaderId`, and `local` is `no`.
   */
  readonly leaderless?: Tri;
  /**
   * Set if Quorate lacks something that it needs to query the running member, such as a login. The value is the fix, as
   * a clause without a full stop. Such a member is neither restarted nor replaced, so do not set this after a mere
   * timeout.
   */
  readonly toQuery?: AdviceText;
  /** The option that `toQuery` asks for, if it is not set and takes a path. The suggested command then includes it. */
  readonly missingPathOption?: string;
  /**
   * Whether this process has stored a write during the check, or seconds before it (S5). Omit it if the plugin cannot
   * test that; Quorate then relies on the member's own answer.
   */
  readonly durable?: Tri;
  /**
   * How the member proves that it can store data, for a service whose quorum check involves no write. `probe`:
   * `durable` is the result of a write that a majority must commit. `index`: nothing is written, so the member counts
   * for the margin only if it has reached the leader's index.
   */
  readonly storageProof?: "probe" | "index";
  /** The member list that this member has reported. `linearizable` decides whether the list is trusted (S2). */
  readonly members: readonly RecordedMember[] | undefined;
  /**
   * For a service in which one linearizable read covers the whole quorum: the ids of the members in the quorum when
   * that read succeeded. Their own `linearizable` may then be `unknown`. Omitted if each member makes its own read.
   * It is required if a read can succeed under a lease: a stop is confirmed only when the member is missing here.
   */
  readonly inQuorum?: readonly string[];
  /**
   * Set if this member is a learner that needs no registration, and so appears in no member list. While the quorum is
   * held, Quorate counts it as a member until its id appears in the list.
   */
  readonly learner?: RecordedMember;
  /** By member id: members that this one knows to be unable to acknowledge or serve a write, itself included. */
  readonly writeFaults?: Readonly<Record<string, WriteFault>>;
  /**
   * This member was not asked for a linearizable read, because another member reads for the whole quorum. See the
   * plugin's `check`.
   */
  readonly couldRead?: true;
  readonly leaderId: string | undefined;
  readonly role: "voter" | "learner" | "observer" | undefined;
  /**
   * The Raft term and applied index (ZooKeeper: epoch and zxid). They show whether a member has caught up, and rank the
   * survivors of an outage.
   */
  readonly term: bigint | undefined;
  readonly index: bigint | undefined;
  /**
   * The position that the quorum has committed (S32). It counts only if `linearizable` is `yes`. If it is omitted,
   * Quorate cannot detect a rollback.
   */
  readonly committed?: Position;
  readonly fingerprints?: readonly Fingerprint[];
  readonly version: string | undefined;
  /** The size of the database, only for `status`. Without `quotaBytes` it has no limit. */
  readonly database?: { readonly bytes: number; readonly quotaBytes?: number };
  /** The active alarms, such as NOSPACE or CORRUPT. */
  readonly alarms: readonly string[];
  /** Whether this is an unused installation: one member, only localhost URLs, and nothing ever written (S1). */
  readonly pristine: Tri;
  /**
   * True if the member's data has never listed another member, not even a removed one. `unknown`: it lists no other
   * member now, but its data could not be read.
   */
  readonly alwaysAlone?: true | "unknown";
  /** The member has never been in a quorum, so its cluster id may be provisional. This permits no action. */
  readonly neverJoined?: true;
  /** The error, if a query failed. */
  readonly trouble: string | undefined;
}
