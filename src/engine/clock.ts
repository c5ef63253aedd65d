/**
 * The time, as the engine reads it. The simulator supplies its own.
 *
 * @module
 */
import type { Freeze } from "../classify/input.ts";

export interface Clock {
  /** The monotonic clock, in milliseconds. */
  now(): number;
  /** The wall clock, milliseconds since 1970. */
  wall(): number;
  /** Resolves early when `signal` aborts. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
  /** The periods since the first call in which this process did not run. The simulator omits it. */
  freezes?(): readonly Freeze[];
}
