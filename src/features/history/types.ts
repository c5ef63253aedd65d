/**
 * What happened to a service, as plain data. `readHistory` in `read.ts` returns it. Times are milliseconds since 1970.
 *
 * @module
 */
import type { Quorum } from "../../model/quorum/quorum.ts";

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** One state of a member. A change of any field begins a new span. */
export interface MemberSpan extends Period {
  /**
   * `noQuorum`: its process runs, but the cluster has no quorum. `unreachable`: it is not healthy, and its host does not answer.
   * `unknown`: Quorate did not check, or could not tell.
   */
  readonly health: "healthy" | "unhealthy" | "unreachable" | "noQuorum" | "maintenance" | "unknown";
  readonly role?: "leader" | "voter" | "learner" | "observer";
  readonly version?: string;
  /** Why the member is not healthy. This is untrusted text from a host. */
  readonly evidence?: string;
}

/** A member over time, the oldest span first. No span covers the times in which the node was not a member. */
export interface Lane {
  /** The member's node, or its own name if it is on no node of the config. */
  readonly member: string;
  readonly spans: readonly MemberSpan[];
}

export interface QuorumSpan extends Period {
  /** `full`: all voters are healthy. `reduced`: the quorum holds without some of them. `unknown`: Quorate did not check, or could not tell. */
  readonly state: "full" | "reduced" | "lost" | "unknown";
  /** The voter counts. Omitted if they are unknown. */
  readonly quorum?: Quorum;
  readonly evidence?: string;
}

/** Something that happened at one time. */
export interface TimelineMark {
  readonly atMs: number;
  /**
   * `change`, `backup`: Quorate began a change or a backup. `refusal`: Quorate refused to act. `config`: a run found an
   * edited config. `command`: checks resumed after a gap. `boot`: a host had rebooted. `election`, `exit`: an election
   * or a process exit that no planned work explains.
   */
  readonly kind: "change" | "backup" | "refusal" | "config" | "command" | "boot" | "election" | "exit";
  /** A whole statement, such as "replace n3 with n4: done in 12 s". */
  readonly text: string;
  /** The member whose lane shows this mark. Omitted if the mark is about the whole service. */
  readonly member?: string;
  readonly failed?: true;
  /** The id for `quorate journal RUN`. */
  readonly run?: string;
}

/** One line of a timeline: a mark, or a change of a member or of the quorum. */
export interface TimelineEntry extends Omit<TimelineMark, "kind"> {
  readonly kind: TimelineMark["kind"] | "member" | "quorum" | "unchecked";
}

/**
 * An incident lasts from the first check that found a voter unhealthy or the service unstable, until all voters were
 * healthy and stable again.
 */
export interface Incident extends Period {
  /** The id for `quorate journal ID`: the start time in UTC, such as `20260131-140502`. */
  readonly id: string;
  readonly service: string;
  /** True if the incident had not ended at the last check. `toMs` is then the end of the history. */
  readonly ongoing: boolean;
  /**
   * The last check before the incident. The fault began between that time and `fromMs`. Omitted if there was no earlier
   * check.
   */
  readonly lastHealthyMs?: number;
  /** The members that were not healthy, and the evidence for each. */
  readonly cause: string;
  readonly members: readonly string[];
  /** Quorate stopped these members itself, as in a rolling restart, and the quorum held. */
  readonly planned: boolean;
  /** The incident includes too many elections or exits (S30). All voters may then have been healthy for part of it. */
  readonly unstable?: true;
  /** How long the quorum held with a reduced margin, how long it was lost, and how long Quorate did not know. */
  readonly reducedMs: number;
  readonly lostMs: number;
  readonly unknownMs: number;
  /** What happened, and what Quorate and the operators did, the oldest first. */
  readonly entries: readonly TimelineEntry[];
}

/**
 * The history of a service over a period. All lists have the oldest item first. Spans are clipped to the period, but
 * incidents that overlap it are complete.
 */
export interface History extends Period {
  readonly service: string;
  readonly lanes: readonly Lane[];
  /** The states of the quorum, which cover the period without a gap. Empty if nothing is recorded. */
  readonly quorum: readonly QuorumSpan[];
  readonly marks: readonly TimelineMark[];
  readonly incidents: readonly Incident[];
  /** Every line of the timeline, in incidents and between them. */
  readonly entries: readonly TimelineEntry[];
  /** The newest check, and the quorum that it found. Omitted if nothing is recorded. */
  readonly lastCheck?: { readonly atMs: number; readonly text: string };
}
