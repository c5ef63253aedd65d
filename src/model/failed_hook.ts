/**
 * The record of a hook that failed after a join or leave. The change itself is complete, so without this record no
 * later run would notice the failure.
 *
 * @module
 */
import type { Member, Observation } from "./observation.ts";

/** One run of a hook. `node` is the member's own name if the config has no node for it. */
export interface HookCall {
  readonly hook: "afterJoin" | "afterLeave";
  readonly node: string;
}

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

export const hookText = ({ hook, node }: HookCall): string => `${hook} for ${node}`;

export const memberOfHook = ({ node }: HookCall, seen: Observation): Member | undefined =>
  seen.members.find((member) => (member.node ?? (member.name || member.id)) === node);

/** The node has left since its join, or has returned since it left. The hook would now report the opposite of what is true. */
export function isObsolete(call: HookCall, seen: Observation): boolean {
  if (seen.state !== "held") return false;
  const isMember = memberOfHook(call, seen) !== undefined;
  return call.hook === "afterJoin" ? !isMember : isMember;
}
