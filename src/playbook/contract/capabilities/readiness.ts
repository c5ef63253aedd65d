import type { HostNode, NodeFacts } from "../../../model/node.ts";
import type { Observation } from "../../../model/observation.ts";
import type { Emergency } from "../../../model/readiness.ts";
import type { Command } from "../../dsl/command.ts";

/** Tests what backups, repairs and recoveries need, while the cluster is healthy. What `forbids` refuses needs no test here. */
export interface ReadinessCapability {
  /** The tests for the node of a healthy voter. */
  memberNeeds?(node: HostNode, seen: Observation): readonly Need[];
  /**
   * The tests for a node that is to join: a spare, a new member, or one that has lost its data. They run before the first write to
   * that node: those for `replace` before an `add` or a `replace`, and those for `repair` before a `rebuild` or a `repairWiped`.
   */
  spareNeeds?(node: HostNode, seen: Observation): readonly Need[];
  /** What `quorate audit` needs to know about the settings of a healthy voter. */
  outlook?(node: HostNode, facts: NodeFacts, seen: Observation): Outlook;
}

/** What a member's own settings make of failures that have not happened. */
export interface Outlook {
  /** Without the start guard. Left out: it exits if the service has no `dataFiles`, and is unknown otherwise. */
  readonly emptyStart?: EmptyStart;
  /** Why its next start would fail or do harm, each with what helps. */
  readonly startFaults?: readonly string[];
  /** The setting with which it acknowledges writes that are not on the disk. */
  readonly unflushed?: string | undefined;
  /** Also with certificates that `certificates` does not describe. */
  readonly usesTls?: boolean;
  /** What a check would find once the database has reached its quota. */
  readonly whenFull?: Pick<NodeFacts, "details" | "notices"> | undefined;
}

/** What a member does at a start on an empty disk. `asksFirst`: it exits if another member answers, and else forms the cluster again. */
export interface EmptyStart {
  readonly does: "exits" | "asksFirst" | "foundsCluster" | "votes" | "unknown";
  readonly why: string;
}

/** Something that an emergency needs on a node: a tool, a path, or a permission. */
export interface Need {
  /** Lower-case letters and hyphens. */
  readonly id: string;
  readonly neededFor: readonly Emergency[];
  /** One of `spareNeeds` that the members of a new cluster have too. `seen` has no members then. */
  readonly atBootstrap?: true;
  /** It compares with a healthy member, or reads its data. So `recover` and `restore` do not repeat it before they start. */
  readonly ofRunningMember?: true;
  /** An obstacle is a limit of an ordinary, healthy cluster. `init` and `audit` report it, and `status` does not warn. */
  readonly byDesign?: true;
  /**
   * Runs on the node like the command of a step, with `$service`, `$node`, `$unit` and `$dir` set. It must change nothing, and
   * should end within a second. It reports an obstacle with `quorate_refuse WHAT FIX`.
   */
  readonly test: Command;
}
