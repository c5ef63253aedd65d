/**
 * Identifies one run of a playbook's hook.
 *
 * @module
 */

/** The change for which the hook `beforeChange` or `afterChange` runs. */
export interface CompletedChange {
  /** The case of the change, such as `replace`. */
  readonly case: string;
  /** The title of the change in the journal, such as "replace n1→n4". */
  readonly title: string;
}

/** One call of a hook for a node. If the config has no node for the member, `node` is the member's own name. */
export interface HookCall {
  readonly hook: "afterJoin" | "afterLeave" | "beforeStop" | "afterStart" | "beforeChange" | "afterChange";
  readonly node: string;
  /** Only for `beforeChange` and `afterChange`. */
  readonly change?: CompletedChange | undefined;
}
