/**
 * Identifies one run of a playbook's hook.
 *
 * @module
 */

/** The change that `afterChange` follows. */
export interface CompletedChange {
  /** Its case, such as `replace`. */
  readonly case: string;
  /** Its name in the journal, such as "replace n1→n4". */
  readonly title: string;
}

/** `node` is the member's own name if the config has no node for it. */
export interface HookCall {
  readonly hook: "afterJoin" | "afterLeave" | "beforeStop" | "afterStart" | "afterChange";
  readonly node: string;
  /** Only for `afterChange`. */
  readonly change?: CompletedChange | undefined;
}
