/**
 * The events of a run, as they happen. The terminal, plain lines, NDJSON and the journal all render these.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import type { Assessment } from "../problems/assessment.ts";
import type { Observation, Target } from "../facts/observation.ts";
import type { Diagnosis } from "../problems/diagnosis.ts";
import { eachOf, type Refusal, withPreconditions } from "../problems/refusal.ts";
import type { Risk } from "../problems/risk.ts";
import type { Quorum } from "../quorum/quorum.ts";
import type { ServiceState, VoterFaults } from "../problems/service_state.ts";
import type { SettingChange } from "../settings/settings.ts";

/** One event. `time` is ISO 8601 in UTC, `run` is the same for all events of one run, and durations are in milliseconds. */
export type Event = {
  readonly time: string;
  readonly run: string;
  readonly service: string;
} & Happening;

/** The state in which a run has left its service. */
export interface Assessed {
  readonly seen: Observation;
  /** The desired state, including the spares that currently replace members. */
  readonly target: Target;
  /** The final assessment. Its verdict contains the refusals with which the run ended. */
  readonly assessment: Assessment;
  /** The refusals that may have caused an outage, such as a refused renewal of a certificate. */
  readonly refusedCauses?: readonly Refusal[];
}

/** The key of `Assessed` in an event. It is a symbol, so that neither the journal nor any other JSON contains the nodes' facts. */
export const ASSESSED: unique symbol = Symbol("assessed");

/** Something that a run does outside the cluster, and that does not count as a change. */
export type SideEffect = "publish" | "hook";

export interface StepName {
  readonly id: string;
  readonly title: string;
  /** 1-based. */
  readonly index: number;
  readonly total: number;
}

/**
 * A snapshot, a backup or a copy is about to be deleted. The event comes first, so that the journal has the deletion even
 * if the run is killed.
 */
export interface Deleting {
  readonly event: "deleting";
  /** A path on the management node, or the URL of a copy. */
  readonly path: string;
  readonly reason: "expired" | "diskSpace" | "incomplete" | "damaged";
}

/** Whether a deletion takes nothing that the retention would keep. */
export const isRoutineDeletion = ({ reason }: Deleting): boolean =>
  reason === "expired" || reason === "incomplete";

