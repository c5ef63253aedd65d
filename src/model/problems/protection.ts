/**
 * The state of a protection: a safeguard that the config sets up against later failures, such as backups, spares or
 * alerts.
 *
 * @module
 */
import type { Refusal } from "./refusal.ts";

/** The names are public: they are in JSON, in alerts and in the label of a metric. */
export type ProtectionName =
  | "spares"
  | "readiness"
  | "ca"
  | "clientCertificates"
  | "backups"
  | "copies"
  | "drill"
  | "reboots"
  | "defrag"
  | "hooks"
  | "ownership"
  | "metrics"
  | "alerts"
  | "scheduler";

/** One reason why a protection does not work. `unblock` is the fix. */
export type ProtectionProblem = Refusal & {
  /** Distinguishes this problem from the protection's other problems. It stays the same while the problem lasts. */
  readonly subject: string;
  /** The hosts that have the problem, so that other reports need not repeat it for them. */
  readonly nodes?: readonly string[];
};

/** The spares of a service, by node name. */
export interface SpareUse {
  /** The spares that could join now. A replaced member counts as a spare once its host is back. */
  readonly ready: readonly string[];
  readonly inUse: readonly { readonly spare: string; readonly member: string; readonly isDown: boolean }[];
}

/**
 * The state of one protection. `evidence` is one line that says what was found. The state `unknown` neither opens nor
 * closes an incident.
 */
export type ProtectionState =
  & {
    readonly evidence: string;
    /** Only for `spares`, and only while the member list can be read. */
    readonly spares?: SpareUse;
    /** The config has not asked for this protection, so it changes no exit code. */
    readonly isDefault?: true;
  }
  & (
    | { readonly state: "working" | "unknown" | "notConfigured"; readonly problems?: never }
    | { readonly state: "broken"; readonly problems: readonly ProtectionProblem[] }
  );

export type Protection = { readonly name: ProtectionName } & ProtectionState;

/** The problems for which an operator has to choose between two histories of the data. They decide the next action. */
export const dataDecisionsIn = (protections: readonly Protection[]): readonly ProtectionProblem[] =>
  protections.flatMap(({ name, problems = [] }) => name === "ownership" ? problems : [])
    .filter(({ loses }) => loses !== undefined);

export const working = (evidence: string): ProtectionState => ({ state: "working", evidence });
export const unknown = (evidence: string): ProtectionState => ({ state: "unknown", evidence });
export const notConfigured = (evidence: string): ProtectionState => ({ state: "notConfigured", evidence });

/** The state of a protection that does not work. `situation` is a short headline, such as "no spare is left". */
export const broken = (situation: string, problems: readonly ProtectionProblem[]): ProtectionState => ({
  state: "broken",
  evidence: situation,
  problems,
});

/** Formats a duration, for example "12 s", "17 min", "5 h" or "120 days". */
export function spanText(ms: number): string {
  const units = [["days", 86_400_000], ["h", 3_600_000], ["min", 60_000]] as const;
  const [unit, size] = units.find(([, unitMs]) => ms >= 2 * unitMs) ?? ["s", 1000];
  return `${Math.max(0, Math.floor(ms / size))} ${unit}`;
}
