import type { HostNode, RecordedMember, ServiceView } from "../../../model/node.ts";
import type { Tri } from "../../../model/tri.ts";
import type { Asks } from "../plugin.ts";

/** How members join, and what the members know about each other. */
export interface MembershipCapability {
  /** A learner is in sync with the leader, both seen in this observation. Needed unless members join as voters. */
  caughtUp(learner: ServiceView, leader: ServiceView): Tri;
  /** A new member is a learner first (S8), which is what leaving this out says; or a voter as soon as it has the data. */
  readonly joinsAs?: "learner" | "voter";
  /**
   * Member ids are names, which can be given again: a node that leaves and comes back has the same one, and its old data is pruned like
   * that of any former member. Left out: no id comes again, and old data of a current member is kept.
   */
  readonly namesMembers?: true;
  /**
   * The members in the answer of a command that has just changed them, where the service gives them after the change: saves
   * the look that would ask for them. Undefined, or left out: the answer does not say. `before`: the members as they were
   * counted right before the command, for an answer that only says what has changed.
   */
  recordIn?(output: string, before?: readonly RecordedMember[]): readonly RecordedMember[] | undefined;
  /** Shell text for the node of a healthy member: it asks about members whose own nodes cannot be reached (S4). Left out: unknown. */
  askPeers(members: readonly RecordedMember[], from: HostNode): string;
  readPeers(asks: Asks, members: readonly RecordedMember[]): Readonly<Record<string, Tri>>;
}
