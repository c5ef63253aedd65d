/**
 * What a rule is, and what it may read. `rules.ts` lists the rules.
 *
 * @module
 */
import type { Change } from "../model/runs/change.ts";
import type { HostNode, NodeFacts } from "../model/facts/node.ts";
import type { Member, Memory, Observation, Removals, Target } from "../model/facts/observation.ts";
import type { Objection, Refusal } from "../model/problems/refusal.ts";
import type { Request } from "../model/runs/request.ts";
import type { RiskName } from "../model/problems/risk.ts";
import type { Service } from "../playbook/contract/plugin.ts";
import type { JointRestart } from "../playbook/dsl/effect.ts";
import type { Exclusions } from "../model/runs/exclusions.ts";

/**
 * The part of Quorate that carries out a change.
 *
 * - `loop`: the loop of `apply`, which also handles requests such as `restart`, `rebuild` and `maintain`.
 * - `certificates`: writes TLS files, which needs no quorum.
 * - `expiredRestart`: restarts members that run with expired certificates.
 * - `hostWork`: reboots a host that is in maintenance, or runs an operator's command there.
 * - `backup`, `forget`: those commands. `recovery`: `recover` and `restore`.
 */
export type ChangePath =
  | "loop"
  | "backup"
  | "certificates"
  | "expiredRestart"
  | "hostWork"
  | "forget"
  | "recovery";

/** What a prediction assumes, although the plugin still sees the facts from before. */
export interface Assumptions {
  /** The nodes on which the `provision` command has run, and may have installed what they lack. */
  readonly provisioned?: readonly string[];
  /** The limitations that are removed, by the `what` of their reason. */
  readonly supported?: readonly string[];
}

/** The real or imagined state of a service. */
export interface RuleInput {
  readonly target: Target;
  readonly seen: Observation;
  readonly memory: Memory;
  readonly judge:
    & Pick<Service, "forbids" | "drift" | "writes" | "certificates" | "placeOn" | "joinsAs" | "ports">
    & Pick<Service, "settingsTable" | "configured" | "joiner" | "nodeTests">;
  readonly exclusions?: Exclusions | undefined;
  /** Only in an imagined state. */
  readonly assumed?: Assumptions;
  /** The wall clock, in milliseconds since 1970. */
  readonly wallMs: number;
  readonly request?: Request | undefined;
  /**
   * The part of Quorate that makes the change. Defaults to `recovery` for a recovery or a restore, and to `loop`
   * otherwise.
   */
  readonly path?: ChangePath;
  /** Set if members with expired certificates are restarted at the same time. */
  readonly jointly?: JointRestart | undefined;
}

/** Limits a rule to some of the paths that make changes. Without either field, the rule applies on every path. */
export interface RuleScope {
  readonly only?: readonly ChangePath[];
  readonly except?: readonly ChangePath[];
}

/**
 * A rule about the whole service. `cluster`: is this cluster really the service? `pause`: has the operator suspended
 * its changes?
 */
interface ServiceRule extends RuleScope {
  readonly about: "cluster" | "pause";
  readonly check: (input: RuleInput) => Objection | undefined;
}

/** A rule about one node. `node`: can Quorate run commands on the node? `start`: can a member also be started there? */
interface NodeRule {
  readonly about: "node" | "start";
  readonly check: (node: Pick<HostNode, "name">, facts: NodeFacts | undefined) => Refusal | undefined;
}

/** A rule about one change. `change`: is the change safe? `policy`: may a safe change be made now? */
export interface ChangeRule extends RuleScope {
  readonly about: "change" | "policy";
  readonly check: (input: RuleInput, change: Change) => Objection | undefined;
  /** If this rule objects, the later rules are not evaluated, because their advice would not help. */
  readonly isFinal?: true;
  /**
   * An operator may override this rule's objections with `--accept`. `ruleKinds` must list this risk for the
   * objection's `rule`.
   */
  readonly risk?: RiskName;
}

/** A member that is to be removed. */
export interface Leaving {
  readonly member: Member;
  /** The new node that takes its place. */
  readonly successor: HostNode | undefined;
  readonly removals: Removals;
}

/** A rule about a member that leaves, by a removal or a replacement. Only the first objection is reported. */
interface LeavingRule {
  readonly about: "leaving";
  readonly check: (input: RuleInput, leaving: Leaving) => Refusal | undefined;
}

export type Rule = ServiceRule | NodeRule | LeavingRule | ChangeRule;
