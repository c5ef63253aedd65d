/**
 * The answers of a node to the lines of `ask` in a check.
 *
 * @module
 */

/** The answer of one command that a check ran on a node; output decoded as UTF-8, at most 256 KiB of it. */
export interface Asked {
  readonly code: number | "timedOut";
  readonly out: string;
  readonly err: string;
}
/** All answers of a check, by the name that the check gave them. */
export type Asks = Readonly<Record<string, Asked>>;
