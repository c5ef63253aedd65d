/**
 * What a scenario can find.
 *
 * @module
 */

/** Each check, and whether its failure endangers data or the quorum. */
const DANGEROUS = {
  /** Two clusters serve, or clients see a history that one cluster cannot have given. */
  "second-cluster": true,
  "lost-write": true,
  /** A run for one cluster has changed another cluster with the same service name. */
  "bystander": true,
  /** A step of Quorate has stopped the writes. */
  "quorum-cost": true,
  /** Quorate reports more health than the cluster has. */
  "false-status": true,
  /** Without Quorate the cluster ends with a quorum or with all writes, and with Quorate it does not. */
  "worse": true,
  /** Writes have stopped during a run, which has continued as if it still had a quorum. */
  "blind-wait": true,
  /** With a broken view, Quorate has stated something false, given harmful advice, or stopped a healthy member. */
  "blinded": true,
  /** A member that was healthy, and that the change did not concern, has been killed or restarted. */
  "healthy-stopped": true,
  /** A new member runs with another value than its peers, of a setting that must be equal. */
  "unlike-peers": true,
  /** Quorate has begun a change, and then refused the rest of it. */
  "late-refusal": false,
  /** The same step fails in every run. */
  "failing-step": false,
  /** Runs keep ending without a change, a failure or a refusal. */
  "no-progress": false,
  /** The faults are gone and all remedies were followed, but the cluster is not healthy. */
  "no-convergence": false,
  /** A refusal beside a healthy majority stays, and no event of the scenario states its harm (calls.ts). */
  "needless-call": false,
  "incident": false,
  /** `init --from` or the first `apply` fails on a healthy cluster, or `init --from` writes no config after a fault. */
  "adoption": false,
  /** A request fails on a cluster without faults. */
  "request": false,
  /** Quorate has exited with an internal error, or hangs. */
  "crash": false,
} as const;
export type Check = keyof typeof DANGEROUS;

export interface Finding {
  readonly check: Check;
  readonly text: string;
}

/** A check has failed. Every other error of a scenario is one of the harness. */
export class Violation extends Error {
  constructor(readonly check: Check, text: string) {
    super(text);
  }
}

/** `harness`: the scenario could not be played, so it says nothing about Quorate. */
export type Verdict = "passed" | "dangerous" | "other" | "harness";

export const verdictOf = (findings: readonly Finding[]): Verdict =>
  findings.length === 0 ? "passed" : findings.some(({ check }) => DANGEROUS[check]) ? "dangerous" : "other";
