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

/** What an operator has to type to bootstrap all the same; empty if nothing is in the way. */
export const confirmationOf = ({ found: [newest], unlisted }: ExistingBackups): string =>
  [...newest === undefined ? [] : [newest.name], ...unlisted.length === 0 ? [] : ["unlisted"]].join("+");
