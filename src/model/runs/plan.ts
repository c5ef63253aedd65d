/**
 * A plan as data: what `apply` would do, rendered by `plan` as text, JSON, YAML or a shell runbook.
 *
 * @module
 */
import type { Assessment } from "../problems/assessment.ts";
import type { Change, Verdict } from "./change.ts";
import type { Memory, Observation, Target } from "../facts/observation.ts";
import type { Quorum } from "../quorum/quorum.ts";
import type { Refusal } from "../problems/refusal.ts";
import type { SettingChange } from "../settings/settings.ts";
import type { Stranding } from "../network/clients.ts";
import type { Exclusions } from "./exclusions.ts";

/** The result of one check of a service. */
export interface CheckResult {
  readonly seen: Observation;
  readonly verdict: Verdict;
  readonly assessment?: Assessment;
  /** The desired state, including the spares that currently replace members. Defaults to the state in the config. */
  readonly target?: Target;
  readonly memory: Memory;
  readonly exclusions?: Exclusions | undefined;
  /** The wall-clock time of the check, in milliseconds since 1970. */
  readonly wallMs: number;
}

export interface PlannedStep {
  readonly id: string;
  readonly title: string;
  /** The node on which the step is expected to run, or "management". */
  readonly on: string;
  /** The step's effect in one word, such as "registersLearner", "nothing" or "waits". */
  readonly effect: string;
  /** The exact command. A value that does not exist yet appears as a placeholder, such as `<id of n4>`. */
  readonly command?: string;
  /**
   * The command in a form that an operator can run: it defines the shell functions that it calls, and computes values
   * such as member ids.
   */
  readonly runbook?: string;
  /** The node on which an operator runs `runbook`, if that differs from `on`. */
  readonly runbookOn?: string;
  /** Why it is safe to repeat the step: "unless n4 is recorded", or "idempotent". */
  readonly guard?: string;
  /** Active units that systemd stops or restarts together with the service in this step (S29). */
  readonly stops?: readonly string[];
  /** The step stops the running process on its node, and starts it again. */
  readonly restarts?: true;
  /** True if the step's guard shows that the step is already done. */
  readonly skip: boolean;
}

export interface PlannedChange {
  readonly change: Change;
  /**
   * True for the first change, which is planned from the observed state. Later changes are planned from a predicted
   * state.
   */
  readonly exact: boolean;
  /** The state that is expected when this change begins. */
  readonly before?: Observation;
  readonly steps: readonly PlannedStep[];
  /** The settings that this change writes for an existing member. Omitted if there are none. */
  readonly settings?: readonly SettingChange[];
  /** What the operator must also change in another tool that owns files of the members. Omitted if there is nothing. */
  readonly otherOwner?: readonly string[];
  /** The clients that this change would leave with too few member addresses (S31). Omitted if there are none. */
  readonly clients?: Stranding;
  readonly quorumAfter: Quorum;
}

/** The id of a plan, and the changes that it approves. */
export interface PlanApproval {
  readonly id: string;
  /** An interrupted run has already recorded this id. */
  readonly isBegun: boolean;
  readonly changes: readonly PlannedChange[];
  /** The work that the id approves too, although its changes cannot be planned now. */
  readonly unplanned?: readonly string[];
}

export interface ServicePlan {
  readonly name: string;
  readonly plugin: string;
  /** The case of the first change, "steady", "refused", "quorumLost" or "waiting". */
  readonly case: string;
  readonly seen: Observation;
  /** The assessment of the state before the first change. */
  readonly assessment?: Assessment | undefined;
  readonly changes: readonly PlannedChange[];
  readonly refusals: readonly Refusal[];
  /** The planned work that waits for its time after these changes. Omitted if there is none. */
  readonly deferred?: readonly Refusal[];
  /** `apply` may make further changes, which cannot be planned until the listed changes are done. */
  readonly isPartial?: true;
}
