/**
 * Plugins have rules for restarts, and need none for tasks: a task that disturbs a member is judged as a restart.
 *
 * @module
 */
import type { Change, Changes } from "./change.ts";

/** The restart that is equivalent to a task. Undefined if the task does not disturb its member. */
export const asRestart = ({ member, node, disturbs }: Changes["task"]): Change | undefined =>
  disturbs ? { case: "repairConfig", member, node, settings: {}, latchOnly: false } : undefined;
