/**
 * An effect declares what a step does. The safety rules predict the quorum from it, the simulator applies it, and the
 * engine compares it with what really happened.
 *
 * @module
 */
import type { HostNode, Intent } from "../../model/facts/node.ts";

/**
 * How a member would start without data. `new`: it forms a cluster, so its unit is disabled. `existing`: it joins, and the
 * marks of a bootstrap are deleted. `formed`: its bootstrap has finished. The last two enable the unit.
 */
export type Join = "new" | "existing" | "formed" | "unchanged";

/** `elects`: no command transfers leadership first, so the step may stop the leader. The leader still comes last (S11). */
interface Election {
  readonly elects?: true;
}

/**
 * How a starting node joins.
 *
 * `votes`: no step registers the member first. It copies the data and then becomes a voter automatically, so its vote is
 * counted from its start.
 *
 * `learns`: no step registers it either, but it is a learner from its start until a step promotes it.
 *
 * `inherits`: it takes the id of this member, which is down and stays in the member list.
 *
 * `listens`: it opens all its ports as a learner, so they can be tested while it copies the data (S28).
 */
interface Vote {
  readonly listens?: true;
  readonly votes?: true;
  readonly learns?: true;
  readonly inherits?: string;
}

/**
 * `stopsFirst`: a running process is stopped first, although the quorum may need it. The rules do not refuse that, so the
 * operator must have allowed the outage. The member must still prove that it could start again (S12).
 */
interface Outage {
  readonly stopsFirst?: true;
}

/** Members with expired certificates that are restarted at the same time. See `src/rules/quorum/s06_joint_restart.ts`. */
export interface JointRestart {
  /** The nodes that can run with valid certificates afterwards. */
  readonly valid: readonly string[];
  /** The desired nodes. They count as the voters if no node knows the voters. */
  readonly desired: readonly string[];
}

export type Effect =
  /** `tries`: the node of a preflight. It tests whether the service can start there, and refuses if it cannot (S12). */
  | { readonly does: "nothing"; readonly tries?: string; readonly once?: true }
  /** Writes the bootstrap intent, outside the data directory. */
  | { readonly does: "intends"; readonly node: string; readonly intent: Intent }
  /**
   * Writes the service's configuration. `join`: how the member would join if it next started without data. `program`: the
   * version that the next start runs. `certificates`: it writes TLS files or their marks. `newName`: the name with
   * which the node joins from now on.
   */
  | {
    readonly does: "configures";
    readonly node: string;
    readonly join: Join;
    readonly program?: string;
    readonly newName?: string;
    readonly certificates?: true;
  }
  /** Starts the process. `new` also marks the node as started, in the same shell, before the start. */
  | { readonly does: "starts"; readonly node: string; readonly as: "new" | "existing" | "itself" }
    & Vote
    & Outage
  | { readonly does: "restarts"; readonly node: string; readonly jointly?: JointRestart } & Election
  /** The member keeps running, and does not serve until the command ends, as during a defragmentation. */
  | { readonly does: "pauses"; readonly node: string } & Election
  /** Reboots the host. The command is sent once, and the step ends when the host has another boot id. */
  | { readonly does: "reboots"; readonly node: string } & Election
  /**
   * Does anything to a host that is in maintenance. The command is sent once, and the step does not wait for the host.
   * `reboots`: it is a reboot.
   */
  | { readonly does: "maintains"; readonly node: string; readonly reboots?: true }
  /** Does anything to a node that is fenced, and has no data: the config's `provision` command. */
  | { readonly does: "provisions"; readonly node: string }
  /** Does anything to the service on a host that `quorate check --on` has found empty. The rules refuse it for a real service. */
  | { readonly does: "tests"; readonly node: string }
  /** Deletes the latch of a cluster that was destroyed, so that a new one may be formed (S1). */
  | { readonly does: "forgets"; readonly node: string; readonly cluster: string }
  /** Stops the process, checks that none is left, and keeps it from starting again. */
  | { readonly does: "fences"; readonly node: string }
  | { readonly does: "unfences"; readonly node: string }
  /**
   * Renames the data directory within its parent folder. `whose`: the member id that the data must have, or `pristine`, or
   * `any` for any stale data. `rebuilds`: the member stays, and gets its data again from the others.
   */
  | { readonly does: "setsAside"; readonly node: string; readonly whose: string; readonly rebuilds?: true }
  /** Deletes data that was set aside (S14). */
  | { readonly does: "prunes"; readonly node: string; readonly paths: readonly string[] }
  | { readonly does: "latches"; readonly node: string }
  /** Deletes the latch of a removed member, whose node joins with a new id. */
  | { readonly does: "unlatches"; readonly node: string }
  /** Removes the start guard from units that are not the service's. */
  | { readonly does: "unguards"; readonly node: string }
  /**
   * Activates the prepared data of a single-voter cluster, and sets the old data aside. The latch is written first; from
   * then on, the `former` clusters are replaced (S19).
   */
  | {
    readonly does: "succeeds";
    readonly node: string;
    readonly former: readonly string[];
  }
  /** Deletes the bootstrap intent, once the cluster is formed and latched. */
  | { readonly does: "formed"; readonly node: string }
  | { readonly does: "registersLearner"; readonly node: string }
  | { readonly does: "promotes"; readonly node: string }
  | { readonly does: "removes"; readonly member: string } & Election
  | { readonly does: "movesLeaderFrom"; readonly member: string }
  | { readonly does: "updatesPeerUrl"; readonly member: string; readonly peerUrl: string };