export type Happening =
  | {
    readonly event: "runStarted";
    readonly config: string;
    readonly version: string;
    /** The user of the process, such as `alice@mgmt`, and its command line without secrets. A stored event may lack them. */
    readonly user?: string;
    readonly command?: string;
    /** How the service's config differs from the config of the previous run. Omitted if it is unchanged. */
    readonly configChanges?: readonly SettingChange[];
  }
  | {
    readonly event: "observed";
    readonly case: string;
    readonly state: string;
    readonly quorum: Quorum;
    readonly ms: number;
    /** By node: whether Quorate could make a change there. A stored event may lack it. */
    readonly manageable?: Readonly<Record<string, boolean>>;
    /** By member: whether it is healthy. A member whose health is unknown is left out. */
    readonly health?: Readonly<Record<string, boolean>>;
    /** The number of voters that count as unhealthy because they are in maintenance. Omitted if there are none. */
    readonly maintenance?: number;
    /** The voters that are not healthy. Omitted if there are none. */
    readonly faults?: VoterFaults;
    /** By node and use: when the first certificate expires, in milliseconds since 1970. Omitted if none was read. */
    readonly expiries?: Readonly<Record<string, Readonly<Record<string, number>>>>;
    /** The problems that need an operator although no change is due. */
    readonly troubles?: readonly Refusal[];
    /**
     * Set if the quorum is lost, even if the run is repairing that. Omitted if the quorum is held, or if an election
     * may be in progress.
     */
    readonly outage?: Refusal;
  }
  | {
    readonly event: "changeStarted";
    readonly case: string;
    readonly subject: string;
    /** Set for a `repairConfig` change that only writes the latch. */
    readonly latchOnly?: true;
    readonly steps: readonly { readonly id: string; readonly title: string }[];
    /** The alarm that this task clears. */
    readonly cures?: string;
  }
  | { readonly event: "stepStarted"; readonly step: StepName; readonly on: string; readonly command?: string }
  | {
    readonly event: "stepSkipped";
    readonly step: StepName;
    readonly why: string;
    /** The step's work is not done: the step is optional and has failed, or it is a hook that will run later. */
    readonly unfinished?: true;
  }
  | { readonly event: "stepWaiting"; readonly step: StepName; readonly why: string }
  /** The progress of a step that copies data. It is reported at most once a second, and is not written to the journal. */
  | {
    readonly event: "stepProgress";
    readonly step: StepName;
    readonly bytes: number;
    /** The total size of the copy. Omitted if it is unknown. */
    readonly totalBytes?: number;
    readonly bytesPerSecond: number;
  }
  | { readonly event: "stepDone"; readonly step: StepName; readonly ms: number; readonly output?: string }
  | { readonly event: "stepFailed"; readonly step: StepName; readonly ms: number; readonly failure: Failure }
  | { readonly event: "undone"; readonly step: string; readonly ok: boolean; readonly detail: string }
  | {
    readonly event: "changeDone";
    readonly case: string;
    readonly subject: string;
    readonly latchOnly?: true;
    readonly ms: number;
  }
  /** A warning for the operator. The change continues. */
  | {
    readonly event: "warned";
    readonly text: string;
    /**
     * The plan did not predict this warning, as with altered settings or a failed optional step, so the run's alert
     * includes it.
     */
    readonly unplanned?: true;
    /** The operator has accepted this risk. */
    readonly accepted?: Risk;
  }
  | Deleting
  | { readonly event: "stabilizing"; readonly ms: number }
  | { readonly event: "refused"; readonly refusals: readonly Refusal[] }
  | { readonly event: "quorumLost"; readonly refusal: Refusal }
  /** This manager holds the service's lease. The token rises each time that the lease is taken. */
  | { readonly event: "leased"; readonly token: string }
  /**
   * The lease is stored in the service that this run manages, and that service does not answer. Only the node locks
   * protect the run.
   */
  | { readonly event: "leaseless"; readonly why: string }
  /** Another manager is active, so this run ends without an alert. */
  | { readonly event: "yielded"; readonly holder: string }
  | {
    readonly event: "runEnded";
    readonly outcome: Outcome;
    readonly changed: number;
    readonly ms: number;
    readonly why?: string;
    /** The run has only done scheduled backup work, so its outcome says nothing about the cluster. */
    readonly isBackup?: true;
    /** The planned work that waits for its time, as a clause. */
    readonly waiting?: string;
    /** Omitted if there were none. A stored event may lack it in any case. */
    readonly sideEffects?: readonly SideEffect[];
    /**
     * The diagnoses of the members that are still unhealthy after the run, and of the node of a failed step. Omitted if
     * there are none.
     */
    readonly diagnoses?: readonly Diagnosis[];
    /**
     * The state in which the run leaves the service, if no `observed` event has followed the last step. Omitted if the
     * config has no alerts, or if there was no time to check.
     */
    readonly leaves?: ServiceState;
    /** Left out in the journal, and if the run ended before it classified the service. */
    readonly [ASSESSED]?: Assessed;
  };

/** Prepares an event for JSON output: adds to each refusal the preconditions that its reason implies. */
export function withAllPreconditions(happening: Happening): Happening {
  if (happening.event === "refused") {
    return { ...happening, refusals: happening.refusals.flatMap(eachOf).map(withPreconditions) };
  }
  if (happening.event === "quorumLost") {
    return { ...happening, refusal: withPreconditions(happening.refusal) };
  }
  return happening.event === "observed" && happening.troubles
    ? { ...happening, troubles: happening.troubles.map(withPreconditions) }
    : happening;
}

/**
 * Updates the current outage with a new `observed` event. While the run is repairing an outage, a check that finds no
 * quorum keeps the outage open, even if it might be an election.
 */
export const outageAfter = (
  before: Refusal | undefined,
  { state, case: verdict, outage }: Extract<Happening, { readonly event: "observed" }>,
): Refusal | undefined => outage ?? (state === "lost" && verdict !== "refused" ? before : undefined);

/**
 * How a step failed. The first four values are results of the step's command. The next two mean that the command
 * succeeded without its declared effect. The last two are failures of a step that waits.
 */
type FailureCause =
  | "exited"
  | "timedOut"
  | "lost"
  | "unreachable"
  | "notVerified"
  | "undeclaredEffect"
  | "notTrueInTime"
  | "serviceEnded";

/** A failed step: its node, its command, its output, and what the operator can do. */
export interface Failure {
  readonly on: string;
  /** The machine-readable form of `what`. */
  readonly cause?: FailureCause;
  /** The member makes no progress. It may still succeed, so its join is not undone. */
  readonly stalled?: true;
  /** Set if only a hook after the actual work has failed: its name, such as "afterJoin for n1". */
  readonly hook?: string;
  readonly command?: string;
  readonly what: string;
  /** The last lines of output. */
  readonly output?: string;
  readonly next: AdviceText;
}

export type Outcome =
  | "steady" // nothing to do
  | "converged" // changed something, and the members are as desired
  | "yielded" // another manager holds the lock
  | "failed" // 1
  | "refused" // 3
  | "quorumLost" // 4
  | "unfinished"; // exit code 5: the run changed something, but the cluster does not match the config yet
