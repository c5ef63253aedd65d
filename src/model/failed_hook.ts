/**
 * The record of a hook that is outstanding after a change. The nodes do not show that, so without this record no later run
 * would notice it.
 *
 * @module
 */
import type { HookCall } from "./hook_call.ts";
import type { Member, Observation } from "./observation.ts";

export interface FailedHook extends HookCall {
  /** The outcome of the hook's first incomplete step. */
  readonly why: string;
  /** The wall-clock time of the failure. */
  readonly atMs: number;
}

/** The failed hooks of one service. Both methods throw if the state directory cannot be used. */
export interface FailedHooks {
  read(): readonly FailedHook[];
  write(hooks: readonly FailedHook[]): Promise<void>;
}

export const hookText = ({ hook, node, change }: HookCall): string =>
  `${hook} for ${change === undefined ? node : `"${change.title}"`}`;

/** For an outstanding `afterStart`. */
export const drainedText = ({ node, why }: FailedHook): string =>
  `${node} may still be drained, because its hook afterStart has not succeeded: ${why}`;

/** The name by which hooks know a member. */
export const hookSubjectOf = (member: Member): string => member.node ?? (member.name || member.id);

export const memberOfHook = ({ node }: Pick<HookCall, "node">, seen: Observation): Member | undefined =>
  seen.members.find((member) => hookSubjectOf(member) === node);

/** The node has left since its join, or has returned since it left. The hook would now report the opposite of what is true. */
export function isObsolete(call: HookCall, seen: Observation): boolean {
  if (seen.state !== "held" || call.hook === "afterChange") return false;
  const isMember = memberOfHook(call, seen) !== undefined;
  return call.hook === "afterLeave" ? isMember : !isMember;
}

/** Whether an operator should know that this hook is outstanding. A member in maintenance is meant to be drained. */
export function isOverdue(call: HookCall, seen: Observation): boolean {
  const isInMaintenance = call.hook === "afterStart" && seen.nodes[call.node]?.hold !== undefined;
  return !isInMaintenance && !isObsolete(call, seen);
}

/** Whether clients may be sent to the member of this node: it serves, and nothing is about to stop it. */
export function isBackInService(node: string, seen: Observation): boolean {
  const member = memberOfHook({ node }, seen);
  if (seen.state !== "held" || member?.health !== "healthy" || member.role === "learner") return false;
  const { hold, rebootPending, shutdownScheduled } = seen.nodes[node] ?? {};
  return hold === undefined && !rebootPending && !shutdownScheduled;
}
