/**
 * The events of a run, as they happen. The terminal, plain lines, NDJSON and the journal all render these.
 *
 * @module
 */
import type { Assessment } from "./assessment.ts";
import type { Observation, Target } from "./observation.ts";
import type { Diagnosis } from "./diagnosis.ts";
import { eachOf, type Refusal, withPreconditions } from "./refusal.ts";
import type { Risk } from "./risk.ts";
import type { Quorum } from "./quorum.ts";
import type { ServiceState, VoterFaults } from "./service_state.ts";
import type { SettingChange } from "./settings.ts";

/** One event; `time` is ISO 8601 in UTC, `run` the same for all events of one run, durations in milliseconds. */
export type Event = {
  readonly time: string;
  readonly run: string;
  readonly service: string;
} & Happening;

/** The state in which a run has left its service. */
export interface Assessed {
  readonly seen: Observation;
  /** Has the spares that stand in for members. */
  readonly target: Target;
  /** Its verdict has the refusals with which the run ended. */
  readonly assessment: Assessment;
}

/** The key of `Assessed` in an event. It is a symbol, so that neither the journal nor any other JSON contains the nodes' facts. */
export const ASSESSED: unique symbol = Symbol("assessed");

export interface StepName {
  readonly id: string;
  readonly title: string;
  /** 1-based. */
  readonly index: number;
  readonly total: number;
}

export type Happening =
  | {
    readonly event: "runStarted";
    readonly config: string;
    readonly version: string;
    /** The user of the process, such as `alice@mgmt`, and its command line without secrets. Left out by earlier releases. */
    readonly user?: string;
    readonly command?: string;
    /** How the service's config differs from that of the run before. Left out: it does not. */
    readonly configChanges?: readonly SettingChange[];
  }
  | {
    readonly event: "observed";
    readonly case: string;
    readonly state: string;
    readonly quorum: Quorum;
    readonly ms: number;
    /** By node: whether Quorate could make a change there. Left out by earlier releases. */
    readonly manageable?: Readonly<Record<string, boolean>>;
    /** The number of voters that count as unhealthy because they are in maintenance. Left out: none. */
    readonly maintenance?: number;
    /** The voters that are not healthy. Left out: none. */
    readonly faults?: VoterFaults;
    /** By node and use: when the first certificate expires, in milliseconds since 1970. Left out: none was read. */
    readonly expiries?: Readonly<Record<string, Readonly<Record<string, number>>>>;
    /** What needs a person although nothing has to be changed. */
    readonly troubles?: readonly Refusal[];
    /** The quorum is lost, whatever the run does about it. Left out: it is held, or this may be an election. */
    readonly outage?: Refusal;
  }
  | {
    readonly event: "changeStarted";
    readonly case: string;
    readonly subject: string;
    /** A `repairConfig` that only writes the latch. */
    readonly latchOnly?: true;
    readonly steps: readonly { readonly id: string; readonly title: string }[];
    /** The alarm that this task ends. */
    readonly cures?: string;
  }
  | { readonly event: "stepStarted"; readonly step: StepName; readonly on: string; readonly command?: string }
  | {
    readonly event: "stepSkipped";
    readonly step: StepName;
    readonly why: string;
    /** Its work is not done: it is optional and has failed, or it is a hook that runs later. */
    readonly unfinished?: true;
  }
  | { readonly event: "stepWaiting"; readonly step: StepName; readonly why: string }
  /** A step copies data. It is reported at most once a second, and is not written to the journal. */
  | {
    readonly event: "stepProgress";
    readonly step: StepName;
    readonly bytes: number;
    /** Left out: unknown. */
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
  /** The change continues, but an operator should know this. */
  | {
    readonly event: "warned";
    readonly text: string;
    /** The plan did not show this, as with altered settings or a failed optional step. So the run's alert includes it. */
    readonly unplanned?: true;
    /** The operator has accepted this risk. */
    readonly accepted?: Risk;
  }
  | { readonly event: "stabilizing"; readonly ms: number }
  | { readonly event: "refused"; readonly refusals: readonly Refusal[] }
  | { readonly event: "quorumLost"; readonly refusal: Refusal }
  /** This manager holds the service's lease. The token rises each time that the lease is taken. */
  | { readonly event: "leased"; readonly token: string }
  /** The lease is stored in this very service, which does not answer. Only the node locks protect the run. */
  | { readonly event: "leaseless"; readonly why: string }
  /** Another manager is active, so this run ends without an alert. */
  | { readonly event: "yielded"; readonly holder: string }
  | {
    readonly event: "runEnded";
    readonly outcome: Outcome;
    readonly changed: number;
    readonly ms: number;
    readonly why?: string;
    /** About the members that the run leaves unhealthy, and the node of a failed step. Left out: none. */
    readonly diagnoses?: readonly Diagnosis[];
    /** The state after a step that no `observed` has followed. Left out: the config has no alerts, or there was no time to check. */
    readonly leaves?: ServiceState;
    /** Left out in the journal, and if the run ended before it classified the service. */
    readonly [ASSESSED]?: Assessed;
  };

/** The event as programs read it: each refusal has its preconditions written out. */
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

/** The outage after one more check. While the run works on it, a check that might be an election does not end it. */
export const outageAfter = (
  before: Refusal | undefined,
  { state, case: verdict, outage }: Extract<Happening, { readonly event: "observed" }>,
): Refusal | undefined => outage ?? (state === "lost" && verdict !== "refused" ? before : undefined);

/**
 * How a step failed. The first four are results of its command. With the next two, the command succeeded without the
 * declared effect. The last two end a wait.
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
  /** `what` as data. */
  readonly cause?: FailureCause;
  /** The member makes no progress. It may still succeed, so its join is not undone. */
  readonly stalled?: true;
  readonly command?: string;
  readonly what: string;
  /** The last lines of output. */
  readonly output?: string;
  readonly next: string;
}

export type Outcome =
  | "steady" // nothing to do
  | "converged" // changed something, and the members are as desired
  | "yielded" // another manager holds the lock
  | "failed" // 1
  | "refused" // 3
  | "quorumLost" // 4
  | "unfinished"; // 5: changed something and has not converged
