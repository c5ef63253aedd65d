/**
 * The backups that a search before a bootstrap has found (S1).
 *
 * @module
 */

/** The snapshots of a service on the management node and at its copy targets. */
export interface ExistingBackups {
  /** One entry for each snapshot in each place, the newest first. */
  readonly found: readonly { readonly name: string; readonly takenMs: number; readonly place: string }[];
  readonly unlisted: readonly { readonly place: string; readonly why: string }[];
}

/** The text that an operator has to type to bootstrap despite these backups; empty if no confirmation is needed. */
export function confirmationOf({ found: [newest], unlisted }: ExistingBackups): string {
  const parts: string[] = [];
  if (newest !== undefined) parts.push(newest.name);
  if (unlisted.length > 0) parts.push("unlisted");
  return parts.join("+");
}
