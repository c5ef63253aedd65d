import type {
  HostNode,
  Identity,
  NodeFacts,
  RecordedMember,
  ServiceView,
} from "../../../model/facts/node.ts";
import type { Member, Observation } from "../../../model/facts/observation.ts";
import type { Refusal } from "../../../model/problems/refusal.ts";
import type { Tri } from "../../../model/facts/tri.ts";
import type { Command } from "../../dsl/command.ts";
import type { Asks } from "../asks.ts";
import type { Version } from "../../formats/version.ts";

/** How members join, and what the members know about each other. */
export interface MembershipCapability {
  /**
   * Whether a node may join with this release, whose minor version is older than that of every member. "no" refuses every join.
   * "unknown" refuses a new member, but not a repair. If omitted, only `forbids` judges versions.
   */
  admitsOlder?(installed: Version, seen: Observation): Tri;
  /**
   * Whether a learner is in sync with the leader. Both views come from the same observation. Needed unless members join as
   * voters.
   */
  caughtUp(learner: ServiceView, leader: ServiceView): Tri;
  /** Whether a new member is a learner first (S8), or a voter as soon as it has the data. Default: `learner`. */
  readonly joinsAs?: "learner" | "voter";
  /**
   * Member ids are names, which can be reused. A node that leaves and comes back has the same id, and its old data is pruned
   * like that of any former member. If omitted, no id is reused, and old data of a current member is kept.
   */
  readonly namesMembers?: true;
  /**
   * Says when a node gets an id that no earlier disk has: `always`, or `onJoin` if `repairWiped` keeps the id. With it,
   * Quorate repairs reinstalled hosts, and replaces a member whose line in the config was replaced. If omitted or undefined,
   * an operator has to do both.
   */
  newIds?(seen: Observation): "always" | "onJoin" | undefined;
  /** How a node gets another name before it joins. A service with `namesMembers` needs this for `newIds`. */
  readonly renaming?: {
    /** The name with which the node would join. */
    nameOn(node: HostNode, seen: Observation): string;
    /** Stores the name on the node. From then on, `read` returns it as `newName`. */
    command(node: HostNode, name: string, seen: Observation): Command;
    /** Gets the `newName` of each check, so that `placeOn` and the next check can use it. */
    follow(node: HostNode, newName: string | undefined): void;
  };
  /** For a service in which a removed member can add itself again (S17). */
  readonly selfJoin?: {
    /** The setting that allows this, for messages. */
    readonly setting: string;
    /** Refuses to fence a desired node that has lost its vote to such a member. */
    displaced(node: HostNode, seen: Observation): Refusal | undefined;
  };
  /**
   * For a service that lists a member by only a part of the id on its disk: the complete id, from the facts of all nodes. Any other
   * id is returned as it is. If omitted, listed ids are complete.
   */
  completeId?(listed: Identity, nodes: readonly NodeFacts[]): string;
  /** For a cluster id that has several parts: a sentence on what two different ids share, and how that can happen. */
  compareClusterIds?(one: string, other: string): string | undefined;
  /**
   * Parses the new member list from the output of a command that changed it, which saves a check. If omitted or undefined,
   * the output has no list. `before` is the list before the command, for output that only names the change.
   */
  recordIn?(output: string, before?: readonly RecordedMember[]): readonly RecordedMember[] | undefined;
  /** The ids with which an installer configures members, for the inventory and for `provision`. Default: their names. */
  readonly installerIds?: {
    of(member: Member): string;
    /** The id that a node is going to join with, if it is known. `replaced`: the member whose place it takes. */
    toJoin(node: HostNode, seen: Observation, replaced: Member | undefined): string | undefined;
  };
  /** The `diskId` of its `ServiceLayout`. If omitted, the service cannot have `provision`. */
  readonly diskId?: string;
  /**
   * Shell text that runs on the node of a healthy member, and asks about members whose own nodes cannot be reached (S4).
   * If omitted, the health of those members is unknown.
   */
  askPeers(members: readonly RecordedMember[], from: HostNode): string;
  /** Set by `definePlugin` if the plugin has left `askPeers` out. */
  readonly lacksAskPeers?: true;
  readPeers(asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>>;
}
