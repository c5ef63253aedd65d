/**
 * The state of a protection: something that a config sets up now, so that a later failure does no harm.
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
  /** Distinguishes it from the protection's other problems, and stays the same while it lasts. */
  readonly subject: string;
  /** The hosts that it is about, so that other reports need not repeat it. */
  readonly nodes?: readonly string[];
  /** The problem often clears without an operator, so its alert waits for `policy.alertAfter`. */
  readonly mayPass?: true;
};

/** The spares of a service, by node name. */
export interface SpareUse {
  /** The spares that could join now. A replaced member counts as a spare once its host is back. */
  readonly ready: readonly string[];
  readonly inUse: readonly { readonly spare: string; readonly member: string; readonly isDown: boolean }[];
}

/** `evidence` is one line that says what was found. `unknown` neither opens nor ends an incident. */
export type ProtectionState =
  & {
    readonly evidence: string;
    /** Only for `spares`, and only while the member list can be read. */
    readonly spares?: SpareUse;
  }
  & (
    | { readonly state: "working" | "unknown" | "notConfigured"; readonly problems?: never }
    | { readonly state: "broken"; readonly problems: readonly ProtectionProblem[] }
  );

export type Protection = { readonly name: ProtectionName } & ProtectionState;

export const working = (evidence: string): ProtectionState => ({ state: "working", evidence });
export const unknown = (evidence: string): ProtectionState => ({ state: "unknown", evidence });
export const notConfigured = (evidence: string): ProtectionState => ({ state: "notConfigured", evidence });

/** `situation` is a short headline, such as "no spare is left". */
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
