/**
 * Types for a member that has not proven that it can vote, or that it is making progress (S5).
 *
 * @module
 */

/** Why a healthy voter is not counted in the margin: the first piece of evidence that is missing. */
export interface Unproven {
  readonly lacks: "check" | "newFile" | "disk" | "write" | "stability";
  /** A clause about the member, such as "its disk could not be measured". */
  readonly why: string;
}

/** A process that is not serving and has made no progress since `sinceMs`. Every field except `run` is a number. */
export interface Stall {
  readonly run: string;
  readonly sinceMs: number;
  /** The bytes that the process had read by `sinceMs`. */
  readonly workBytes: number;
  /** The peak size of its data in memory and on disk. */
  readonly memoryBytes?: number;
  readonly storedBytes?: number;
  /** How long the process has been busy since its data on disk last grew, and how many bytes it has read in that time. */
  readonly busyMs?: number;
  readonly busyBytes?: number;
}
