/**
 * The input of `classify`, and the findings from which it chooses a verdict.
 *
 * @module
 */
import type { Case, Change } from "../model/runs/change.ts";
import type { HostNode, NodeFacts } from "../model/facts/node.ts";
import type { Member, Memory, Observation, Removals, Target } from "../model/facts/observation.ts";
import type { Objection, Refusal } from "../model/problems/refusal.ts";
import type { Request } from "../model/runs/request.ts";
import type { Drift, Service, Upgrade } from "../playbook/contract/plugin.ts";
import type { ServiceTask } from "../playbook/dsl/task.ts";
import { retryBackoff } from "../rules/steps/retry_backoff.ts";
import type { Exclusions } from "../model/runs/exclusions.ts";
import type { Assumptions } from "../rules/rule.ts";

/** The part of a plugin's service that `classify` needs. */
export interface Judge extends
  Pick<
    Service,
    | "newIds"
    | "renaming"
    | "selfJoin"
    | "writes"
    | "neededFirst"
    | "hooks"
    | "settingsTable"
    | "configured"
    | "joiner"
    | "nodeTests"
    | "certificates"
    | "placeOn"
    | "hasNodeOptions"
    | "withoutData"
    | "provision"
    | "installerIds"
    | "joinerVersion"
    | "oldestPeer"
    | "consequences"
  > {
  drift(facts: NodeFacts, node: HostNode, member: Member, seen: Observation): Drift;
  readonly cannotRestore?: Service["cannotRestore"];
  readonly claims?: Service["claims"];
  outdated?(facts: NodeFacts): boolean;
  exchanged?(facts: NodeFacts): boolean;
  upgrades?(version: string, seen: Observation, mayGoBack: boolean): readonly Upgrade[] | Refusal;
  forbids(change: Change, seen: Observation): Objection | undefined;
  readonly joinsAs?: "learner" | "voter";
}

/** Whether the plugin lacks this optional capability. */
export const lacks = (judge: Partial<Judge & Pick<Service, Part | "lacks">>, part: Part): boolean =>
  (part in judge && judge[part] === undefined) ||
  (part === "survey" && (judge.lacks?.recover.length ?? 0) > 0);
type Part = "survey" | "cannotRestore";

/** A period in which the manager did not run, in milliseconds since 1970. */
export interface Freeze {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Input {
  readonly target: Target;
  readonly seen: Observation;
  readonly memory: Memory;
  readonly judge: Judge;
  readonly exclusions?: Exclusions | undefined;
  /** Only in an imagined state. */
  readonly assumed?: Assumptions;
  /**
   * The wall-clock time, in milliseconds since 1970. It is used only to delay changes, as in the back-off between
   * tries.
   */
  readonly wallMs: number;
  /** They do not count as the downtime of a member. */
  readonly freezes?: readonly Freeze[] | undefined;
  /** A fresh one-time token for a bootstrap. */
  readonly token: string;
  readonly removals: Removals;
  readonly tasks?: readonly ServiceTask[] | undefined;
  /** False once the run has waited long enough. A finding of the kind `wait` then becomes a refusal. */
  readonly mayWait: boolean;
  /** The operator's request. A request to rebuild is cleared once the member's data is set aside. */
  readonly request?: Request | undefined;
  /** The nodes on which this run has started the service without restoring the quorum in time. */
  readonly startedWithoutQuorum?: readonly string[] | undefined;
}

/** Something that is not as desired: a change to make, a reason not to make it, or a reason to check again. */
export type Finding =
  | { readonly kind: "change"; readonly change: Change }
  | { readonly kind: "refusal"; readonly refusal: Refusal }
  | { readonly kind: "wait"; readonly why: string; readonly refusal: Refusal };

export const due = (change: Change): Finding => ({ kind: "change", change });
export const refused = (refusal: Refusal): Finding => ({ kind: "refusal", refusal });
/** A finding that makes the run wait and check again. `refusal` is reported if the wait times out. */
export const wait = (why: string, refusal: Refusal): Finding => ({ kind: "wait", why, refusal });

/** The change, unless there is a refusal. */
export const dueUnless = (refusal: Refusal | undefined, change: Change): Finding =>
  refusal === undefined ? due(change) : refused(refusal);

export const isChangeOf = <Name extends Case>(
  finding: Finding,
  ...cases: readonly Name[]
): finding is { readonly kind: "change"; readonly change: Extract<Change, { case: Name }> } =>
  finding.kind === "change" && cases.some((name) => name === finding.change.case);

/** The refusal while the change with this key has failed too recently to be tried again. */
export const backoff = (
  { memory, target, wallMs }: Input,
  key: string,
  lastError?: string,
): Refusal | undefined => retryBackoff(memory, key, target.policy.repairTries, wallMs, lastError);

/** Whether the change with this key has used up `policy.repairTries`. */
export const keepsFailing = ({ memory, target }: Input, key: string): boolean =>
  (memory.attempts[key]?.count ?? 0) >= target.policy.repairTries;

export const isDesired = (input: Input, node: string | undefined): boolean =>
  node !== undefined && input.target.desired.some((host) => host.name === node);
export const hostNode = (input: Input, name: string | undefined): HostNode | undefined =>
  name === undefined ? undefined : input.target.nodes.find((node) => node.name === name);
