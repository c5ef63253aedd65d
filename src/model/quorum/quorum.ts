/**
 * Quorum arithmetic. With `n` voters a majority is `needed = ⌊n/2⌋ + 1`; the margin is how many healthy voters may
 * still fail before the service stops (Ongaro, "Consensus: Bridging Theory and Practice", section 4).
 *
 * @module
 */

/** The state of a quorum. All fields count voters; `margin` is negative when the quorum is lost. */
export interface Quorum {
  readonly voters: number;
  readonly healthy: number;
  readonly needed: number;
  readonly margin: number;
  /** The healthy voters that the margin does not count (S5). Omitted if there are none. */
  readonly unproven?: number;
  /** The healthy voters that may lead. Only set if they are so few that they lower the margin. */
  readonly leaders?: number;
}

/**
 * Counts a quorum.
 *
 * @example Five voters of which one is down
 * ```ts
 * import assert from "node:assert/strict";
 * import { quorumOf } from "./quorum.ts";
 *
 * assert.deepEqual(quorumOf(5, 4), { voters: 5, healthy: 4, needed: 3, margin: 1 });
 * ```
 */
export function quorumOf(voters: number, healthy: number): Quorum {
  const needed = Math.floor(voters / 2) + 1;
  return { voters, healthy, needed, margin: healthy - needed };
}

/** Formats a quorum, for example "2 of 3 voters healthy, 2 needed". */
export const quorumText = (quorum: Quorum): string =>
  quorum.voters === 0
    ? "no member seen"
    : `${quorum.healthy} of ${quorum.voters} voters healthy, ${quorum.needed} needed`;

/** Whether every majority of the voters includes one of `some` of them. Each acknowledged write is on a majority. */
export const meetsEveryMajority = (some: number, voters: number): boolean =>
  voters > 0 && voters - some < quorumOf(voters, 0).needed;

/** The default of `policy.minMembers`: the smallest cluster that tolerates a failure. */
export const MIN_MEMBERS = 3;
