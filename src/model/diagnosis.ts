/**
 * The evidence about one member that is unhealthy or slow: what differs on its host, and what the member itself says. It is plain data
 * without secrets, and no safety rule reads it.
 *
 * @module
 */

/** One line of evidence. */
export interface DiagnosisFinding {
  /** `differs`: from its peers, or from the host's last healthy state. `says`: the member, its supervisor or the kernel. */
  readonly kind: "differs" | "says";
  /** The class of facts, such as `unit`, `route` or `log`. */
  readonly topic: string;
  /** One line that can stand alone. */
  readonly text: string;
  /** When it changed or was logged, as ISO 8601 in UTC. Left out: the host does not know. */
  readonly time?: string;
}

/**
 * How much an error says, the most first. `fatal`: the process has exited with it. `specific`: it names a file or a certificate.
 * `connection`: it names an address that does not answer. `vague`: a mere timeout, or a single warning.
 */
export const ERROR_KINDS = ["fatal", "specific", "other", "connection", "vague"] as const;

/** An error in the service's own words. It stands for all entries that differ only in numbers. */
export interface LoggedError {
  readonly writer: "member" | "supervisor" | "kernel";
  readonly kind: typeof ERROR_KINDS[number];
  readonly text: string;
  /** How often the last process has logged it in the last ten minutes of its log. */
  readonly count: number;
}

/** The strongest evidence about a member, in short phrases. */
export interface Lead {
  /** The probable cause. */
  readonly suspect?: string;
  /** `suspect` is about several nodes, and names them. */
  readonly namesNodes?: true;
  /** What the supervisor reports, if that says more than the logs. */
  readonly state?: string;
  /** The most telling line of the logs. */
  readonly error?: string;
  /** The process has failed after `error`. */
  readonly isFatal?: true;
  /** A settings file or a binary that has changed since the failure, so that `error` has expired. */
  readonly changedSinceExit?: string;
}

export type Resource = "disk" | "CPU" | "memory" | "network" | "JVM" | "process";

/** A rate in which one member is much worse than its peers. */
export interface Bottleneck {
  readonly resource: Resource;
  /** Such as "the disk of n2". */
  readonly subject: string;
  /** The value, with those of the peers. */
  readonly evidence: string;
  /** More work, or another program on the host, may cause the same value. */
  readonly isIndirect?: true;
}

/** One rate of all members. */
export interface MeasuredRate {
  readonly name: string;
  readonly resource: Resource;
  readonly label: string;
  /** A share is between 0 and 1. */
  readonly unit: "share" | "ms";
  /** A node is left out if its value is unknown. */
  readonly byNode: Readonly<Record<string, number>>;
  /** The nodes whose value can slow a member down. */
  readonly high: readonly string[];
}

/** How one member compares with the others over the same interval. */
export interface Rates {
  readonly seconds: number;
  /** The members that may be running, including this one. */
  readonly nodes: readonly string[];
  /** Empty in the events of a run. */
  readonly values: readonly MeasuredRate[];
  /** The likeliest cause first. Empty: this member does not stand out. */
  readonly bottlenecks: readonly Bottleneck[];
}

export interface Diagnosis {
  readonly node: string;
  /** The most likely cause first. The order is a guess; each finding is a fact. */
  readonly findings: readonly DiagnosisFinding[];
  /** The distinct errors of the present fault, the most telling first. Left out: there are none. */
  readonly errors?: readonly LoggedError[];
  /** Left out: no finding points to a cause. */
  readonly lead?: Lead;
  /** Left out: there was no symptom, or the member does not run. */
  readonly rates?: Rates;
  /** The healthy peers that the host was compared with. In an outage, a finding names the unhealthy ones. */
  readonly peers: readonly string[];
  /** When the healthy state that the host was compared with was recorded, as ISO 8601 in UTC. Left out: there is none. */
  readonly healthyAt?: string;
  /** What could not be read, and why. */
  readonly gaps: readonly string[];
}

export const SUMMARY_LINES = 3;

/** The lines that `status`, a failed step and an alert show. */
export const summaryOf = ({ findings }: Diagnosis): readonly string[] =>
  findings.slice(0, SUMMARY_LINES).map(({ text }) => text);

/** The advice where the cause is unknown. That command quotes the logs, so no message has to send the operator to them. */
export const findCause = (node: string): string => `find the cause with \`quorate explain ${node}\``;
