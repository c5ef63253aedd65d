/**
 * The evidence about one member that is not healthy: what differs on its host, and what the member itself says. It is plain data
 * without secrets, and no safety rule reads it.
 *
 * @module
 */

/** One line of evidence. */
export interface Finding {
  /** `differs`: from its peers, or from the host's last healthy state. `says`: the member, its supervisor or the kernel. */
  readonly kind: "differs" | "says";
  /** The class of facts, such as `unit`, `route` or `log`. */
  readonly topic: string;
  /** One line that can stand alone. */
  readonly text: string;
  /** When it changed or was logged, as ISO 8601 in UTC. Left out: the host does not know. */
  readonly time?: string;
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
}

export interface Diagnosis {
  readonly node: string;
  /** The most likely cause first. The order is a guess; each finding is a fact. */
  readonly findings: readonly Finding[];
  /** Left out: no finding points to a cause. */
  readonly lead?: Lead;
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
