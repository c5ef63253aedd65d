/**
 * Identifies one run of a playbook's hook.
 *
 * @module
 */

/** The completed change for which the hook `afterChange` runs. */
export interface CompletedChange {
  /** The case of the change, such as `replace`. */
  readonly case: string;
  /** The title of the change in the journal, such as "replace n1→n4". */
  readonly title: string;
}

/** One call of a hook for a node. If the config has no node for the member, `node` is the member's own name. */
export interface HookCall {
  readonly hook: "afterJoin" | "afterLeave" | "beforeStop" | "afterStart" | "afterChange";
  readonly node: string;
  /** Only for `afterChange`. */
  readonly change?: CompletedChange | undefined;
}
