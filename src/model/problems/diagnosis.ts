/**
 * The evidence about one member that is unhealthy or slow: what differs on its host, and what the member itself says. It is plain data
 * without secrets, and no safety rule reads it.
 *
 * @module
 */
import type { AdviceText } from "../advice/advice_text.ts";
import { advise } from "../advice/advise.ts";

/** One line of evidence. */
export interface DiagnosisFinding {
  /**
   * `differs`: the host differs from its peers, or from its last healthy state. `says`: a message of the member, its
   * supervisor or the kernel.
   */
  readonly kind: "differs" | "says";
  /** The class of facts, such as `unit`, `route` or `log`. */
  readonly topic: string;
  /** One line that can stand alone. */
  readonly text: string;
  /** When the fact changed or the message was logged, as ISO 8601 in UTC. Omitted if the host does not know. */
  readonly time?: string;
}

/**
 * The kinds of logged error, the most informative first. `fatal`: the process has exited with this error, or has reached
 * a limit. `specific`: it names a file or a certificate. `connection`: it names an address that does not answer.
 * `vague`: a mere timeout, or a single warning.
 */
export const ERROR_KINDS = ["fatal", "specific", "other", "connection", "vague"] as const;

/** An error in the service's own words. It stands for all entries that differ only in numbers. */
export interface LoggedError {
  readonly writer: "member" | "supervisor" | "kernel";
  readonly kind: typeof ERROR_KINDS[number];
  readonly text: string;
  /** How often the member's latest process logged this error in the last ten minutes of its log. */
  readonly count: number;
}

/** The strongest evidence about a member, in short phrases. */
export interface Lead {
  /** The probable cause. It is a guess, so only `quorate explain NODE` has it. */
  readonly suspect?: string;
  /** The state that the supervisor reports. Only set if it is more informative than the logs. */
  readonly state?: string;
  /** The most informative line of the logs. */
  readonly error?: string;
  /** The process has failed after `error`. */
  readonly isFatal?: true;
  /** A settings file or a binary that has changed since the failure, so `error` may no longer apply. */
  readonly changedSinceExit?: string;
}

/** A failed test of what a member needs in order to start. Neither text names the node. */
export interface StartObstacle {
  readonly evidence: string;
  readonly fix: AdviceText;
}

export type Resource = "disk" | "CPU" | "memory" | "network" | "JVM" | "process";

/** A measurement in which one member is much worse than its peers. */
export interface Bottleneck {
  readonly resource: Resource;
  /** Such as "the disk of n2". */
  readonly subject: string;
  /** The member's value and the values of its peers, as text. */
  readonly evidence: string;
  /** The value is weak evidence: a higher load, or another program on the host, may also cause it. */
  readonly isIndirect?: true;
}

/** One measurement, with its value on each member. */
export interface MeasuredRate {
  readonly name: string;
  readonly resource: Resource;
  readonly label: string;
  /** `share`: the values are fractions between 0 and 1. */
  readonly unit: "share" | "ms";
  /** A node is left out if its value is unknown. */
  readonly byNode: Readonly<Record<string, number>>;
  /** The nodes whose value can slow a member down. */
  readonly high: readonly string[];
}

/** How one member compares with the others over the same interval. */
export interface Rates {
  readonly seconds: number;
  /** The nodes of all members that may be running, including the diagnosed member. */
  readonly nodes: readonly string[];
  /** All measurements. The list is left empty in the events of a run. */
  readonly values: readonly MeasuredRate[];
  /** The measurements in which this member stands out, the likeliest cause first. Empty if there are none. */
  readonly bottlenecks: readonly Bottleneck[];
}

export interface Diagnosis {
  readonly node: string;
  /** The most likely cause first. The order is a guess; each finding is a fact. */
  readonly findings: readonly DiagnosisFinding[];
  /** The distinct errors of the present fault, the most informative first. Omitted if there are none. */
  readonly errors?: readonly LoggedError[];
  /** The strongest evidence. Omitted if no finding points to a cause. */
  readonly lead?: Lead;
  readonly obstacle?: StartObstacle;
  /** Omitted if the member showed no symptom of slowness, or does not run. */
  readonly rates?: Rates;
  /** The healthy peers that the host was compared with. In an outage, a finding names the unhealthy ones. */
  readonly peers: readonly string[];
  /** When the healthy state that the host was compared with was recorded, as ISO 8601 in UTC. Omitted if there is none. */
  readonly healthyAt?: string;
  /** What could not be read, and why. */
  readonly gaps: readonly string[];
}

/** The measurement in which the member is clearly slow. Beside a fatal error, it would often be only the effect. */
export function bottleneckOf({ rates, errors }: Diagnosis): Bottleneck | undefined {
  const first = rates?.bottlenecks[0];
  return first?.isIndirect || errors?.[0]?.kind === "fatal" ? undefined : first;
}

export function withoutSuspect({ lead, ...diagnosis }: Diagnosis): Diagnosis {
  const { suspect: _suspect, ...facts } = lead ?? {};
  return Object.keys(facts).length === 0 ? diagnosis : { ...diagnosis, lead: facts };
}

export const SUMMARY_LINES = 3;

/** The lines that `status`, a failed step and an alert show. */
export const summaryOf = ({ findings }: Diagnosis): readonly string[] =>
  findings.slice(0, SUMMARY_LINES).map(({ text }) => text);

/**
 * The advice if the cause is unknown. `quorate explain` quotes the logs, so no message has to tell the operator to read
 * them.
 */
export const findCause = (node: string): AdviceText => advise({ findCause: node });
