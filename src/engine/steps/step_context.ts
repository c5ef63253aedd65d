/**
 * The context that the steps of one change share: the view, the locks, the deadline and the event sink.
 *
 * @module
 */
import type { Session } from "../../model/io/fleet.ts";
import type { Failure, Happening } from "../../model/runs/event.ts";
import type { Refusal } from "../../model/problems/refusal.ts";
import type { Memory, Observation, UndeclaredEffect } from "../../model/facts/observation.ts";
import type { Lease } from "../locks/lease.ts";
import type { Locks } from "../locks/node_locks.ts";
import type { ServiceRun } from "../outside.ts";
import type { View } from "../view/view.ts";
import type { StepCheckName } from "../../plan/additions.ts";
import type { Effect } from "../../playbook/dsl/effect.ts";
import type { Step } from "../../playbook/dsl/step.ts";

/** What steps need of the monitor in monitor.ts. */
export interface Monitoring {
  /** Set if the newest check shows that the service has become worse: the reason why a wait has to end. */
  readonly worse: string | undefined;
  /** Tells the monitor that a step is sending its command to these nodes. Dispose the result when the command has ended. */
  runs(effect: Effect, on: readonly string[]): Disposable;
  /** Tells the monitor that the cluster has settled, so that it watches the restarted members again. */
  settled(seen: Observation): void;
}

/** What steps need of check_ahead.ts. Dispose a result to end its checks. */
export interface CheckingAhead {
  /** Checks ahead while the step's command runs, or while the step waits. */
  during(step: Step): Disposable | undefined;
  /** Checks ahead while the step is verified. Its effect must be recorded in the view by then. */
  after(step: Step): Disposable | undefined;
}

/** Checks that run in parallel with the steps; see join_checks.ts. */
export interface ParallelChecks {
  /** The refusal that a check has found so far, if any. It ends any waiting step. */
  readonly refusal: Refusal | undefined;
}

/** Why a step does not run. Undefined if it may run. */
export type StepCheckResult = EarlyEnd | Skipped | undefined;
export type StepCheck = (step: Step) => StepCheckResult | Promise<StepCheckResult>;
/** The checks before each step, by their names in `src/plan/additions.ts`. */
export type StepChecks = { readonly [Name in StepCheckName]?: StepCheck };

export interface Execution {
  readonly run: ServiceRun;
  readonly view: View;
  readonly locks: Locks;
  readonly lease: Lease;
  readonly emit: (event: Happening) => void;
  readonly stop: AbortSignal;
  /** The deadline of the run, on the monotonic clock. */
  readonly deadlineAt: number;
  /** The id of the member that the change removes as dead. If it returns, the change is chosen again. */
  readonly dead?: string | undefined;
  /**
   * True if the config asks for this removal or replacement, and it kept at least one current member when the change
   * was chosen (S10).
   */
  readonly keptMember?: boolean;
  /** The members that made no progress before the change, with times by the monotonic clock. */
  readonly knownStalls?: Memory["stalled"];
  /** How long a waiting step tolerates a member that makes no progress. */
  readonly stallLimitMs?: number;
  /**
   * The manager's memory. Setting it makes the run monitor the whole service during waits. It is omitted where other
   * runs can repair the service meanwhile.
   */
  readonly monitored?: Memory | undefined;
  readonly monitor?: Monitoring | undefined;
  readonly checkAhead?: CheckingAhead;
  /** The ids of the members from which the steps transfer leadership. */
  readonly formerLeaders?: readonly string[];
  /**
   * `before` is the host's boot id when an earlier run sent the reboot of this change. `note` stores a boot id for the
   * next run.
   */
  readonly reboot?: { readonly before: string | undefined; note(boot: string): Promise<void> };
  /**
   * The declared effects of all steps, with which each command's result is compared (S13). `onViolation` stores a
   * mismatch for the next runs.
   */
  readonly declared?: {
    readonly effects: readonly Effect[];
    readonly isTask: boolean;
    onViolation(finding: Omit<UndeclaredEffect, "change">): Promise<void>;
  };
  /** Derived values that belong to this change, such as a signed certificate. Events show only their keys. */
  readonly values?: ReadonlyMap<string, string>;
  /** Signs the request for a certificate file, and adds the result to `values`. Returns a note for the operator, or why it failed. */
  sign?(file: string, request: string): Promise<string | Omit<Failure, "on">>;
  readonly parallelChecks?: ParallelChecks;
  readonly stepChecks?: StepChecks;
}

