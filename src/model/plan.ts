/**
 * A plan as data: what `apply` would do, rendered by `plan` as text, JSON, YAML or a shell runbook.
 *
 * @module
 */
import type { Assessment } from "./assessment.ts";
import type { Change, Verdict } from "./change.ts";
import type { Memory, Observation, Target } from "./observation.ts";
import type { Quorum } from "./quorum.ts";
import type { TestedPath } from "./path_matrix.ts";
import type { Refusal } from "./refusal.ts";
import type { SettingChange } from "./settings.ts";
import type { Stranding } from "./clients.ts";

/** The result of one check of a service. */
export interface CheckResult {
  readonly seen: Observation;
  readonly verdict: Verdict;
  readonly assessment?: Assessment;
  /** Has the spares that stand in for members. Left out: the target of the config. */
  readonly target?: Target;
  readonly memory: Memory;
  /** By node: what it lacks to join. */
  readonly lacking?: Readonly<Record<string, Refusal>>;
  /** The connections that the network check has tried (S28). */
  readonly testedPaths?: readonly TestedPath[];
  /** The wall clock of the check, in milliseconds since 1970. */
  readonly wallMs: number;
}

export interface PlannedStep {
  readonly id: string;
  readonly title: string;
  /** The node on which it is expected to run, or "management". */
  readonly on: string;
  /** One word for what it does ("registersLearner", "nothing", "waits", …). */
  readonly effect: string;
  /** The exact command; a value that does not exist yet stands as `<id of n4>`. */
  readonly command?: string;
  /** The command for an operator's shell: it includes its functions, and computes its late values. */
  readonly runbook?: string;
  /** The node on which an operator runs `runbook`, if that differs from `on`. */
  readonly runbookOn?: string;
  /** Why doing it twice is safe: "unless n4 is recorded", "idempotent". */
  readonly guard?: string;
  /** Active units that systemd stops or restarts together with the service in this step (S29). */
  readonly stops?: readonly string[];
  /** It stops the running process on its node, and starts it again. */
  readonly restarts?: true;
  /** The guard says that it is already done. */
  readonly skip: boolean;
}

export interface PlannedChange {
  readonly change: Change;
  /** True for the first change: it is what runs now. Later ones follow from what is expected. */
  readonly exact: boolean;
  /** The state that is expected when it begins. */
  readonly before?: Observation;
  readonly steps: readonly PlannedStep[];
  /** The settings that it writes for an existing member. Left out: none. */
  readonly settings?: readonly SettingChange[];
  /** What to change in another tool that owns files of the members. Left out: nothing. */
  readonly otherOwner?: readonly string[];
  /** Left out: it leaves every known client with enough addresses (S31). */
  readonly clients?: Stranding;
  readonly quorumAfter: Quorum;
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
  /** `apply` may make further changes, which cannot be planned before these are made. */
  readonly isPartial?: true;
}
