import type { Change, VersionChange } from "../../../model/runs/change.ts";
import type { HostNode, NodeFacts } from "../../../model/facts/node.ts";
import type { Observation } from "../../../model/facts/observation.ts";
import type { Refusal } from "../../../model/problems/refusal.ts";
import type { Step } from "../../dsl/step.ts";

/** Moves members to the `version:` of the config. */
export interface UpgradeCapability {
  /**
   * Whether the binary on this node was replaced, and the former one can be put back. An unhealthy member with the new
   * binary is repaired like one that has exited, because systemd may not notice that it hangs. If omitted, no binary counts as
   * replaced.
   */
  exchanged?(facts: NodeFacts): boolean;
  /**
   * The members to upgrade next on the way to `version`, which is `version:` of the config as it is written. A refusal if
   * this version cannot be reached. `mayGoBack`: downgrades are allowed. If omitted, the service cannot be upgraded.
   */
  upgrades?(version: string, seen: Observation, mayGoBack: boolean): readonly Upgrade[] | Refusal;
  /** The oldest version that can be in one cluster with `version`, such as "3.5". If omitted, no limit is known. */
  oldestPeer?(version: string): string | undefined;
  /** Lets a repair give a member the version that it had, while an upgrade is paused. If omitted, it gets the installed one. */
  readonly joinerVersion?: {
    /** The steps that install a version on a node without a running member. None if that is not possible. */
    install(node: HostNode, version: string, seen: Observation): readonly Step[];
    /** Whether members with the `others` versions would reject one that joins with `version`. Default: they would not. */
    isRejected?(version: string, others: readonly string[], join: Change): boolean;
  };
}

/** One upgrade of one member, on the way to the version of the config. */
export interface Upgrade extends VersionChange {
  /** `to` is the earlier version: a downgrade. */
  readonly down?: true;
}