/** Why a run was asked to stop. A process signal carries no reason. */
export const whyStopped = ({ reason }: AbortSignal): string =>
  typeof reason === "string" ? reason : "asked to stop";

/** Why no step may begin or be repeated: the run was asked to stop, or its deadline has passed. */
export function whyInterrupted({ stop, run, deadlineAt }: Execution): string | undefined {
  if (stop.aborted) return whyStopped(stop);
  return run.outside.clock.now() > deadlineAt ? "policy.deadline has passed" : undefined;
}

/** The result that ends a waiting step if the service has become worse meanwhile. Undefined otherwise. */
export const outdated = ({ monitor }: Execution): Extract<StepEnd, { kind: "outdated" }> | undefined =>
  monitor?.worse === undefined ? undefined : { kind: "outdated", why: monitor.worse };

/** Why a step must not wait or try any longer. */
export function earlyEnd(execution: Execution): StepEnd | undefined {
  const why = whyInterrupted(execution);
  return why === undefined ? outdated(execution) : { kind: "interrupted", why };
}

/** The change continues without this step. */
export interface Skipped {
  readonly kind: "skipped";
  readonly why: string;
  /** The step's work is not done: the step is optional and has failed, or it is postponed. */
  readonly unfinished?: true;
  readonly isPostponed?: true;
}

/** How a step ended. */
export type StepEnd =
  | { readonly kind: "done" }
  | Skipped
  /** The reason for the change no longer holds, or the service has become worse (`why`). The next check names the next change. */
  | { readonly kind: "outdated"; readonly why?: string }
  /**
   * A rule has refused the step. `sent`: an earlier attempt has requested a membership change, which may still take
   * effect although the attempt failed.
   */
  | { readonly kind: "refused"; readonly refusal: Refusal; readonly sent?: true }
  | { readonly kind: "yielded"; readonly holder: string }
  /**
   * Interrupted by SIGTERM or the deadline. The next run continues the change. `sent`: the step's command has run, but
   * its result is not confirmed.
   */
  | { readonly kind: "interrupted"; readonly why: string; readonly sent?: true }
  | { readonly kind: "failed"; readonly failure: Failure };

/** The end of a step after which no further step begins. */
export type EarlyEnd = Exclude<StepEnd, { readonly kind: "done" | "skipped" }>;

/** The session that holds the lock on a node. */
export async function sessionOn(
  execution: Execution,
  node: string,
): Promise<Session | Extract<StepEnd, { kind: "refused" | "yielded" }>> {
  const reply = await execution.locks.on(node);
  if (reply.kind === "held") return reply.session;
  return reply.kind === "busy"
    ? { kind: "yielded", holder: reply.holder }
    : { kind: "refused", refusal: reply.refusal };
}

/**
 * Ends a step if another manager has the lease, or if its holder is unknown. Call it right before each command that
 * changes something, including an undo.
 */
export async function leaseForbids(
  { lease }: Execution,
): Promise<Extract<StepEnd, { kind: "refused" | "yielded" }> | undefined> {
  const hold = await lease.holds();
  switch (hold.kind) {
    case "held":
      return undefined;
    case "lost":
      return { kind: "yielded", holder: hold.holder };
    case "refused":
      return hold;
  }
}

/** The last lines of a command's output. */
export function lastLines(...outputs: readonly Uint8Array[]): string {
  const text = outputs.map((output) => new TextDecoder().decode(output).trimEnd()).filter((part) =>
    part !== ""
  ).join("\n");
  return text.split("\n").slice(-12).join("\n");
}