export const nothing: Effect = { does: "nothing" };
/**
 * A preflight: the node tests whether the service can start there, and changes nothing. An old result is renewed before the
 * members change. Set `once` for a test that is too costly for that.
 *
 * To refuse the change until the next run, the step fails, and ends its standard error with three lines:
 * `quorate-refuses`, the problem, and the fix. The shell function `quorate_refuse` does that.
 */
export const preflightOn = (node: HostNode, options: { readonly once?: true } = {}): Effect => ({
  does: "nothing",
  tries: node.name,
  ...options,
});
/** The node on which this effect is a preflight, if it is one. */
export const preflightNodeOf = (effect: Effect): string | undefined =>
  effect.does === "nothing" ? effect.tries : undefined;
type Plain =
  | "restarts"
  | "fences"
  | "unfences"
  | "latches"
  | "unlatches"
  | "formed"
  | "registersLearner"
  | "promotes";
/** An effect that has no field but its node. */
export const effect = (does: Plain, node: HostNode): Effect => ({ does, node: node.name });
export const starts = (
  node: HostNode,
  as: "new" | "existing" | "itself",
  how: Vote & Outage = {},
): Effect => ({
  does: "starts",
  node: node.name,
  as,
  ...how,
});
export const configures = (node: HostNode, join: Join): Effect => ({
  does: "configures",
  node: node.name,
  join,
});
/** Installs another version of the service. The running process is not affected. */
export const installs = (node: HostNode, program: string): Effect => ({
  does: "configures",
  node: node.name,
  join: "unchanged",
  program,
});
export const setsAside = (node: HostNode, whose: string): Effect => ({
  does: "setsAside",
  node: node.name,
  whose,
});
export const removes = (member: { readonly id: string }, how: Election = {}): Effect => ({
  does: "removes",
  member: member.id,
  ...how,
});
export const restarts = (node: HostNode, how: Election = {}): Effect => ({
  does: "restarts",
  node: node.name,
  ...how,
});
export const pauses = (node: HostNode): Effect => ({ does: "pauses", node: node.name });
/**
 * The command reboots the host. It is sent once, and is complete when the host has a new boot id and the service runs.
 * Meanwhile a marker file on the node prevents a second reboot, and the stop of any other member.
 */
export const reboots = (node: HostNode): Effect => ({ does: "reboots", node: node.name });
export const movesLeaderFrom = (member: { readonly id: string }): Effect => ({
  does: "movesLeaderFrom",
  member: member.id,
});
