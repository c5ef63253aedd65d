/**
 * What the cases, tasks and hooks of a playbook get besides their change.
 *
 * @module
 */
import type { CompletedChange } from "../../model/runs/hook_call.ts";
import type { HostNode } from "../../model/facts/node.ts";
import type { Observation } from "../../model/facts/observation.ts";

export interface StepContext {
  readonly seen: Observation;
  readonly desired: readonly HostNode[];
  /** False when the config asks for no snapshots (S18). */
  readonly backup: boolean;
  /** The remaining time for a join, in milliseconds (S8). */
  readonly joinTimeoutMs: number;
}

/** The same with the service. `O` is the type of the plugin's facts. */
export interface CaseContext<O> extends StepContext {
  readonly service: string;
  readonly options: O;
}

/** The node that becomes a member. */
export type JoinFacts<O> = CaseContext<O> & { readonly node: HostNode };

/** The member that leaves. `node` is undefined if its host is not in the config; the host may also be dead. */
export type LeaveFacts<O> = CaseContext<O> & { readonly name: string; readonly node: HostNode | undefined };

/** The member that is about to stop or to leave. `isHealthy` is false if a dead member is removed. */
export type StopFacts<O> = LeaveFacts<O> & { readonly isHealthy: boolean };

/** The member that serves again. */
export type StartFacts<O> = JoinFacts<O> & { readonly name: string };

/** The argument of `afterChange`. `node` is the changed node, if the config has it. `seen` is the state before the change. */
export type ChangeFacts<O> = CaseContext<O> & CompletedChange & { readonly node: HostNode | undefined };
