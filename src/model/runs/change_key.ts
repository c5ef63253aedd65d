/**
 * The keys under which a manager's memory, and the reasons of refusals, name a change: `add:n4`, `restart:n1,n2`,
 * `upgrade:n1 to 3.6.5`, `task:defrag on n1`, and `join:ID` for a member that is joining. They are a stored format, and only this
 * file writes or reads it.
 *
 * @module
 */
import { type Case, type Change, isCase, subjectOf } from "./change.ts";
import type { Memory } from "../facts/observation.ts";

/** A parsed key. `case` is undefined for a join, and for a key that a later release has written. */
interface Named {
  readonly case: Case | undefined;
  readonly subject: string;
  readonly task?: string;
  /** The subject split into node names. Empty for a task and if `case` is undefined. */
  readonly nodes: readonly string[];
}

export const caseKey = (kind: Case, subject: string): string => `${kind}:${subject}`;
export const joinKey = (member: string): string => `join:${member}`;

/** The key under which the tries of a change are counted. A replacement uses the key for adding its new node. */
export const tryKey = (change: Change): string =>
  change.case === "replace" ? caseKey("add", change.node.name) : caseKey(change.case, subjectOf(change));

/** The key of a completed change. It contains the settings, because a run may change those of a member more than once. */
export const completedKey = (change: Change): string =>
  change.case === "repairConfig" ? `${tryKey(change)} ${JSON.stringify(change.settings)}` : tryKey(change);

/** If one run completes the same change this many times, something keeps undoing it, and it counts as failed. */
export const SAME_CHANGE_LIMIT = 3;

export function namedBy(key: string): Named {
  const [kind = "", subject = ""] = key.split(/:(.*)/s, 2);
  if (kind === "task") return { case: kind, subject, task: subject.split(" on ", 1).join(), nodes: [] };
  return isCase(kind)
    ? { case: kind, subject, nodes: subject.split(",") }
    : { case: undefined, subject, nodes: [] };
}

/** The changes that have failed, and have not succeeded since. */
export const failedChanges = ({ attempts = {} }: Partial<Pick<Memory, "attempts">>): readonly Named[] =>
  Object.entries(attempts).flatMap(([key, { count }]) => count > 0 ? [namedBy(key)] : []);

/** The times at which this task was last completed, one for each member. */
export const completionsOf = ({ done = {} }: Memory, task: string): readonly number[] =>
  Object.entries(done).flatMap(([key, ms]) => namedBy(key).task === task ? [ms] : []);
