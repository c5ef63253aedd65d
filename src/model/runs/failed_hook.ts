/**
 * The record of a playbook's hook that has not succeeded after a change. The nodes show no trace of a failed hook, so
 * without this record no later run would notice it.
 *
 * @module
 */
import type { HookCall } from "./hook_call.ts";
import type { Member, Observation } from "../facts/observation.ts";

export interface FailedHook extends HookCall {
  /** The outcome of the hook's first incomplete step. */
  readonly why: string;
  /** The wall-clock time of the failure. */
  readonly atMs: number;
  /** Set for an `afterJoin` or `afterLeave` that later runs repeat. An entry without it is left to an operator. */
  readonly repeat?: Repeat | undefined;
}

export interface Repeat {
  /** The ids of the steps that have succeeded. They are not repeated. */
  readonly done: readonly string[];
  /** How often the hook has ended without success. It is 0 in an entry that was written in case its run is killed. */
  readonly tries: number;
  /** The id of the member that leaves. Unlike the member's name, it does not depend on the config. */
  readonly member?: string | undefined;
}

/** The failed hooks of one service. Both methods throw if the state directory cannot be used. */
export interface FailedHooks {
  read(): readonly FailedHook[];
  write(hooks: readonly FailedHook[]): Promise<void>;
}

export const hookText = ({ hook, node, change }: HookCall): string =>
  `${hook} for ${change === undefined ? node : `"${change.title}"`}`;

/** The warning about a hook that has not succeeded. */
export const outstandingText = (entry: FailedHook): string =>
  entry.hook === "afterStart"
    ? `${entry.node} may still be drained, because its hook afterStart has not succeeded: ${entry.why}`
    : `the hook ${hookText(entry)} has not succeeded: ${entry.why}`;

/** Whether later runs repeat this hook without an operator. */
export const isRepeated = ({ hook, repeat }: FailedHook): boolean =>
  hook === "afterStart" || repeat !== undefined;

/** The name that is passed to hooks for a member: its node, or else its name or id. */
export const hookSubjectOf = (member: Member): string => member.node ?? (member.name || member.id);

export const memberOfHook = ({ node }: Pick<HookCall, "node">, seen: Observation): Member | undefined =>
  seen.members.find((member) => hookSubjectOf(member) === node);

/**
 * Whether the member has left since its join, or has returned since it left. The pending hook would then report the
 * opposite of what is true.
 */
export function isObsolete(call: HookCall, seen: Observation): boolean {
  if (seen.state !== "held" || call.hook === "afterChange") return false;
  const member = memberOfHook(call, seen);
  // The change that completes the join runs the hook.
  if (call.hook === "afterJoin" && member?.role === "learner") return true;
  const isMember = member !== undefined;
  return call.hook === "afterLeave" ? isMember : !isMember;
}

/** Whether an operator should know that this hook is outstanding. A member in maintenance is meant to be drained. */
export function isOverdue(entry: FailedHook, seen: Observation): boolean {
  const isInMaintenance = entry.hook === "afterStart" && seen.nodes[entry.node]?.hold !== undefined;
  return !isInMaintenance && !isObsolete(entry, seen) && !awaitsItsChange(entry, seen);
}

/** Whether the entry was written in advance, and its join or removal has not taken place. */
export const awaitsItsChange = (entry: FailedHook, seen: Observation): boolean =>
  entry.repeat?.tries === 0 && !isTrueNow(entry, seen);

/** Whether the cluster is in the state that the hook announces: the member has left, or it serves. */
export function isTrueNow(entry: FailedHook, seen: Observation): boolean {
  if (entry.hook !== "afterLeave") return isBackInService(entry.node, seen);
  return seen.state === "held" && memberOfHook(entry, seen) === undefined &&
    seen.members.every(({ id }) => id !== entry.repeat?.member);
}

/** Whether clients may be sent to the member of this node: it serves, and nothing is about to stop it. */
export function isBackInService(node: string, seen: Observation): boolean {
  const member = memberOfHook({ node }, seen);
  if (seen.state !== "held" || member?.health !== "healthy" || member.role === "learner") return false;
  const { hold, rebootPending, shutdownScheduled } = seen.nodes[node] ?? {};
  return hold === undefined && !rebootPending && !shutdownScheduled;
}
